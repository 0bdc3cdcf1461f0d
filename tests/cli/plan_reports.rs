//! A plan for a pull request. `cmark-gfm`, the parser of GitHub, reads the comments.

use crate::shell::Shell;
use serde_json::{Value, json};
use std::collections::BTreeSet;

const REPORTS: &str = "plan -f ./f -o markdown --github-annotations --gitlab-report report.json";

async fn folder() -> Shell {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    shell.write("f/guardian.yaml", format!("project: {project}\nenvironments: {{default: {{}}, prod: {{base: default}}}}\nbindings: {{'s.*': s}}"));
    let db = json!({"additionalProperties": false, "properties": {"n": {"maximum": 9}, "password": {"maxLength": 3}}});
    shell.write("f/schemas/s.json", json!({"properties": {"db": db, "no": {"not": {}}}}).to_string());
    shell.run_line("apply -f f --yes").ok();
    shell
}

/// Checks that `mark` is in the code blocks of the rendered comment, and nowhere else.
fn check_rendering(shell: &Shell, comment: &str, mark: &str) {
    shell.write("comment.md", comment);
    let arguments = ["--unsafe", "-e", "autolink", "-e", "table", "comment.md"];
    let Ok(output) = shell.command("cmark-gfm".as_ref(), &arguments).output() else {
        return testkit::skip_without("the Markdown of a plan", "cmark-gfm");
    };
    let html = String::from_utf8_lossy(&output.stdout);
    let outside: String = html.split("</pre>").filter_map(|part| part.split("<pre").next()).collect();
    assert!(html.contains(mark) && !outside.contains(mark) && outside.contains("<h4>Diffs</h4>"), "{html}");
}

/// Checks that all three reports name exactly these places, and no password. Returns the comment.
#[track_caller]
fn check_places(shell: &Shell, status: i32, expected: &[(&str, u64)]) -> String {
    let run = shell.run_line(REPORTS);
    let comment = run.out.clone();
    let log = run.fails(status);
    let report = std::fs::read_to_string(shell.path("report.json")).expect("a report");
    let issues: Vec<Value> = serde_json::from_str(&report).expect("a list");
    let annotations: Vec<_> = log.lines().filter(|line| line.starts_with("::")).collect();
    let fingerprints: BTreeSet<_> = issues.iter().map(|issue| issue["fingerprint"].as_str()).collect();
    assert_eq!([issues.len(), fingerprints.len(), annotations.len()], [expected.len(); 3], "{log}");
    for (path, line) in expected {
        let location = json!({"path": format!("f/{path}"), "lines": {"begin": line}});
        assert!(issues.iter().any(|issue| issue["location"] == location), "{location}: {report}");
        assert!(log.contains(&format!("::error file=f/{path},line={line},title=")), "{log}");
        assert!(comment.contains(&format!("\nf/{path}:{line}: ")), "{comment}");
    }
    let all = format!("{comment}{report}{annotations:?}");
    assert!(!all.contains("hunter2"), "{all}");
    assert_eq!(comment.starts_with("### Guardian plan: failed"), status != 0);
    comment
}

#[tokio::test]
async fn a_comment_has_text_as_text_and_no_secret() {
    let shell = folder().await;
    shell.run_line(r#"set db {"pin":"hunter2-old"} --secret /pin"#).ok();
    shell.run_line("policy set prod --approvals 1").ok();
    let text = "\n```\n</pre> @team [a](b) <img> ```";
    shell.write(
        "f/default/db.json",
        json!({"pin": "hunter2-new", "password": "hunter2-changeme", text: text}).to_string(),
    );
    shell.write("f/\n```\n@team", "");
    let comment = check_places(&shell, 0, &[]);
    assert!(comment.contains("(secret changed)") && comment.contains("prod is protected"), "{comment}");
    check_rendering(&shell, &comment, "@team");
    shell.run_line("plan -f f -o markdown --exit-code").fails(8);
    assert!(shell.run_line("set other 1 -o markdown").fails(2).contains("only `guardian plan`"));
}

#[tokio::test]
async fn a_large_comment_fits_and_counts_what_it_leaves_out() {
    let shell = folder().await;
    for name in ["a", "b", "c"] {
        shell.write(&format!("f/default/{name}.json"), json!("é".repeat(20_000)).to_string());
    }
    shell.write("f/default/z.json", "\"last\"");
    let comment = shell.run_line(REPORTS).ok();
    assert!(comment.len() < 65_536 && comment.contains("create config default/c\n"));
    assert!(comment.contains("**Left out for lack of room: 2 of 4.**"));
    check_rendering(&shell, &comment, "last");
}

#[tokio::test]
async fn errors_have_their_file_and_line() {
    let shell = Shell::new().await;
    shell.write(
        "f/guardian.yaml",
        format!(
            "project: {}\nenvironments: {{default: {{}}}}\nbindings: {{'*': s}}",
            shell.variable("GUARDIAN_PROJECT")
        ),
    );
    shell.write("f/schemas/s.yaml", "properties:\n  db:\n    additionalProperties: {maxLength: 3}");
    let names = ["default/a.json", "default/b.yaml", "default/c.toml"];
    let write = |texts: [&str; 3]| {
        for (name, text) in names.iter().zip(texts) {
            shell.write(&format!("f/{name}"), text);
        }
    };
    write(["{\n\"a\": NaN}", "a: 1\npassword: !hunter2", "a = 1\npassword = hunter2"]);
    check_places(&shell, 2, &names.map(|name| (name, 2)));
    write([
        "{\"db\": {\n\n\"password\": \"hunter2\"}}",
        "db:\n\n  password: hunter2",
        "[db]\n\npassword = 'hunter2'",
    ]);
    let comment = check_places(&shell, 5, &names.map(|name| (name, 3)));
    assert!(comment.contains("/db/password is longer than 3 characters"), "{comment}");
    shell.write("f/schemas/s.yaml", "properties:\n  db:\n    type: text");
    check_places(&shell, 2, &[("schemas/s.yaml", 3)]);
    shell.write("f/guardian.yaml", "project: a\nenviron: {}");
    check_places(&shell, 2, &[("guardian.yaml", 2)]);
}

#[tokio::test]
async fn an_error_is_in_the_layer_that_has_the_value() {
    let shell = folder().await;
    shell.write("f/default/s.a.toml", "[db]\nn = 1");
    shell.write("f/prod/.merge/s.a.yaml", "no: {password: hunter2-changeme}\ndb:\n  typo: 1");
    check_places(&shell, 5, &[("prod/.merge/s.a.yaml", 1), ("prod/.merge/s.a.yaml", 3)]);
    shell.write("f/prod/.merge/s.a.yaml", "other: 1");
    shell.run_line("apply -f f --yes").ok();
    shell.run_line(r#"contract set s.a web {"properties":{"token":{"maxLength":1}}} -e prod"#).ok();
    shell.write("f/default/s.a.toml", "[db]\ntypo = 1");
    check_places(&shell, 5, &[("default/s.a.toml", 2)]);
    shell.write("f/default/s.a.toml", "\ntoken = 'hunter2-changeme'");
    assert!(check_places(&shell, 5, &[("default/s.a.toml", 2)]).contains("consumer web cannot read"));
}

#[tokio::test]
async fn an_annotation_is_escaped_and_has_the_path_in_the_repository() {
    let shell = Shell::new().await;
    shell.write("repo/.git", "");
    shell.write("repo/a,b:%\n/guardian.yaml", "'%0A': 1");
    let log = shell.run_line("plan -f repo/a,b:%\n --github-annotations").fails(2);
    let expected =
        "::error file=a%2Cb%3A%25%0A/guardian.yaml,line=1,title=Invalid syntax::unknown field `%250A`";
    assert!(log.starts_with(expected), "{log}");
}
