//! Configs are read, changed and compared, and each refusal has its exit status.

use crate::shell::Shell;

#[tokio::test]
async fn a_document_is_printed_as_it_was_written() {
    let shell = Shell::new().await;
    let text = r#"{"b":1.10,"a":[1e3]}"#;
    assert_eq!(shell.run(&["set", "web", r#"{"b": 1.10,  "a": [1e3]}"#]).ok(), "web has version 1.");
    assert_eq!(shell.run(&["get", "web"]).out, format!("{text}\n"));
    assert_eq!(shell.run(&["get", "web", "-o", "raw"]).out, text);
    assert_eq!(shell.run(&["get", "web", "--pointer", "/b"]).ok(), "1.10");
    assert_eq!(shell.run(&["get", "web", "-o", "name"]).ok(), "web");
    assert!(shell.run(&["get", "web", "-o", "json"]).ok().contains("\"version\": 1"));
    shell.run(&["set", "greeting", "--string", "good morning"]).ok();
    assert_eq!(shell.run(&["get", "greeting"]).ok(), "\"good morning\"");
    assert_eq!(shell.run(&["get", "greeting", "--string"]).ok(), "good morning");
}

#[tokio::test]
async fn files_of_three_formats_become_documents() {
    let shell = Shell::new().await;
    shell.write("a.yaml", "b: 1\r\na: [x, 2]\r\n");
    shell.write("a.toml", "b = 1\na = ['x', 2]\n");
    shell.write("a.json", "\u{feff}{\"b\":1,\"a\":[\"x\",2]}\r\n");
    for (at, file) in ["a.yaml", "a.toml", "a.json"].into_iter().enumerate() {
        let done = shell.run(&["set", "a", &format!("@{file}")]).ok();
        assert_eq!(
            done,
            if at == 0 { "a has version 1." } else { "a is unchanged, at version 1." },
            "{file}"
        );
    }
    shell.run_with("true", &["set", "b", "-"]).ok();
    assert_eq!(shell.run(&["get", "b"]).ok(), "true");
}

#[tokio::test]
async fn a_change_with_a_precondition_overwrites_no_other_change() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1", "--create"]).ok();
    assert!(shell.run(&["set", "web", "2", "--create"]).fails(4).contains("guardian diff"));
    shell.run(&["set", "web", "2", "--if-version", "1"]).ok();
    shell.run(&["set", "web", "3", "--if-version", "1"]).fails(4);
    shell.run(&["delete", "web", "--if-version", "1"]).fails(4);
    assert_eq!(shell.run(&["get", "web"]).ok(), "2");
}

#[tokio::test]
async fn each_refusal_has_its_exit_status() {
    let shell = Shell::new().await;
    let schema = r#"{"type": "object", "required": ["port"], "properties": {"port": {"type": "integer"}}}"#;
    shell.run(&["schema", "set", "web", schema]).ok();
    shell.run(&["set", "web", r#"{"port": 80}"#, "--schema", "web"]).ok();
    let refused = shell.run(&["set", "web", r#"{"port": "x"}"#]).fails(5);
    assert!(refused.contains("/port") && refused.contains("request "), "{refused}");
    shell.run(&["schema", "set", "web", r#"{"required": ["host"]}"#]).fails(5);
    assert!(shell.run(&["get", "wep"]).fails(3).contains("did you mean `web`?"));
    assert!(shell.run(&["list", "-e", "defualt"]).fails(3).contains("did you mean `default`?"));
    shell.run(&["set", "b", "1", "--schema", "nothing"]).fails(3);
    shell.run(&["set", "not a key", "1"]).fails(2);
    shell.run(&["set", "b", "{oops"]).fails(2);
    shell.run(&["project", "create", "demo"]).fails(4);
    assert!(shell.run(&["diff", "web", "0..1", "--exit-code"]).fails(8).is_empty());
    let reader = shell.run(&["api-key", "create", "reader", "-o", "raw"]).ok();
    shell.with("GUARDIAN_TOKEN", &reader).run(&["set", "web", "1"]).fails(6);
}

#[tokio::test]
async fn a_deleted_config_can_be_restored() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1"]).ok();
    shell.run(&["set", "web", "2"]).ok();
    shell.run(&["delete", "web", "-m", "not needed"]).ok();
    shell.run(&["get", "web"]).fails(3);
    assert_eq!(shell.run(&["list", "--deleted", "-o", "name"]).ok(), "web");
    shell.run(&["undelete", "web"]).ok();
    assert_eq!(shell.run(&["get", "web"]).ok(), "2");
    shell.run(&["undelete", "web"]).fails(4);
    shell.run(&["rollback", "web", "1"]).ok();
    assert_eq!(shell.run(&["get", "web"]).ok(), "1");
}

#[tokio::test]
async fn an_environment_is_rolled_back_to_a_revision_or_a_time() {
    let shell = Shell::new().await;
    shell.run(&["set", "a", "1"]).ok();
    let before: serde_json::Value =
        serde_json::from_str(&shell.run(&["get", "a", "-o", "json"]).ok()).expect("JSON");
    shell.run(&["set", "a", "2"]).ok();
    shell.run(&["set", "b", "1"]).ok();
    let revision = before["revision"].to_string();
    let plan = shell.run(&["rollback", "--all", "--to", &revision, "--dry-run"]).ok();
    assert!(plan.contains("would update config") && plan.contains("would delete config"), "{plan}");
    assert!(shell.run(&["rollback", "--all", "--to", &revision]).fails(2).contains("--yes"));
    shell.run(&["rollback", "--all", "--to", &revision, "--yes"]).ok();
    assert_eq!(shell.run(&["list", "-o", "name"]).ok(), "a");
    assert_eq!(shell.run(&["get", "a"]).ok(), "1");
    // Roll back to a time: that of the first version of `a`.
    shell.run(&["set", "a", "3"]).ok();
    let time = before["updated_at"].as_str().expect("a time");
    shell.run(&["rollback", "--all", "--to", time, "--yes"]).ok();
    assert_eq!(shell.run(&["get", "a"]).ok(), "1");
}

#[tokio::test]
async fn a_dry_run_prints_the_change_and_commits_nothing() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"port": 80}"#]).ok();
    let shown = shell.run(&["set", "web", r#"{"port": 81}"#, "--dry-run"]).ok();
    assert!(shown.contains("version 1 -> 2") && shown.contains("+  \"port\": 81"), "{shown}");
    assert_eq!(shell.run(&["get", "web"]).ok(), r#"{"port":80}"#);
}

#[tokio::test]
async fn a_changed_quota_leaves_the_others_at_their_defaults() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    // The default of `history_bytes` is 8 times `bytes`, and at most 16 GiB.
    for (quota, history) in [
        ("bytes=1000000000", 8_000_000_000_u64),
        ("documents=5000", 8_000_000_000),
        ("bytes=default", 17_179_869_184),
    ] {
        shell.run(&["project", "update", project, "--quota", quota]).ok();
        let shown = shell.run(&["project", "get", project, "-o", "json"]).ok();
        let shown: serde_json::Value = serde_json::from_str(&shown).expect("JSON");
        assert_eq!(shown["quotas"]["history_bytes"], history, "{quota}");
    }
}
