//! A base changes a document. The commands of the inheriting environment say so, and the commands that they print work.

use crate::shell::{CommandOutput, Shell};
use serde_json::Value;
use testkit::guardian;

const GOOD: &str = r#"{"pool":10,"url":"prod"}"#;
const BAD: &str = r#"{"pool":1,"url":"prod"}"#;

/// `prod` inherits `db` and `cache` from `common`, and has a layer of `db`. Returns the last change.
async fn project() -> (Shell, Value) {
    let shell = Shell::new().await;
    for line in [
        "env create common --abstract",
        "env create prod --unprotected --base common",
        r#"set db {"pool":10} -e common"#,
        r#"set cache {"ttl":60} -e common"#,
        r#"set db {"url":"old"} --merge -e prod"#,
    ] {
        shell.run_line(line).ok();
    }
    let last = shell.run_line(r#"set db {"url":"prod"} --merge -e prod -o json"#).ok();
    (shell, serde_json::from_str(&last).expect("JSON"))
}

/// Runs the command after a label in a shell that has no default project, with further arguments.
#[track_caller]
fn paste(shell: &Shell, text: &str, label: &str, more: &str) -> String {
    let command = text.lines().find_map(|line| line.split_once(label)).unwrap_or_else(|| panic!("{text}")).1;
    let arguments = command.trim().strip_prefix("guardian").expect("a command");
    let line = format!("{}{arguments} {more}", guardian().display());
    let mut sh = shell.command("sh".as_ref(), &["-c", &line]);
    if arguments.contains("--project") {
        sh.env_remove("GUARDIAN_PROJECT");
    }
    CommandOutput::new(&sh.output().expect("sh can be run"), line).ok()
}

#[tokio::test]
async fn history_diff_and_rollback_name_the_change_of_a_base() {
    let (shell, _) = project().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    for (command, status) in [("history db", 0), ("diff db", 0), ("rollback db", 4), ("rollback db 2", 0)] {
        shell.run_line(r#"set db {"pool":1} -e common -m fewer"#).ok();
        let said = shell.run_line(&format!("{command} -e prod -p {project}")).fails(status);
        assert!(said.contains("The base common changed db in prod") && said.contains(": fewer"), "{said}");
        assert_eq!(shell.run_line("get db -e prod").ok(), BAD, "{command}");
        assert!(said.contains(&format!("--project {project}")), "{said}");
        assert!(paste(&shell, &said, "All changes:", "").contains("fewer"));
        assert!(paste(&shell, &said, "Difference:", "").contains("-  \"pool\": 10,\n+  \"pool\": 1,"));
        paste(&shell, &said, "To undo it:", "");
        assert_eq!(shell.run_line("get db -e prod").ok(), GOOD, "{command}");
    }
    assert_eq!(shell.run_line("history db -e common").fails(0), "");
}

#[tokio::test]
async fn every_kind_of_change_to_an_inherited_config_can_be_undone() {
    let (shell, _) = project().await;
    shell.run_line("env create eu --base prod").ok();
    for change in [
        r#"set cache {"ttl":1} -e common"#,
        "delete cache -e common",
        r#"set cache {"ttl":2} --merge -e prod"#,
        "delete cache --hide -e prod",
    ] {
        shell.run_line(change).ok();
        let said = shell.run_line("history cache -e eu").fails(0);
        assert!(shell.run_line("diff cache -e eu").ok().contains("-  \"ttl\": 60"), "{change}");
        shell.run_line("rollback cache -e eu").fails(4);
        paste(&shell, &said, "To undo it:", "");
        assert_eq!(shell.run_line("get cache -e eu").ok(), r#"{"ttl":60}"#, "{change}");
    }
    shell.run_line("delete db --hide -e prod").ok();
    paste(&shell, &shell.run_line("history db -e eu").fails(0), "To undo it:", "");
    assert_eq!(shell.run_line("get db -e eu").ok(), GOOD);
    assert!(shell.run_line("history cahce -e eu").fails(3).contains("did you mean `cache`?"));
}

#[tokio::test]
async fn the_rollback_of_an_environment_names_what_its_base_changed() {
    let (shell, good) = project().await;
    for to in [good["revision"].to_string(), good["updated_at"].as_str().expect("a time").to_owned()] {
        for change in [r#"set db {"pool":1} -e common"#, "delete cache -e common", "set new 1 -e common"] {
            shell.run_line(change).ok();
        }
        let rollback = format!("rollback --all --to {to} -e prod");
        let said = shell.run_line(&rollback).fails(0);
        assert!(said.contains("The base common changed cache, db, new after"), "{said}");
        // The remark also follows a rollback that has changes of its own.
        shell.run_line(r#"set db {"url":"wrong"} --merge -e prod"#).ok();
        assert_eq!(shell.run_line(&format!("{rollback} --yes")).fails(0), said);
        assert_eq!(shell.run_line("get db -e prod").ok(), BAD);
        paste(&shell, &said, "To undo it:", "--yes");
        assert_eq!(shell.run_line("get db -e prod").ok(), GOOD);
        assert_eq!(shell.run_line("list -e prod -o name").ok(), "cache\ndb");
        assert_eq!(shell.run_line(&rollback).fails(0), "");
    }
    // A change that prod overrides is not named, but another base is.
    let rollback = format!("rollback --all --to {} -e prod", good["revision"]);
    shell.run_line(r#"set db {"url":"common"} --merge -e common"#).ok();
    assert_eq!(shell.run_line(&rollback).fails(0), "");
    shell.run_line("delete db -e prod").ok();
    shell.run_line("env update prod --no-base --allow in_use").ok();
    assert!(shell.run_line(&rollback).fails(2).contains("guardian env update prod --base"));
}

#[tokio::test]
async fn a_caller_who_may_not_read_the_base_learns_whom_to_ask() {
    let (shell, good) = project().await;
    shell.run_line(r#"set db {"pool":1,"url":"hidden"} -e common"#).ok();
    let rights = "--permission config:document:read --permission config:document:write";
    let key = shell.run_line(&format!("api-key create prod --only-env prod {rights} -o raw")).ok();
    let limited = Shell::without_project().await.with("GUARDIAN_TOKEN", &key);
    let limited = limited.with("GUARDIAN_PROJECT", shell.variable("GUARDIAN_PROJECT"));
    let all = limited.run_line(&format!("rollback --all --to {} -e prod", good["revision"])).fails(0);
    let one = limited.run_line("history db -e prod").fails(0);
    assert!(all.contains("You may not read common") && one.contains("You may not read common"), "{all}{one}");
    let difference = paste(&limited, &one, "Difference:", "");
    assert!(difference.contains("+  \"pool\": 1,") && !difference.contains("hidden"), "{difference}");
    paste(&shell, &one, "To undo it:", "");
    assert_eq!(shell.run_line("get db -e prod").ok(), GOOD);
}

#[tokio::test]
async fn a_rollback_defaults_to_the_previous_version() {
    let shell = Shell::new().await;
    let first: Value = serde_json::from_str(&shell.run_line("set a 1 -o json").ok()).expect("JSON");
    assert!(shell.run_line("rollback a").fails(3).contains("no previous document"));
    shell.run_line("set a 2").ok();
    shell.run_line("set a 3").ok();
    shell.run_line("rollback a --if-version 2").fails(4);
    assert!(shell.run_line("rollback a --to 1").fails(2).contains("a version or a revision"));
    assert_eq!(shell.run_line("rollback a").ok(), "a has version 4. It is rolled back to version 2.");
    assert_eq!(shell.run_line("get a").ok(), "2");
    shell.run_line("rollback a --to 1h").fails(3);
    shell.run_line(&format!("rollback a --to {}", first["updated_at"].as_str().expect("a time"))).ok();
    assert_eq!(shell.run_line("get a").ok(), "1");
    shell.run_line("delete a").ok();
    paste(&shell, &shell.run_line("rollback a").fails(4), "to restore it:", "");
    assert!(shell.run_line("rollback a").fails(4).contains("version 7 has returned to version 5"));
    assert!(shell.run_line("rollback aa").fails(3).contains("does not exist"));
}

#[tokio::test]
async fn a_rollback_returns_to_an_inherited_document_and_passes_over_bindings() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    shell.run(&["schema", "set", "any", "{}"]).ok();
    let check = |lines: &[&str], n: &str| {
        for line in lines {
            shell.run_line(line).ok();
        }
        shell.run_line("rollback web -e prod").ok();
        assert_eq!(shell.run_line("get web --pointer /n -e prod").ok(), n, "{lines:?}");
    };
    shell.run(&["set", "web", r#"{"n": 1}"#]).ok();
    check(&["set web 2 --pointer /n -e prod"], "1");
    shell.run_line("rollback web 1 -e prod").ok();
    check(&["set web 3 --pointer /n -e prod", "schema bind any --key web"], "2");
    check(&["delete web -e prod", "delete web --hide -e prod"], "1");
    check(&["set web 4 --pointer /n -e prod", "schema bind any@1 --key web -e prod"], "1");
}

#[tokio::test]
async fn a_narrow_history_keeps_the_message_and_names_what_it_omits() {
    let (shell, _) = project().await;
    shell.run(&["set", "db", r#"{"pool":1}"#, "-e", "common", "-m", "fewer connections for the night"]).ok();
    let shell = shell.with("COLUMNS", "80");
    let table = shell.run_line("history db --effective -e prod").ok();
    assert!(table.contains("fewer conn") && table.contains("no room for SCHEMA"), "{table}");
    assert!(table.lines().all(|line| line.chars().count() <= 80), "{table}");
    let table = shell.with("COLUMNS", "20").run_line("list -e prod").ok();
    assert!(table.replace('\n', " ").contains("SCHEMA, MESSAGE, LAYERS; use a wider terminal"), "{table}");
}

#[tokio::test]
async fn the_creation_of_an_environment_is_no_change_of_its_base() {
    let shell = Shell::new().await;
    shell.run_line("set db 10").ok();
    shell.run_line("env create prod --unprotected --base default").ok();
    let said = shell.run_line("history db -e prod").fails(0);
    assert_eq!(said, "prod has no versions of db. These changes come from its base.\n");
    shell.run_line("set db 1").ok();
    paste(&shell, &shell.run_line("rollback --all --to 1d -e prod").fails(0), "To undo it:", "--yes");
    assert_eq!(shell.run_line("get db -e prod").ok(), "10");
}

#[tokio::test]
async fn the_command_for_the_base_keeps_the_emergency() {
    let (shell, good) = project().await;
    shell.run_line(r#"set db {"pool":1} -e common"#).ok();
    shell.run_line("policy freeze prod --until 1h --reason sale").ok();
    let all = shell
        .run_line(&format!("rollback --all --to {} -e prod --emergency down", good["revision"]))
        .fails(0);
    let one = shell.run_line("rollback db -e prod --emergency down").fails(4);
    for said in [all, one] {
        assert!(said.contains("--emergency down --env common"), "{said}");
    }
}
