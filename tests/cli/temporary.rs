//! A change with `--for` ends by itself, and a folder leaves what was changed beside it.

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

fn log(shell: &Shell) -> Value {
    serde_json::from_str(&shell.run_line("get log").ok()).expect("JSON")
}

async fn becomes(shell: &Shell, document: Value) {
    until(&format!("log is {document}"), EVENTUALLY, async || (log(shell) == document).then_some(())).await;
}

/// Ends the only temporary change now.
fn end(shell: &Shell) {
    let id = shell.run_line("change list -o name").ok();
    shell.run_line(&format!("change undo {id}")).ok();
}

#[tokio::test]
async fn a_temporary_value_returns_and_other_changes_stay() {
    let shell = Shell::new().await;
    shell.write("log.json", r#"{"type":"object"}"#);
    run(
        &shell,
        &[
            r#"set log {"level":1,"format":1}"#,
            "set log 2 --pointer /level --for 1h",
            "set log 2 --pointer /format",
        ],
    );
    run(&shell, &["schema set log @log.json", "schema bind log --key log"]);
    assert!(shell.run_line("get log").err.contains("/level of default/log is temporary"));

    run(&shell, &["set log 3 --pointer /level --for 1s"]);
    becomes(&shell, json!({ "level": 1, "format": 2 })).await;

    run(&shell, &["set log 2 --pointer /level --for 1h", "set log 2 --pointer /level"]);
    assert_eq!(shell.run_line("change list -o name").ok(), "", "it is permanent");
}

#[tokio::test]
async fn a_way_back_brings_a_temporary_value_back_only_with_its_end() {
    let shell = Shell::new().await;
    run(&shell, &["set log 1", "set log 2 --for 1h", "set log 3", "rollback log"]);
    assert_eq!(log(&shell), 2);
    end(&shell);
    assert_eq!(log(&shell), 1);

    // No end reverses a rollback to a version from before it.
    run(&shell, &["set log 4", "set log 1 --for 1h", "rollback log 1"]);
    assert_eq!(shell.run_line("change list -o name").ok(), "");
}

#[tokio::test]
async fn a_temporary_member_of_a_segment_leaves_its_flags() {
    let shell = Shell::new().await;
    run(
        &shell,
        &[
            "segment set beta --add ann",
            "flag set cart --segment beta --on",
            "segment set beta --add bob --for 1h",
        ],
    );
    let served = || shell.run_line("flag evaluate cart --targeting-key bob -o raw").ok();
    assert_eq!(served(), "true");
    end(&shell);
    assert_eq!(served(), "false");
}

#[tokio::test]
async fn a_temporary_override_stops_no_later_commit_to_its_base() {
    let shell = Shell::new().await;
    run(
        &shell,
        &[r#"set log {"level":1}"#, "env create prod --unprotected --base default", "pull -f config"],
    );
    run(
        &shell,
        &["set log 2 --pointer /level -e prod --for 1h --stages 100%+manual --bake 0 --allow-untested"],
    );
    shell.write("config/default/log.json", r#"{"level":3}"#);
    run(&shell, &["apply -f config --yes --stages 100%+manual --bake 0 --allow-untested"]);

    for id in [1, 2] {
        let advance = format!("change advance {id}");
        until(&advance, EVENTUALLY, async || (shell.run_line(&advance).status == 0).then_some(())).await;
    }
    becomes(&shell, json!({ "level": 3 })).await;
    let level = || shell.run_line("get log -e prod --pointer /level").ok();
    assert_eq!(level(), "2");
    run(&shell, &["change undo 1 --wait"]);
    assert_eq!(level(), "3");
}

#[tokio::test]
async fn one_approval_covers_both_directions() {
    let team = Team::new().await;
    run(&team.author, &["set web 2 --for 1h --propose"]);
    team.approve("1");
    run(&team.author, &["change apply 1"]);
    assert_eq!(team.web(), "2");

    assert!(team.author.run_line("set web 2").fails(4).contains("approval"));
    run(&team.author, &["change undo 1"]);
    assert_eq!(team.web(), "1");
}

#[tokio::test]
async fn a_pipeline_leaves_a_hotfix_alone() {
    let shell = Shell::new().await;
    let apply = "apply -f config --prune --yes";
    run(&shell, &["pull -f config"]);
    shell.write("config/default/log.json", r#"{"level":1}"#);
    shell.write("config/default/other.json", "1");
    run(&shell, &[apply, "set log 5 --pointer /level --emergency overload"]);

    shell.write("config/default/other.json", "2");
    let applied = shell.run_line(apply);
    assert!(applied.err.contains("default/log was changed in an emergency"), "{applied:?}");
    assert!(applied.err.contains("overload"), "{applied:?}");
    assert_eq!((log(&shell), shell.run_line("get other").ok().as_str()), (json!({ "level": 5 }), "2"));

    shell.write("config/default/log.json", r#"{"level":2}"#);
    shell.write("config/default/other.json", "3");
    assert!(shell.run_line(apply).fails(4).contains("--overwrite"));
    assert_eq!(shell.run_line("get other").ok(), "2");
    run(&shell, &[&format!("{apply} --overwrite")]);
    assert_eq!(log(&shell), json!({ "level": 2 }));

    // An edit of a pulled file builds on the hotfix, but not on a later one.
    for (later, level, status) in [("get log", 7, 0), ("set log 9 --pointer /level", 8, 4)] {
        run(&shell, &["set log 6 --pointer /level", "pull -f config", later]);
        shell.write("config/default/log.json", json!({ "level": level }).to_string());
        shell.run_line(apply).fails(status);
    }
}

#[tokio::test]
async fn an_undo_that_comes_after_the_end_brings_no_temporary_value_back() {
    let shell = Shell::new().await;
    run(&shell, &["set log 1", "set log 2 --for 1h"]);
    let id = shell.run_line("change list -o name").ok();
    end(&shell);
    assert!(shell.run_line(&format!("change undo {id}")).fails(4).contains("has ended a temporary change"));
    assert_eq!(log(&shell), 1);
}
