//! Pasted text, references in `.env` files, and the lines of values.

use user_files::EnvReferences::{Expand, Keep, Refuse};
use user_files::Syntax::{self, Env, Json, Properties, Toml, Yaml};
use user_files::{convert, lines_along, parse};

#[track_caller]
fn refuse(syntax: Syntax, text: &str, line: usize, part: &str) {
    let error = parse(text, syntax).expect_err(text);
    assert!(error.line() == Some(line) && error.to_string().contains(part), "{text}: {error}");
}

#[test]
fn json_names_infinite_numbers_and_fences() {
    refuse(Json, "{\n\"a\": NaN}", 2, "NaN is not a JSON number");
    for text in ["Infinity", "[-Infinity]", "[1, +Infinity]"] {
        refuse(Json, text, 1, "Infinity is not a JSON number");
    }
    refuse(Json, "```json\n{}\n```", 1, "Markdown");
    refuse(Json, "{}\n```", 2, "Markdown");
}

#[test]
fn a_no_break_space_after_a_key_is_named() {
    for space in ["\u{a0}", "\u{202f}"] {
        for (syntax, text, line) in [
            (Yaml, "a:_1", 1),
            (Yaml, "a_: 1", 1),
            (Yaml, "a:_1\n\nb: 2", 1),
            (Yaml, "a: 1\nb:_2\nc: 3", 2),
            (Yaml, "a: 1\nb:_2\n", 2),
            (Yaml, "a:\n  b:_2", 2),
            (Yaml, "a:_\n  b: 2", 1),
            (Yaml, "{a:_1}", 1),
            (Yaml, "a:\n- b:_2", 2),
            (Yaml, "a:\n  -_b", 2),
            (Yaml, "a: _1", 1),
            (Yaml, "a: 1_", 1),
            (Yaml, "a: 1_# why", 1),
            (Properties, "a=1\nb_= 2", 2),
            (Properties, "a =_1", 1),
            (Env(Refuse), "A=_'x'", 1),
            (Toml, "a = 1\nb_= 2", 2),
            (Toml, "a =_'x'", 1),
            (Toml, "'a'_= 1", 1),
            (Toml, "[a]_", 1),
        ] {
            refuse(syntax, &text.replace('_', space), line, "no-break space");
        }
        for (syntax, text) in
            [(Yaml, "a: Note:_x"), (Yaml, "'a_': 1"), (Yaml, "a: |\n  b:_x"), (Toml, "a = '_'")]
        {
            assert!(parse(&text.replace('_', space), syntax).expect(text).contains(space));
        }
    }
}

#[test]
fn references_are_expanded_or_kept_on_request() {
    let text = "A='$x'\nB=\"${A} \\${A}\"\nC=${A}/${Z:-z}$\nD='${A}'";
    refuse(Env(Refuse), text, 2, "--variables expand or --variables keep");
    let read = |references| parse(text, Env(references)).expect("a document");
    assert_eq!(read(Expand), r#"{"A":"$x","B":"$x ${A}","C":"$x/z$","D":"${A}"}"#);
    assert_eq!(read(Keep), r#"{"A":"$x","B":"${A} ${A}","C":"${A}/${Z:-z}$","D":"${A}"}"#);
    refuse(Env(Expand), "A=${PATH}\nPATH=1", 1, "no earlier line sets PATH");
    for value in ["pa$A", "$(id)", "${A", "\\${A}", "${Z:-${A}}", "${A:?x}"] {
        refuse(Env(Expand), &format!("A=1\nB={value}"), 2, "only ${NAME}");
    }
    let doubling: Vec<_> = (0..60).map(|n| format!("A{}=${{A{n}}}${{A{n}}}", n + 1)).collect();
    refuse(Env(Expand), &format!("A0=x\n{}", doubling.join("\n")), 21, "limit of 1 MiB");
}

#[test]
fn the_copies_of_a_secret_are_known() {
    let copies = |syntax, text, secret: &str| convert(text, syntax).expect(text).copies_of(|at| at == secret);
    let env = "USER=robot\nPIN=4711\nLOGIN=${USER}/${PIN}\nURL=\"db://${LOGIN}\"\nHOME=/${USER}";
    assert_eq!(copies(Env(Expand), env, "/PIN"), ["/LOGIN", "/URL"]);
    assert_eq!(copies(Env(Expand), env, "/LOGIN"), ["/URL"]);
    assert!(copies(Env(Keep), env, "/PIN").is_empty());

    let yaml = "a: &a {pin: &pin 4711, host: h}\nb: {<<: *a}\nc: [{d: *pin}]";
    assert_eq!(copies(Yaml, yaml, "/b/pin"), ["/a/pin", "/c"]);
}

#[test]
fn a_pointer_leads_to_the_line_of_its_value() {
    for (syntax, text) in [
        (Json, "// é\n{\"a/b\": [\n{},\n{\n\"n\":\n1}]}"),
        (Yaml, "# é\na/b:\n- {}\n- m: 1\n  n:\n    1"),
        (Toml, "# é\n[['a/b']]\n\n[['a/b']]\nn = 1"),
    ] {
        for text in [text.to_owned(), text.replace('\n', "\r\n")] {
            assert_eq!(lines_along(&text, syntax, "/a~1b/1/n"), [2, 4, 5], "{text}");
            assert_eq!(lines_along(&text, syntax, "/a~1b/7/n"), [2], "{text}");
        }
    }
}
