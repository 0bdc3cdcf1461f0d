//! Stopping, undoing and repeating a change.

use super::fleet::{PlayedFleet, applied};
use super::running::RunningFleet;
use crate::changes::team::Background;
use serde_json::json;

#[tokio::test]
async fn the_guard_undoes_a_change_that_fails_after_its_last_stage() {
    let mut fleet = RunningFleet::new(&["set db 10"]).await;
    fleet.start("web", "default/db", 2).await;
    let shell = &fleet.shell;
    let mut set = Background::start(shell, "set db 20 --stages 100% --bake 0 --guard 10m --wait");
    set.prints("guard: ").await;
    assert_eq!(shell.run_line("get db").ok(), "20");
    assert!(shell.run_line("rollout list").ok().contains("\n1   guarded  default/db"));
    assert!(shell.run_line("rollout abort 1").fails(4).contains("guardian change undo 1"));

    shell.write("harmful", "20\n");
    for message in [set.end().await.fails(13), shell.run_line("rollout wait 1").fails(13)] {
        assert!(
            message.contains(", and undone at revision ") && message.contains("web-default-"),
            "{message}"
        );
    }
    assert_eq!(shell.run_line("get db").ok(), "10");
    fleet.runs("web-default-0", 10).await;
    fleet.runs("web-default-1", 10).await;
    assert_eq!(shell.run_line("rollout list -o name").ok(), "");
    assert!(shell.run_line("rollout list --all").ok().contains("\n1   undone  default/db"));

    // Neither a late rollback nor the same write brings the change back.
    assert!(shell.run_line("rollback db").fails(4).contains("gone already"));
    assert!(shell.run_line("set db 20").fails(4).contains("see change request 1"));
    assert_eq!(shell.run_line("get db").ok(), "10");
}

#[tokio::test]
async fn a_guard_that_cannot_undo_fails_the_wait_too() {
    let mut fleet = RunningFleet::new(&["schema set pool true", "set db 10 --schema pool"]).await;
    fleet.start("web", "default/db", 1).await;
    let shell = &fleet.shell;
    let mut set = Background::start(shell, "set db 20 --stages 100% --bake 0 --guard 10m --wait");
    set.prints("guard: ").await;
    shell.run_line(r#"schema set pool {"minimum":20}"#).ok();
    shell.write("harmful", "20\n");
    let message = set.end().await.fails(13);
    assert!(message.contains("could not undo it") && message.contains("still in force"), "{message}");
    assert_eq!(shell.run_line("get db").ok(), "20");
}

#[tokio::test]
async fn a_rollback_only_stops_a_rollout_which_can_be_retried_and_undone() {
    let mut fleet = RunningFleet::new(&["set db 5", "set db 10"]).await;
    fleet.start("web", "default/db", 1).await;
    let shell = &fleet.shell;
    shell.run_line("set db 20 --stages 100%+manual --bake 0 --guard 1s").ok();
    fleet.runs("web-default-0", 20).await;
    for line in ["rollback db", "rollback db 1 --wait", "rollback db --propose --wait"] {
        let message = shell.run_line(line).fails(4);
        assert!(message.contains("stable document: guardian change undo 1"), "{line}: {message}");
    }
    assert!(shell.run_line("rollback db --emergency slow --dry-run").ok().starts_with("Would abort"));
    let printed = shell.run_line("rollback db --emergency slow").ok();
    assert_eq!(printed, "Aborted the rollout of change request 1. db keeps its stable document.");
    fleet.runs("web-default-0", 10).await;
    assert_eq!(fleet.starts("", 5), 0);

    let mut retry = Background::start(shell, "change retry 1 --wait");
    retry.prints("`guardian change advance 2`").await;
    shell.run_line("rollout advance 2").ok();
    assert!(retry.end().await.ok().ends_with(", and has passed its guard."));
    assert!(shell.run_line("change undo 2 --dry-run").ok().contains("-20\n+10"));
    assert_eq!(
        shell.run_line("change undo 2 --wait").ok(),
        "Undid change request 2.\nApplied by 1 instance."
    );
    assert_eq!(fleet.starts("", 10), 3);

    shell.run_line("set db 30").ok();
    for line in ["change undo 2", "change retry 1"] {
        assert!(shell.run_line(line).fails(12).contains("make a new change"), "{line}");
    }
    assert_eq!(shell.run_line("get db").ok(), "30");
}

#[tokio::test]
async fn an_abort_names_who_still_runs_the_change() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    fleet.report("web-1", json!({"labels": {"zone": "a"}}));
    shell.run_line("set web 2 --stages 100%").ok();
    fleet.shows(1, "1 pending").await;
    fleet.report("web-1", applied("a", 1));
    let text = "Still running the change: web-1 in default.";
    for line in ["rollout abort 1", "change abort 1 --now"] {
        assert!(shell.run_line(line).fails(0).contains(text), "{line}");
    }
    assert!(shell.run_line("rollout show 1").ok().contains(text));
    fleet.report("web-1", json!({"labels": {"zone": "a"}}));
    assert!(!shell.run_line("rollout show 1").ok().contains(text));
}

#[tokio::test]
async fn the_wait_for_a_plain_change_fails_if_it_makes_an_instance_unhealthy() {
    let fleet = RunningFleet::new(&["set db 10"]).await;
    let shell = &fleet.shell;
    let instance = "[instance]\nid = 'web-1'\nhealth = ['grep', '-qvx', '0', 'db.json']";
    shell.write("agent.toml", format!("{instance}\n[[file]]\nkey = 'db'\npath = 'db.json'\n"));
    let _agent = Background::start(shell, "agent --config agent.toml");
    fleet.lists_healthy("--key db", 1).await;
    let message = shell.run_line("set db 0 --wait").fails(14);
    assert!(message.contains("web-1 in default: rejected db: ") && message.contains("health"), "{message}");
    let page = shell.run_line("instance show web-1").ok();
    assert!(page.contains("\nHealth    failing\n"), "{page}");
    assert!(shell.run_line("set db 20 --wait").ok().ends_with("Applied by 1 instance."));
}

#[tokio::test]
async fn the_status_and_the_advice_fit_the_state_and_an_undo_names_its_request() {
    let fleet = PlayedFleet::new().await;
    let says = |line: &str, text: &str| {
        let printed = fleet.shell.run_line(line).ok();
        assert!(printed.contains(text), "{line}: {printed}");
    };
    let advises = |line: &str, text: &str| {
        let message = fleet.shell.run_line(line).fails(4);
        assert!(message.contains(text), "{line}: {message}");
    };
    says("set web 2 --stages 100%", "Started");
    says("set web 3 --propose", "It is locked by the rollout of change request 1.");
    says("change list", "2   locked");
    advises("change abort 2", "back: guardian change withdraw 2");
    says("change undo 1", "aborted");
    advises("change abort 1", "state: guardian change show 1");
    says("change list", "2   ready");
    says("change apply 2", "applied");
    advises("change abort 2", "back: guardian change undo 2");
    says("change undo 2 -m slow", "Undid");
    says("history web", "undo change request 2: slow");
    advises("change abort 2", "state: guardian change show 2");
}
