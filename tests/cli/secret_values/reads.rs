//! What the reading commands show of a secret.

use super::{CIPHERTEXT, PLAINTEXT, check, editor, revealed, sealed};

#[tokio::test]
async fn ciphertext_is_never_passed_off_as_the_value() {
    let shell = sealed().await;
    let editor = editor(&shell).await;
    for line in [
        "get db",
        "get db -o raw",
        "get db -o yaml",
        "get db --version 1",
        "list --content -o json",
        "export",
    ] {
        let plain = editor.run_line(line);
        assert!(plain.out.contains(CIPHERTEXT) && plain.err.contains("--reveal"), "{plain:?}");
        let open = shell.run_line(&format!("{line} --reveal"));
        assert!(open.out.contains(PLAINTEXT) && open.err.is_empty(), "{open:?}");
        check(&editor, &format!("{line} --reveal"), 6, &[]);
    }
    check(&shell, "get db --pointer /pin --string", 4, &["--reveal"]);
    check(&shell, "get db --pointer /pin/inner", 4, &["--reveal"]);
    assert_eq!(check(&editor, "get db --pointer /host --string", 0, &[]), "a");
    assert_eq!(shell.run_line("get db --pointer /pin --string --reveal").ok(), "hunter1");
}

#[tokio::test]
async fn other_commands_work_and_name_the_secret() {
    let shell = sealed().await;
    shell.run_line("env create above --base default").ok();
    shell.run_line("env create prod --unprotected").ok();
    let revision = shell.run_line("set other 1 -o json").ok();
    let revision = &serde_json::from_str::<serde_json::Value>(&revision).expect("JSON")["revision"];
    editor(&shell).await.run_with("hunter2", &["set", "db", "--secret", "/pin"]).ok();
    for (line, part) in [
        ("diff db", "(secret changed)"),
        ("diff db --effective -e above", "(secret changed)"),
        ("diff --from default --to prod", "(secret)"),
        ("history db 1", "(secret)"),
        ("blame db", "(secret)"),
        ("search pin", "(secret)"),
        ("search guardian", "No matches"),
        ("search pin --all-envs", "(secret)"),
        ("search guardian --all-envs", "No matches"),
        ("matrix", "db"),
        (&format!("events --once --after {revision}"), "db"),
        ("schema infer db -o raw", r#""pin":{"x-secret":true}"#),
        ("promote db --from default --to prod --yes", "guardian set db --secret /pin --env prod"),
        (&format!("rollback --all --to {revision} -e above --dry-run"), "The base default changed db"),
        ("rollback db --restore-secrets", "version 3"),
        ("delete db", "deleted"),
        ("undelete db", "version 5"),
    ] {
        check(&shell, line, 0, &[part]);
    }
    assert_eq!(revealed(&shell, "db"), r#"{"host":"a","pin":"hunter1"}"#);
}
