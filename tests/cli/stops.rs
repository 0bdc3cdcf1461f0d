//! What was stopped stays stopped: kills, aborts, rollbacks and new secrets.

use crate::changes::team::Team;
use crate::shell::Shell;
use serde_json::{Value, json};
use testkit::{EVENTUALLY, until};

#[track_caller]
fn run(shell: &Shell, lines: &[&str]) {
    for line in lines {
        shell.run_line(line).ok();
    }
}

#[track_caller]
fn refuses(shell: &Shell, line: &str, status: i32, part: &str) {
    let message = shell.run_line(line).fails(status);
    assert!(message.contains(part), "{line}: {message}");
}

fn db(shell: &Shell) -> Value {
    serde_json::from_str(&shell.run_line("get db --reveal").ok()).expect("JSON")
}

fn cart(shell: &Shell, environment: &str) -> String {
    shell.run_line(&format!("flag evaluate cart -e {environment} -a plan=pro -o raw")).ok()
}

fn revision(shell: &Shell) -> u64 {
    let written: Value = serde_json::from_str(&shell.run_line("set mark 1 -o json").ok()).expect("JSON");
    written["revision"].as_u64().expect("a revision")
}

#[tokio::test]
async fn a_rollback_keeps_a_newer_secret() {
    let shell = Shell::new().await;
    run(&shell, &[r#"set db {"pool":1,"pin":"leaked"} --secret /pin"#]);
    let good = revision(&shell);
    run(&shell, &["set db 2 --pointer /pool", r#"set db {"pin":"new"} --merge"#]);
    refuses(&shell, "rollback db", 4, "version 2 differs in nothing else");

    let rolled_back = shell.run_line("rollback db 1");
    assert!(rolled_back.err.contains(r#"keeps its secrets at "/pin""#), "{rolled_back:?}");
    assert_eq!(db(&shell), json!({ "pool": 1, "pin": "new" }));

    run(&shell, &["set db 3 --pointer /pool", &format!("rollback --all --to {good} --yes")]);
    assert_eq!(db(&shell), json!({ "pool": 1, "pin": "new" }));
    run(&shell, &["rollback db 1 --restore-secrets"]);
    assert_eq!(db(&shell), json!({ "pool": 1, "pin": "leaked" }));
}

#[tokio::test]
async fn a_secret_that_changed_with_its_user_needs_a_choice() {
    let shell = Shell::new().await;
    run(&shell, &[r#"set db {"user":"a","pin":"of-a"} --secret /pin"#]);
    let good = revision(&shell);
    run(&shell, &[r#"set db {"user":"b","pin":"of-b"}"#]);
    for line in ["rollback db", "rollback db 1", &format!("rollback --all --to {good} --yes")] {
        refuses(&shell, line, 4, "version 2 changed it together with other values");
        refuses(&shell, line, 4, "--keep-secrets or --restore-secrets");
    }

    // Neither choice costs the rollback of the last change its exemption.
    let protect = "policy set default --approvals 0 --automatic --min-stages 50% --min-bake 1h";
    run(&shell, &[protect, "rollback db --keep-secrets"]);
    assert_eq!(db(&shell), json!({ "user": "a", "pin": "of-b" }));
    assert_eq!(shell.run_line("change list --state all -o name").ok(), "");
}

#[tokio::test]
async fn a_later_rotation_does_not_cost_a_rollback_its_exemption() {
    let shell = Shell::new().await;
    run(&shell, &[r#"set db {"pool":1,"pin":"old"} --secret /pin"#, "set db 2 --pointer /pool"]);
    let protect = "policy set default --approvals 0 --automatic --min-stages 50% --min-bake 1h";
    run(&shell, &[r#"set db {"pin":"new"} --merge"#, protect]);
    assert!(shell.run_line("rollback db 1 --restore-secrets --dry-run").ok().contains("rolled out"));
    run(&shell, &["rollback db 1"]);
    assert_eq!(db(&shell), json!({ "pool": 1, "pin": "new" }));
    assert_eq!(shell.run_line("change list --state all -o name").ok(), "");
}

#[tokio::test]
async fn a_secret_that_was_removed_or_overridden_does_not_come_back() {
    let shell = Shell::new().await;
    run(
        &shell,
        &["env create eu --base default", r#"set db {"pool":1,"pin":"leaked"} --secret /pin"#, "pull -f c"],
    );
    let before = revision(&shell);
    run(&shell, &[r#"set db {"pin":"new"} --merge -e eu"#]);
    refuses(&shell, "rollback db -e eu", 4, "would lose its own secret");
    refuses(&shell, &format!("rollback --all --to {before} --yes -e eu"), 4, "the value of its base");
    run(
        &shell,
        &[&format!("rollback --all --to {before} --yes -e eu --keep-secrets"), "apply -f c --prune --yes"],
    );
    assert_eq!(shell.run_line("get db --pointer /pin --reveal -e eu").ok(), r#""new""#);

    run(&shell, &[r#"patch db --merge {"pool":2,"pin":null}"#]);
    refuses(&shell, "rollback db 1", 4, "was removed or moved");
    run(&shell, &["rollback db 1 --keep-secrets"]);
    assert_eq!(db(&shell), json!({ "pool": 1 }));
}

#[tokio::test]
async fn a_kill_outlasts_a_new_override_and_the_rollback_of_its_base() {
    let shell = Shell::new().await;
    run(&shell, &["env create eu --base default", "env create us --base default"]);
    let before = revision(&shell);
    run(&shell, &["flag set cart --on", "pull -f c", "flag kill cart -e us"]);
    run(&shell, &[&format!("rollback --all --to {before} --yes")]);
    assert_eq!(cart(&shell, "us"), "false");

    run(&shell, &["flag kill cart"]);
    shell.write("c/eu/cart.json", std::fs::read(shell.path("c/default/cart.json")).expect("the file"));
    run(&shell, &["apply -f c --yes"]);
    assert_eq!(cart(&shell, "eu"), "false");
}

#[tokio::test]
async fn a_whole_document_drops_a_secret_only_if_its_writer_has_seen_it() {
    let shell = Shell::new().await;
    run(&shell, &[r#"set db {"host":"a","pin":"7"} --secret /pin"#]);
    refuses(&shell, r#"set db {"host":"b"}"#, 4, r#"omits a secret of config db at "/pin""#);
    run(&shell, &[r#"set db {"host":"b"} --merge"#]);
    assert_eq!(db(&shell), json!({ "host": "b", "pin": "7" }));
    run(&shell, &[r#"set db {"host":"c"} --if-version 2"#]);
    assert_eq!(db(&shell), json!({ "host": "c" }));
}

#[tokio::test]
async fn only_flag_on_ends_a_kill() {
    let shell = Shell::new().await;
    let rule = r#"{"if":[{"==":[{"var":"plan"},"pro"]},"on","off"]}"#;
    run(
        &shell,
        &["env create eu --base default", &format!("flag set cart --on --targeting {rule}"), "pull -f c"],
    );
    let good = revision(&shell);

    for environment in ["eu", "default"] {
        run(&shell, &[&format!("flag kill cart -e {environment}")]);
        shell.write("c/default/other.json", format!("\"{environment}\""));
        let applied = shell.run_line("apply -f c --prune --yes");
        assert!(applied.err.contains(&format!("{environment}/cart stays killed")), "{applied:?}");
        run(&shell, &[&format!("rollback --all --to {good} --yes -e {environment}")]);
        let refused = shell.run_line(&format!("rollback cart -e {environment}"));
        assert!(refused.status != 0 && refused.err.contains("flag on"), "{refused:?}");
        assert_eq!(cart(&shell, environment), "false");
        run(&shell, &[&format!("flag on cart -e {environment}")]);
        assert_eq!(cart(&shell, environment), "true");
    }

    // The rule inside the kill is rolled back.
    run(&shell, &["flag set cart --split on=0 --replace-rule", "flag kill cart", "rollback cart 1"]);
    assert_eq!(cart(&shell, "default"), "false");
    run(&shell, &["flag on cart"]);
    assert_eq!(cart(&shell, "default"), "true");
}

#[tokio::test]
async fn a_second_rollback_needs_a_version() {
    let shell = Shell::new().await;
    run(&shell, &["env create eu --base default", "set db 1", "set db 2", "rollback db"]);
    refuses(
        &shell,
        "rollback db",
        4,
        "version 3 has returned to version 1, so the bad change of db may be gone",
    );
    run(&shell, &["set db 5 --replace -e eu", "rollback db -e eu"]);
    refuses(&shell, "rollback db -e eu", 4, "gone already");
    assert_eq!([shell.run_line("get db").ok(), shell.run_line("get db -e eu").ok()], ["1", "1"]);

    run(&shell, &["rollback db 2"]);
    assert_eq!(shell.run_line("get db").ok(), "2");
}

#[tokio::test]
async fn the_audit_names_the_author_of_a_request() {
    let team = Team::new().await;
    run(&team.author, &["set web 2 --propose"]);
    team.approve("1");
    run(&team.approver, &["change apply 1"]);

    let records = until("the audit has the change", EVENTUALLY, async || {
        let records: Vec<Value> =
            serde_json::from_str(&team.author.run_line("audit list -o json").ok()).ok()?;
        records.iter().any(|record| record["action"] == "change.apply").then_some(records)
    })
    .await;
    let newest = |action: &str| {
        let all = records.iter().filter(|record| record["action"] == action);
        all.max_by_key(|record| record["number"].as_u64()).expect("a record")
    };
    let [proposal, put, applied] = ["change.propose", "config.put", "change.apply"].map(newest);
    assert_eq!(proposal["detail"]["configs"], json!(["prod/web"]));
    assert_ne!(applied["actor"], proposal["actor"]);
    assert_eq!((&put["actor"], &put["address"]), (&proposal["actor"], &json!("")));
    assert_eq!(
        (&put["detail"]["change_request"], &put["detail"]["applied_by"]),
        (&json!(1), &applied["actor"])
    );
    assert_eq!(put["detail"]["approvers"].as_array().map(Vec::len), Some(1));
}
