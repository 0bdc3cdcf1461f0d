//! Under an automatic policy, `flag kill`, `rollback` and `change undo` wait for no stage.

use super::fleet::PlayedFleet;
use serde_json::json;

/// The flag `cart` with an instance that never takes a candidate, after these commands.
async fn fleet_after(lines: &[&str]) -> PlayedFleet {
    let fleet = PlayedFleet::new().await;
    fleet.report("web-1", json!({}));
    for line in ["flag set cart --on --split on=25"].iter().chain(lines) {
        fleet.shell.run_line(line).ok();
    }
    fleet
}

/// Starts the rollout of a command without following it. Returns the id of its request.
fn start(fleet: &PlayedFleet, line: &str) -> String {
    fleet.report("web-1", json!({}));
    let id = fleet.shell.run_line(&format!("{line} --propose -o name")).ok();
    fleet
        .shell
        .run_line(&format!(
            "api POST projects/{}/changes/{id}/apply",
            fleet.shell.variable("GUARDIAN_PROJECT")
        ))
        .ok();
    assert_eq!(state(fleet, &id), "rolling");
    id
}

fn state(fleet: &PlayedFleet, id: &str) -> String {
    fleet.json(&format!("change show {id}"))["state"].as_str().expect("a state").to_owned()
}

#[tokio::test]
async fn a_kill_arrives_at_once_and_aborts_the_rollouts_of_its_flag() {
    let fleet = fleet_after(&["env protect default"]).await;
    let shell = &fleet.shell;

    // The second kill changes no document.
    for line in ["flag set cart --split on=99", "flag on cart"] {
        let id = start(&fleet, line);
        let said = shell.run_line("flag kill cart --wait-timeout 0").fails(0);
        assert!(said.contains(&format!("aborts the rollout of change request {id}")), "{said}");
        assert_eq!(state(&fleet, &id), "aborted");
    }
    assert!(shell.run_line("get cart").ok().contains(r#"["killed","off",{"fractional":[["on",25]"#));
    assert!(shell.run_line("history cart").ok().contains("kill, without stages"));

    let id = start(&fleet, "flag set new --on");
    assert!(shell.run_line("flag kill new --dry-run").ok().starts_with("Would abort"));
    let said = shell.run_line("flag kill new").ok();
    assert!(said.starts_with(&format!("Aborted the rollout of change request {id}. ")), "{said}");
    shell.run_line("flag kill new").fails(3);
}

#[tokio::test]
async fn a_kill_aborts_the_rollout_of_a_segment_that_its_flag_uses() {
    let segment =
        ["env create next --base default", "segment set beta --add ann", "flag set cart --segment beta"];
    for (policy, killed_in) in [(Some("env protect default"), "default"), (None, "default"), (None, "next")] {
        let fleet = fleet_after(&segment.into_iter().chain(policy).collect::<Vec<_>>()).await;
        let shell = &fleet.shell;
        let stages = if policy.is_some() { "" } else { " --stages 100% --bake 1h" };
        let id = start(&fleet, &format!("segment set beta --add bob{stages}"));
        for line in ["flag set cart --split on=50", "flag set other --segment beta --on"]
            .iter()
            .filter(|_| policy.is_none())
        {
            assert!(shell.run_line(line).fails(4).contains("is rolling"), "{line}");
        }

        let said = shell.run_line(&format!("flag kill cart -e {killed_in} --wait-timeout 0")).fails(0);
        assert!(said.contains(&format!("aborts the rollout of change request {id}")), "{said}");
        assert_eq!(shell.run_line("flag evaluate cart -t ann -e next -o raw").ok(), "false");
    }
}

#[tokio::test]
async fn a_rollback_aborts_a_rollout_or_else_takes_back_the_last_change() {
    let fleet = fleet_after(&["set web 2", "env protect default"]).await;
    let shell = &fleet.shell;

    let id = start(&fleet, "set web 3");
    let said = shell.run_line("rollback web").ok();
    assert_eq!(said, format!("Aborted the rollout of change request {id}. web keeps its stable document."));
    assert_eq!(shell.run_line("get web").ok(), "2");

    let said = shell.run_line("rollback web").fails(4);
    assert!(said.contains(&format!("change request {id} was aborted after version 2")), "{said}");
    shell.run_line("rollback web 1 --wait-timeout 0").ok();
    assert_eq!(shell.run_line("get web").ok(), "1");
    assert!(shell.run_line("history web").ok().contains("rollback, without stages"));
}

#[tokio::test]
async fn the_rollback_of_one_key_names_the_undo_of_its_change() {
    let fleet = fleet_after(&["set db 1"]).await;
    let shell = &fleet.shell;
    let put =
        |key| format!("{{op: put, environment: default, key: {key}, content: 2, expected_version: any}}");
    shell.write("both.yaml", format!("operations: [{}, {}]", put("web"), put("db")));
    for line in ["change submit @both.yaml", "change apply 1", "env protect default"] {
        shell.run_line(line).ok();
    }

    assert!(shell.run_line("rollback db --dry-run").fails(0).contains("`guardian change undo 1`"));
    assert_eq!(shell.run_line("change undo 1 --wait-timeout 0").ok(), "Undid change request 1.");
    assert_eq!(shell.run_line("get db").ok(), "1");
}

#[tokio::test]
async fn a_policy_that_is_not_automatic_refuses_a_kill_and_names_the_quick_way() {
    let fleet = fleet_after(&["policy set default --approvals 0 --min-stages 5% --no-automatic"]).await;
    let said = fleet.shell.run_line("flag kill cart").fails(4);
    for advice in ["--emergency REASON", "guardian policy set default --automatic"] {
        assert!(said.contains(advice), "{said}");
    }
}
