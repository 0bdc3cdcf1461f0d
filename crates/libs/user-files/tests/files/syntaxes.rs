//! Each syntax gives the JSON that its author means, or a refusal with the line and the cause.

use serde::Deserialize;
use std::collections::BTreeMap;
use user_files::EnvReferences::Refuse;
use user_files::Syntax::{self, Env, Json, Properties, Toml, Yaml};
use user_files::{ScalarType, convert, decode, deserialize, json, parse, properties, read_source};

#[track_caller]
fn check(syntax: Syntax, text: &str, expected: &str) {
    for text in [text.to_owned(), text.replace('\n', "\r\n")] {
        assert_eq!(parse(&text, syntax).as_deref(), Ok(expected), "{text}");
    }
}

#[track_caller]
fn refuse(syntax: Syntax, text: &str, part: &str) {
    let error = parse(text, syntax).expect_err(text).to_string();
    assert!(error.contains(part), "{error}");
}

#[test]
fn extensions_have_any_letter_case() {
    for (name, syntax) in [
        ("a/db.YAML", Some(Yaml)),
        ("db.Yml", Some(Yaml)),
        ("app.Properties", Some(Properties)),
        (".env", Some(Env(Refuse))),
        (".env.production", Some(Env(Refuse))),
        (".env.json", Some(Json)),
        ("db.yaml.bak", None),
        ("yaml", None),
    ] {
        assert_eq!(Syntax::of(name.as_ref()), syntax, "{name}");
    }
}

#[test]
fn utf_8_and_marked_utf_16_are_read() {
    assert_eq!(decode("a: ü😀\n".as_bytes()).as_deref(), Ok("a: ü😀\n"));
    for text in ["\u{feff}a: ü😀\n", "\u{feff}\u{feff}a: ü😀\n"] {
        for bytes in [
            text.as_bytes().to_vec(),
            text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        ] {
            assert_eq!(decode(&bytes).as_deref(), Ok("a: ü😀\n"), "{bytes:?}");
        }
    }
}

/// Reads a file with these bytes.
fn source(bytes: &[u8], syntax: Syntax) -> Result<String, String> {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(file.path(), bytes).expect("it is writable");
    read_source(file.path(), syntax).map_err(|error| error.to_string())
}

#[test]
fn unmarked_utf_16_and_utf_32_are_refused_in_every_syntax() {
    for text in ["1", "a=1\n", "a=grün\n", "名=値"] {
        let marked = format!("\u{feff}{text}");
        let mut files: Vec<Vec<u8>> = Vec::new();
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            files.push(text.encode_utf16().flat_map(order).collect());
        }
        for order in [u32::to_le_bytes, u32::to_be_bytes] {
            files.extend([text, &marked].map(|text| text.chars().map(u32::from).flat_map(order).collect()));
        }

        for bytes in files {
            for syntax in [Json, Yaml, Toml, Properties, Env(Refuse)] {
                let error = source(&bytes, syntax).expect_err(text);
                assert!(
                    error.ends_with("UTF-32, or UTF-16 without a byte order mark; save it as UTF-8"),
                    "{error}"
                );
            }
        }
    }
}

#[test]
fn a_pem_file_may_have_any_comment_but_no_zero_bytes() {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(file.path(), b"K\xf6ln\n-----").expect("it is writable");
    assert_eq!(user_files::fs::read_pem(file.path()).expect("a comment in Latin-1"), b"K\xf6ln\n-----");
    std::fs::write(file.path(), b"-\0-\0").expect("it is writable");
    let error = user_files::fs::read_pem(file.path()).expect_err("UTF-16").to_string();
    assert!(error.contains("UTF-16 without a byte order mark"), "{error}");
}

#[test]
fn only_properties_may_be_latin_1() {
    assert_eq!(source(b"a=gr\xfcn", Properties).as_deref(), Ok("a=grün"));
    assert_eq!(source("a=grün".as_bytes(), Properties).as_deref(), Ok("a=grün"));
    for (bytes, syntax) in
        [(&b"a=gr\xfcn"[..], Env(Refuse)), (b"a=5 \x80", Properties), (b"a=\xc3\xbc\nb=\xfc", Properties)]
    {
        let error = source(bytes, syntax).expect_err("another encoding");
        assert!(error.contains("is not UTF-8"), "{error}");
    }
}

#[test]
fn other_bytes_are_refused_with_their_cause() {
    for (bytes, part) in [
        (&b"a: 1\r\nb: gr\xfcn"[..], "line 2, column 6: the file is not UTF-8 here; save it as UTF-8"),
        (b"\xff\xfea\0b", "line 1, column 2: the file is not UTF-16LE here"),
        (b"\x1f\x8b\x08\0", "the file is binary"),
        (b"PK\x03\x04\x14\0", "the file is binary"),
    ] {
        let error = decode(bytes).expect_err(part).to_string();
        assert!(error.contains(part), "{error}");
    }
}

#[test]
fn a_file_without_a_value_is_refused_in_every_syntax() {
    for (syntax, comments) in [
        (Json, "// a\n/* b */"),
        (Yaml, "--- # a\n# b\n..."),
        (Toml, "# a"),
        (Properties, "! a"),
        (Env(Refuse), " # a"),
    ] {
        for text in ["", " \r\n\t\n", comments] {
            refuse(syntax, text, "is empty");
        }
        refuse(
            syntax,
            "a=1\n<<<<<<< HEAD\nb=1\n=======\nb=2\n>>>>>>> x\n",
            "line 2, column 1: an unresolved merge",
        );
        refuse(syntax, "a=1\n\0\0", "line 2, column 1: a zero byte");
    }
    check(Yaml, "null", "null");
    for syntax in [Json, Yaml, Toml, Properties, Env(Refuse)] {
        check(syntax, "{}\n", "{}");
    }
}

#[test]
fn numbers_keep_their_digits() {
    for number in
        ["1.10", "0.12345678901234567890123", "123456789012345678901234567890", "-0.0", "1e3", "1E-07"]
    {
        for (syntax, text) in [(Yaml, format!("v: {number}")), (Toml, format!("v = {number}"))] {
            check(syntax, &text, &format!("{{\"v\":{number}}}"));
        }
    }
    check(Yaml, "[+1, .5, 5., -0x1F, 0o17, 01.50]", "[1,0.5,5.0,-31,15,1.50]");
    check(Toml, "v = [+1_000, 0xff, 0b11, 1_0.5_0]", r#"{"v":[1000,255,3,10.50]}"#);
    for text in ["v: .nan", "v: -.inf", "v: 12e345"] {
        refuse(Yaml, text, "line 1, column 4: ");
    }
    refuse(Toml, "\nv = [inf]", "line 2, column 6: inf is not a JSON number");
}

#[test]
fn json_may_have_comments_only_in_files() {
    check(Json, " {\"a\":  1.10}\n", r#"{"a":  1.10}"#);
    check(
        Json,
        "{\n // why\n \"a\": \"//\\u00fc\", /* b */ \"c\": [1.10,],\n}",
        r#"{"a":"//\u00fc","c":[1.10]}"#,
    );
    assert!(json::strict("10//2").is_err());
    refuse(Json, "{\"a\":\n  oops}", "not JSON: line 2, column 3");
    refuse(
        Json,
        "{\"a\": 1,\n\"\\u0061\": 2}",
        "line 2, column 1: duplicate key \"a\": it is also on line 1",
    );
    refuse(Json, "{“a”: 1}", "typographic quote");
    refuse(Json, "[\"a\tb\"]", "line 1, column 4");
    for text in ["{'a': 1}", "{a: 1}", "[1 2]", "[01]", "[NaN]", "{} {}", "{\"a\": ", "[,]", "[1,,2]", "-"] {
        refuse(Json, text, "not JSON: line 1");
    }
    refuse(Json, &"[".repeat(100_000), "line 1");
}

#[test]
fn yaml_has_the_types_of_version_1_2() {
    check(
        Yaml,
        "[y, n, 'no', !!str off, 80:80, 03:00, 1.2.3, 1_a, 2026-01-31, 1e, ., {on: 1, 010: 2}]",
        r#"["y","n","no","off","80:80","03:00","1.2.3","1_a","2026-01-31","1e",".",{"on":1,"010":2}]"#,
    );
    check(
        Yaml,
        "b: True\n8080: ~\n1.10:\nc: '1'\nd: !!str 1",
        r#"{"b":true,"8080":null,"1.10":null,"c":"1","d":"1"}"#,
    );
    check(Yaml, "a: |\n  x\n  y\n---\n", r#"{"a":"x\ny\n"}"#);
}

#[test]
fn a_value_whose_type_depends_on_the_reader_needs_a_type() {
    for (value, other) in [
        ("no", Some("false")),
        ("On", Some("true")),
        ("0666", None),
        ("-007", Some("-7")),
        ("089", Some("89")),
        ("1_000", Some("1000")),
        ("1_000.50", Some("1000.50")),
        ("0x1_F", Some("31")),
        ("22:22", Some("1342")),
        ("1:30.5", Some("90.5")),
    ] {
        let text = format!("a/b:\n- {value}\n- ü\n- {value}\n");
        refuse(Yaml, &text, "line 2, column 3: ");
        refuse(Yaml, &text, "such values: 4");

        let conversion = convert(&text, Yaml).expect("YAML");
        let typed = conversion.typed(|value| {
            Some(if value.pointer == "/a~1b/0" { value.other_type } else { ScalarType::Text })
        });
        assert_eq!(typed.ok(), other.map(|other| format!(r#"{{"a/b":[{other},"ü","{value}"]}}"#)));
    }
}

#[test]
fn mistakes_in_yaml_are_named() {
    refuse(Yaml, "a:\n\tb: 1\n", "the line is indented with a tab");
    refuse(Yaml, "a:\n\u{a0}\u{a0}b: 1\n", "line 2, column 1: the line is indented with no-break spaces");
    refuse(Yaml, "a: 1\nb: 2\n'a': 3", "line 3, column 1: duplicate key \"a\": it is also on line 1");
    refuse(Yaml, "16: a\n0x10: b", "duplicate key \"16\"");
    refuse(Yaml, "a: 1\n---\nb: 2", "line 3: several YAML documents");
    refuse(Yaml, "a: !secret x", "no tags such as !secret");
    refuse(Yaml, "a: !!int x", "does not fit its tag");
    refuse(Yaml, "a: {{ name }}", "put quotes around text that begins with `{`");
    refuse(Yaml, "a: *.example.org", "begins with `*`");
    refuse(Yaml, "a: \"C:\\data\"", "unknown escape");
}

#[test]
fn merge_keys_are_resolved_in_order() {
    check(Yaml, "{z: 1, <<: {y: 2, b: 2, z: 2}, b: 3, a: 4}", r#"{"z":1,"y":2,"b":3,"a":4}"#);
    check(Yaml, "<<: [{b: 1}, {b: 2, a: 2}]", r#"{"b":1,"a":2}"#);
    check(Yaml, "- &a {x: 1}\n- &b {<<: *a, y: 2}\n- <<: *b", r#"[{"x":1},{"x":1,"y":2},{"x":1,"y":2}]"#);
    check(Yaml, "'<<': {a: 1}", r#"{"<<":{"a":1}}"#);
    refuse(Yaml, "<<: defaults", "needs a mapping");
}

#[test]
fn aliases_stop_at_the_limit_of_a_document() {
    let repeated = |times: usize| format!("a: &a {}\nb:\n{}", "x".repeat(100_000), "- *a\n".repeat(times));
    assert!(parse(&repeated(9), Yaml).expect("less than the limit").len() > 1_000_000);
    refuse(
        Yaml,
        &repeated(30_000),
        "line 13, column 3: with this alias, the document is larger than the limit",
    );
    let doubling: Vec<_> = (1..60).map(|level| format!("- &a{level} [*a{0}, *a{0}]", level - 1)).collect();
    refuse(Yaml, &format!("- &a0 []\n{}", doubling.join("\n")), "larger than the limit");
    refuse(Yaml, "&a [*a]", "inside its own anchor");
    refuse(Yaml, &format!("{}{}", "[".repeat(200), "]".repeat(200)), "nested too deeply");
}

#[test]
fn toml_keeps_its_order_and_its_times() {
    check(
        Toml,
        "b = 1\na = 2026-11-21\n[t]\nx = '''\ny\nz'''\n",
        r#"{"b":1,"a":"2026-11-21","t":{"x":"y\nz"}}"#,
    );
    check(Toml, "t = 07:32:00.1234567891", r#"{"t":"07:32:00.1234567891"}"#);
    refuse(Toml, "a = 1\nb = = 2\n", "not TOML: line 2, column 5");
}

#[test]
fn properties_are_read_as_java_does() {
    check(Properties, "# a\n! b\n\n  z = 1 \nb:2\nc 3\nd\n", r#"{"z":"1 ","b":"2","c":"3","d":""}"#);
    check(Properties, "a\\ b\\=c = x\\\n    y\\\\\nz==1", r#"{"a b=c":"xy\\","z":"=1"}"#);
    check(Properties, "a=\\t\\u00fc\\ud83d\\ude00\\q", r#"{"a":"\tü😀q"}"#);
    refuse(Properties, "\na=\\u12", "line 2: `\\u12` is not a valid escape");
    refuse(Properties, "a=\\ud83d", "unpaired surrogate");
    refuse(Properties, "a=1\\\n2\na=3", "line 3: duplicate key \"a\": it is also on line 1");
    refuse(
        Properties,
        "a=1\n#---\nspring.config.activate.on-profile=prod\nb=2",
        "line 3: the file has sections",
    );
}

#[test]
fn sections_of_properties_begin_where_spring_begins_them() {
    for (text, sizes) in [
        ("a=1\n#---\nb=1\nc=1\n!--- \nd=1", &[1, 2, 1][..]),
        ("#---\na=1\n #---\nb=1\n#----\nc=1\n#---", &[3]),
        ("a=1\n# x\n#---\nb=1\n#---\n# y\nc=1", &[3]),
    ] {
        let sections = properties::sections(text).expect(text);
        assert_eq!(sections.iter().map(Vec::len).collect::<Vec<_>>(), sizes, "{text}");
    }
}

#[test]
fn env_files_are_read_without_expansion() {
    check(
        Env(Refuse),
        "# a\n\nexport B = x y # c\nA=a#b\nC=\nD= # c\nE=C:\\new",
        r#"{"B":"x y","A":"a#b","C":"","D":"","E":"C:\\new"}"#,
    );
    check(
        Env(Refuse),
        "A='$x\\n\ny' # c\nB=\"\\$x\\n\\\"\\\\\\d 5$\"",
        r#"{"A":"$x\\n\ny","B":"$x\n\"\\\\d 5$"}"#,
    );
    refuse(Env(Refuse), "A='x\ny'\nB=${A}", "line 3: variables are not expanded");
    refuse(Env(Refuse), "A=\"$HOME\"", "variables are not expanded");
    refuse(Env(Refuse), "A=1\nB", "line 2: expected NAME=VALUE");
    refuse(Env(Refuse), "A=\"x\nB=1", "line 1: the quote is not closed");
    refuse(Env(Refuse), "A='it''s'", "text follows the closing quote");
    refuse(Env(Refuse), "set A=1", "remove `set`");
    refuse(Env(Refuse), "A B=1", "a name has only");
    refuse(Env(Refuse), "A=1\nA=2", "duplicate key");
}

#[test]
fn a_wrong_setting_has_its_line() {
    #[derive(Debug, Deserialize, PartialEq)]
    #[serde(deny_unknown_fields)]
    struct Example {
        name: String,
        port: Option<u16>,
        #[serde(default)]
        labels: BTreeMap<String, String>,
    }
    let example = Example { name: "2024".to_owned(), port: Some(80), labels: BTreeMap::new() };
    assert_eq!(deserialize("name: 2024\nport: 80\nlabels:\n", Yaml), Ok(example));
    for (syntax, text, part) in [
        (Yaml, "name: a\nprot: 1", "line 2, column 1: unknown field `prot`"),
        (Yaml, "name: a\nport: 70000", "line 2, column 7: invalid value"),
        (Yaml, "# nothing", "is empty"),
        (Toml, "name = 'a'\nprot = 1", "line 2, column 1: unknown field `prot`"),
    ] {
        let error = deserialize::<Example>(text, syntax).expect_err(text).to_string();
        assert!(error.contains(part), "{error}");
    }
}
