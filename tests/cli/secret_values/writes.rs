//! Sealing, replacing and unsealing.

use super::{check, discreet, editor, follow, revealed, sealed};
use crate::shell::Shell;

#[tokio::test]
async fn every_form_of_a_write_seals() {
    let shell = Shell::new().await.with("EDITOR", "sed -i 's/^a: .*/a: hunter7/'");
    shell.write("db.yaml", "a: hunter1\nb: [hunter2]\n");
    for line in [
        "set db @db.yaml --secret /a --secret /b",
        r#"set db {"c":"hunter3"} --merge --secret /c"#,
        "set db hunter4 --string --pointer /d/e --secret /d/e",
        r#"patch db --merge {"f&g":"hunter5"} --secret /f&g"#,
        r#"patch db --json [{"op":"add","path":"/h","value":"hunter6"}] --secret /h"#,
        "edit db",
    ] {
        assert!(!check(&shell, line, 0, &["has version"]).contains("warning"), "{line}");
    }
    let all =
        r#"{"a":"hunter7","b":["hunter2"],"c":"hunter3","d":{"e":"hunter4"},"f&g":"hunter5","h":"hunter6"}"#;
    assert_eq!(revealed(&shell, "db"), all);
}

#[tokio::test]
async fn one_option_seals_the_passwords_that_a_protected_environment_refuses() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    shell.run_line("policy set default --approvals 0").ok();
    shell.write("c/guardian.yaml", format!("project: {project}\nenvironments: {{default: {{}}}}"));
    shell.write("c/default/web.json", r#"{"password":"hunter1"}"#);
    shell.write("app.env", "DB_PASSWORD=hunter2\nPORT=80\n");

    for line in ["set app @app.env", "apply -f c --yes"] {
        check(&shell, line, 4, &["looks like a password", "add --seal", "--allow plaintext"]);
        check(&shell, &format!("{line} --seal"), 0, &[]);
    }
    check(&shell, "plan -f c --exit-code", 0, &["No changes."]);
    check(&shell, "set other --seal @app.env", 0, &["--seal covers /DB_PASSWORD"]);
    shell.run_line("set stored @app.env --allow plaintext").ok();
    check(&shell, "set stored --seal", 0, &["rotate"]);
    for key in ["app", "web", "other", "stored"] {
        assert!(revealed(&shell, key).contains("hunter"), "{key}");
    }
}

#[tokio::test]
async fn standard_input_is_one_string() {
    let shell = Shell::new().await;
    let enter = |input: &str, line: &str, status| {
        discreet(shell.run_with(input, &line.split(' ').collect::<Vec<_>>()), status)
    };
    for (input, value) in
        [("123\n", "123"), (" hunter \r\n", " hunter "), ("hunter\nb\n\n", r"hunter\nb\n\n")]
    {
        enter(input, "set db --secret /pin", 0);
        assert_eq!(revealed(&shell, "db"), format!(r#"{{"pin":"{value}"}}"#));
    }
    assert!(enter("\n", "set db --secret /pin", 2).contains("empty"));
    assert!(enter("pin: hunter\n", "set db --secret /pin", 2).contains("add - after the key"));
    enter(r#"{"pin":"hunter"}"#, "set db - --secret /pin", 0);
    assert!(enter("hunter2", "set db --secret /pin --dry-run", 0).contains("(secret changed)"));
    assert_eq!(revealed(&shell, "db"), r#"{"pin":"hunter"}"#);
    assert!(enter("hunter", "set db --secret /pim", 0).contains("adds a new secret /pim"));
    assert!(!enter("hunter2", "set db --secret /pim", 0).contains("new secret"));
    check(&shell, "set db --secret=", 2, &["would replace all values"]);
    enter("hunter", "set whole --secret=", 0);
    assert_eq!(revealed(&shell, "whole"), r#""hunter""#);
}

#[tokio::test]
async fn a_refusal_quotes_no_secret() {
    let shell = sealed().await;
    shell.write("tag.yaml", "pin: !hunter x\n");
    shell.run_line(r#"schema set s {"properties":{"pin":{"enum":[1]}}}"#).ok();
    for (line, status, cause) in [
        ("set db --secret hunter", 2, "JSON Pointer"),
        ("set db --secret /pin hunter", 2, "shell's history"),
        ("set db --secret /pin hunter --string", 2, "shell's history"),
        ("set db @tag.yaml --secret /pin", 2, "line 1"),
        ("set db --secret /a --secret /b", 2, "needs a document"),
        ("set db --secret /a --schema s", 2, "needs a document"),
        ("set db --seal /nothing", 3, "nothing at /nothing"),
        ("set db 1 --pointer /pin/x", 2, "only as a whole"),
        (r#"set new {"l":["hunter"]} --secret /l/0"#, 2, "outside of lists"),
        (r#"set new {"pin":"hunter"} --secret /pim --schema s"#, 2, "must name a value"),
        (r#"set new {"pin":"hunter"} --secret /pin --schema s"#, 5, "/pin"),
    ] {
        check(&shell, line, status, &[cause]);
    }
}

#[tokio::test]
async fn sealing_a_stored_value_warns_of_the_history() {
    let shell = Shell::new().await;
    shell.run_line(r#"set db {"a":"hunter1","b":"hunter2","c":""}"#).ok();
    assert!(shell.run_line("set db --seal /a --dry-run").fails(0).contains("rotate"));
    check(&shell, "set db --seal /a --seal /c", 0, &["plaintext of /a stays", "rotate"]);
    assert!(!check(&shell, r#"set db {"a":"hunter3"} --if-version 2"#, 0, &[]).contains("rotate"));
    check(&shell, r#"set db {"b":"hunter2"} --merge --secret /b"#, 0, &["plaintext of /b stays"]);
    check(&editor(&shell).await, "set db --unseal /a", 6, &["config:secret:read"]);
    assert_eq!(revealed(&shell, "db"), r#"{"a":"hunter3","b":"hunter2"}"#);
    shell.run_line("set db --unseal /a").ok();
    shell.run_line(r#"patch db --merge {"b":1} --unseal /b"#).ok();
    assert_eq!(shell.run_line("get db").ok(), r#"{"a":"hunter3","b":1}"#);
}

#[tokio::test]
async fn plaintext_in_overrides_and_restored_versions_is_named() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    shell.run_line(r#"set db {"pin":"hunter1"}"#).ok();
    shell.run_line(r#"set db {"pin":"hunter2"} --merge -e prod"#).ok();
    let warned = check(&shell, "set db --seal /pin", 0, &["prod/db still has its own plaintext for /pin"]);
    follow(&shell, &warned, "To seal it now: ");
    assert!(revealed(&shell, "db -e prod").contains("hunter2"));
    check(&shell, "rollback db 1 --restore-secrets", 0, &["version 1 has /pin in plaintext"]);
    shell.run_line(r#"schema set s {"properties":{"pin":{"x-secret":true}}}"#).ok();
    shell.run_line(r#"set marked {"pin":"hunter3"} --schema s"#).ok();
    check(&shell, "set marked --unseal /pin", 2, &["once no schema marks it"]);
}

#[tokio::test]
async fn layers_get_secrets_once_their_base_is_repaired() {
    let shell = Shell::new().await;
    editor(&shell).await.run_line("env create prod --unprotected --base default").ok();
    let warned =
        check(&shell, r#"set db {"pin":"hunter1","x":{"y":1}} --secret /pin"#, 0, &["prod gets no secrets"]);
    check(&shell, "env list", 0, &["withheld"]);
    check(&shell, "get db -e prod --reveal", 6, &["env update"]);
    follow(&shell, &warned, "config:secret:read:\n");
    assert!(revealed(&shell, "db -e prod").contains("hunter1"));

    let shell = shell.with("GUARDIAN_ENVIRONMENT", "prod");
    check(&shell, "set db --seal /x", 2, &["prod inherits"]);
    shell.run_line(r#"set db {"x":null,"own":"hunter2"} --merge"#).ok();
    check(&shell, "set db --seal /own", 0, &["rotate"]);
    shell.run_with("hunter3", &["set", "db", "--secret", "/x/z"]).ok();
    assert_eq!(revealed(&shell, "db"), r#"{"pin":"hunter1","x":{"z":"hunter3"},"own":"hunter2"}"#);
    assert!(!revealed(&shell, "db --own").contains("pin"));
}

#[tokio::test]
async fn a_proposed_secret_is_reviewed_unseen() {
    let shell = sealed().await;
    let id = shell.run_with("hunter2", &["set", "db", "--secret", "/pin", "--propose", "-o", "name"]).ok();
    check(&shell, &format!("change show {id}"), 0, &["(secret changed)"]);
    check(&shell, &format!("change apply {id}"), 0, &[]);
    assert!(revealed(&shell, "db").contains("hunter2"));
}

#[tokio::test]
async fn a_flag_keeps_its_secret() {
    let shell = Shell::new().await;
    let flag = r#"{"state":"ENABLED","variants":{"a":"hunter1"},"defaultVariant":"a"}"#;
    shell.run_line(&format!("set part {flag} --schema guardian.flag --secret /variants/a")).ok();
    shell.run_line(&format!("set whole {flag} --schema guardian.flag --secret=")).ok();
    check(&shell, "flag disable part", 0, &["It is disabled"]);
    check(&shell, "flag on part", 0, &["It is on"]);
    check(&shell, "flag disable whole", 4, &["secret"]);
    check(&shell, "flag list", 0, &["part", "whole"]);
    assert_eq!(revealed(&shell, "part"), flag);
}
