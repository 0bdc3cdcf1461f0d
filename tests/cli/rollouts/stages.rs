//! Starting, following and steering a rollout.

use super::fleet::{HARMLESS, HOSTILE, PlayedFleet, applied};
use crate::changes::team::Background;
use crate::terminal::on_terminal;
use serde_json::json;

/// `web-1` is in the zone a, and `web-2` in the zone b.
async fn two_zones() -> PlayedFleet {
    let fleet = PlayedFleet::new().await;
    fleet.report("web-1", json!({"labels": {"zone": "a"}}));
    fleet.report("web-2", json!({"labels": {"zone": "b"}}));
    fleet
}

#[tokio::test]
async fn the_wait_follows_each_stage_to_the_end() {
    let fleet = two_zones().await;
    let shell = &fleet.shell;
    let planned = shell.run_line("set web 2 --stages zone=a --dry-run").ok();
    assert!(
        planned
            .contains("The change reaches 2 live instances.\nInstances by stage: 1, 2.\nThe first cohort of"),
        "{planned}"
    );
    assert!(
        planned.ends_with("would remain untested: errors, hang, 4xx, cpu, duration, traffic."),
        "{planned}"
    );

    let mut set = Background::start(shell, "set web 2 --stages zone=a+manual --bake 0 --wait");
    set.prints("stage 1 of 2: waiting").await;
    fleet.shows(1, "1 pending, 1 stable").await;
    assert!(shell.run_line("change list").ok().contains("stage 1 of 2"));
    fleet.report("web-1", applied("a", 1));
    set.prints("stage 1 of 2: manual; 1 applied, 1 stable. ").await;
    set.prints("`guardian change advance 1`").await;
    assert_eq!(shell.run_line("change pause 1").ok(), "Change request 1 is paused in stage 1 of 2.");
    set.prints("`guardian change resume 1`").await;
    assert_eq!(shell.run_line("change resume 1").ok(), "Change request 1 is rolling out in stage 1 of 2.");
    // On a slow machine, the instances would be lost without new reports.
    fleet.report("web-1", applied("a", 1));
    fleet.report("web-2", json!({"labels": {"zone": "b"}}));
    shell.run_line("change advance 1").ok();
    set.prints("stage 2 of 2: ").await;
    fleet.shows(1, "1 applied, 1 pending").await;
    assert_eq!(shell.run_line("get web").ok(), "1");
    fleet.report("web-2", applied("b", 1));

    let ended = set.end().await;
    assert!(!ended.err.contains('\u{1b}'), "{ended:?}");
    let printed = ended.ok();
    assert!(printed.starts_with("Started the rollout of change request 1.\nhttp://"), "{printed}");
    assert!(printed.contains("\nChange request 1 was applied at revision "), "{printed}");
    assert_eq!(shell.run_line("get web").ok(), "2");
}

#[tokio::test]
async fn a_rejection_ends_the_wait_with_13_and_names_the_instance() {
    let fleet = two_zones().await;
    let shell = &fleet.shell;
    let mut set = Background::start(shell, "set web 2 --stages zone=a --wait -o json");
    set.prints("stage 1 of 2").await;
    fleet.shows(1, "1 pending").await;
    let changes = json!([{"id": 1, "state": "rejected", "reason": HOSTILE}]);
    fleet.report("web-1", json!({"labels": {"zone": "a"}, "changes": changes}));
    let ended = set.end().await;
    let request: serde_json::Value = serde_json::from_str(&ended.out).expect("one JSON value");
    assert_eq!(request["state"], "aborted");

    let texts =
        [ended.fails(13), shell.run_line("change follow 1").fails(13), fleet.shows(1, "stopped").await];
    for text in texts {
        assert!(text.contains("request 1 was aborted: "), "{text}");
        let has_reason = |line: &str| line.starts_with("  web-1 in default: ") && line.ends_with(HARMLESS);
        assert!(text.lines().any(has_reason), "{text}");
        assert!(!text.contains(['\u{1b}', '\u{202e}']), "{text:?}");
    }
    let alerts = shell.run_line("alert list").ok();
    assert!(alerts.contains("rollout aborted") && alerts.contains("(change request 1)"), "{alerts}");
    assert!(!alerts.contains(['\u{1b}', '\u{202e}']), "{alerts:?}");
    assert_eq!(shell.run_line("change list --state aborted -o name").ok(), "1");
    assert_eq!(shell.run_line("get web").ok(), "1");
}

#[tokio::test]
async fn a_rollout_outlives_its_wait_and_locks_its_key() {
    let fleet = two_zones().await;
    let shell = &fleet.shell;
    assert_eq!(shell.run_line("set web 2 --stages zone=a -o name").ok(), "1");
    let message = shell.run_line("change follow 1 --wait-timeout 0").fails(15);
    assert!(message.contains("the rollout goes on; to wait again: guardian change wait 1"), "{message}");

    assert!(shell.run_line("change advance 1").fails(4).contains("guardian change show 1"));

    let drawn = on_terminal(shell, "", "change follow 1 --wait-timeout 0");
    assert!(drawn.out.starts_with("stage 1 of 2: waiting"), "{drawn:?}");
    assert!(drawn.out.contains("\u{1b}[2K") && drawn.status == 15, "the line is erased: {drawn:?}");

    shell.run_line("pull -f config").ok();
    shell.write("config/default/web.json", "3");
    for line in ["set web 3", "apply -f config --yes"] {
        let message = shell.run_line(line).fails(4);
        assert!(message.contains("to stop the rollout: guardian change undo 1"), "{line}: {message}");
    }
    let aborted = shell.run(&["change", "abort", "1", "-m", "too slow"]).ok();
    assert!(
        aborted.starts_with("Change request 1 was aborted by ") && aborted.ends_with(": too slow."),
        "{aborted}"
    );
    shell.run_line("set web 3").ok();
}

#[tokio::test]
async fn a_minimum_plan_says_what_to_type_and_survives_other_changes() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    let set = shell.run_line("policy set --approvals 0 --min-stages 50% --min-bake 0 --no-automatic").ok();
    assert!(set.contains("  Stages  50%+0s,100%+0s"), "{set}");
    let plan = fleet.json("policy show")["min_plan"].clone();
    shell.run_line("policy freeze --from 10d --until 11d --reason sale").ok();
    shell.run_line("policy set --any-approver").ok();
    assert_eq!(fleet.json("policy show")["min_plan"], plan);

    let planned = shell.run_line("set web 2 --dry-run").ok();
    assert!(planned.ends_with("need a rollout, at least 50%+0s,100%+0s."), "{planned}");
    let message = shell.run_line("set web 2 --stages 90% --allow-untested").fails(2);
    assert!(message.contains("`guardian policy show default`"), "{message}");
    let message = shell.run_line("set web 2").fails(4);
    assert!(!message.contains("propose=true"), "{message}");
    assert!(message.contains("by themselves: guardian policy set default --automatic"), "{message}");
    let options = message.split_once("repeat the command with ").and_then(|(_, rest)| rest.split('.').next());
    fleet.report("web-1", json!({"labels": {"zone": "a"}}));
    let mut set = Background::start(shell, &format!("set web 2 {}", options.expect(&message)));
    set.prints("stage 1 of 2").await;
    fleet.report("web-1", applied("a", 1));
    set.end().await.ok();
    assert_eq!(shell.run_line("get web").ok(), "2");

    assert!(shell.run_line("policy set --no-min-plan").fails(4).contains("as soon as the policy allows"));
    let removed = shell.run_line("policy set --no-min-plan --emergency over").ok();
    assert!(!removed.contains("Stages"), "{removed}");
    shell.run_line("set web 3").ok();
}

#[tokio::test]
async fn a_folder_rolls_out_its_documents_after_its_schemas() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    shell.run_line("pull -f config").ok();
    shell.write("config/schemas/any.json", "true");
    shell.write("config/default/web.json", "2");
    assert!(shell.run_line("apply -f config --stages 100% --wait").fails(2).contains("--yes"));
    fleet.report("web-1", json!({"labels": {"zone": "a"}}));
    let mut apply = Background::start(shell, "apply -f config --stages 100% --bake 0 --wait --yes");
    apply.prints("Started the rollout of change request 2.").await;
    assert_eq!(shell.run_line("schema list -o name").ok(), "any");
    fleet.report("web-1", applied("a", 2));
    assert!(apply.end().await.ok().ends_with("Applied: 1 created, 1 updated."));
}
