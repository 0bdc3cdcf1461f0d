//! A route that holds a rollout, and the options that ignore it.

use super::fleet::{PlayedFleet, applied};
use crate::changes::team::Background;
use crate::shell::{CommandOutput, Shell};
use serde_json::{Value, json};
use testkit::{EVENTUALLY, guardian, until};

/// A shell, a list of values or the completion of commands would each change this name.
const ROUTE: &str = "GET /it's/$(touch ran),(a);  `guardian list`: guardian get *";

/// The members of a report of an instance on which the route has just begun to fail.
fn with_failing_route(request: u64) -> Value {
    let past =
        json!({"elapsed_ms": 900_000, "successes": 1828, "redirects": 0, "client_errors": 0, "failures": 2});
    let run = json!({"kind": "failure", "results": 14, "began_ms": 0, "last_ms": 0});
    let mut report = applied("a", request);
    report["routes"] = json!({"items": [{"name": ROUTE, "past": past, "last_call_ms": 0, "run": run}]});
    report
}

#[tokio::test]
async fn the_option_that_a_hold_prints_passes_through_a_shell_into_a_retry() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    let project = shell.variable("GUARDIAN_PROJECT");
    shell.run_line("policy set default --approvals 0 --automatic --min-stages 100% --min-bake 1h").ok();
    fleet.report("web-1", json!({"labels": {"zone": "a"}, "routes": {}}));

    let mut change = Background::start(shell, &format!("set web 2 --project {project}"));
    change.prints("Rolling out change request 1").await;
    // Calls around the switch belong to both configs, so the route fails only afterwards.
    until("the stage bakes", EVENTUALLY, async || {
        fleet.report("web-1", applied("a", 1));
        shell.run_line("rollout show 1").ok().contains("the stage bakes").then_some(())
    })
    .await;
    // The first report may have come before the admission, and the switch then ends only with the next one. A new signal
    // shows that the leader has read that.
    until("the leader has read a report of the stage", EVENTUALLY, async || {
        let mut report = applied("a", 1);
        report["signals"] = json!({"orders": {"total": 1, "bad": 0}});
        fleet.report("web-1", report);
        shell.run_line("rollout show 1 -o json").ok().contains("orders").then_some(())
    })
    .await;
    let shown = until("the route holds the rollout", EVENTUALLY, async || {
        fleet.report("web-1", with_failing_route(1));
        let page = shell.run_line(&format!("rollout show 1 --project {project}")).ok();
        page.lines().find(|line| line.contains("--ignore-route")).map(str::to_owned)
    })
    .await;
    let told = format!(": {ROUTE} failed 14 of 14 calls with the change, and 2 of 1,830 before it. ");
    assert!(shown.contains(&told), "{shown}");
    assert!(shown.contains(&format!("`guardian change undo 1 --project {project}`")), "{shown}");
    change.prints(&shown).await;

    shell.run_line("rollout abort 1").ok();
    assert_eq!(change.end().await.fails(13).matches("--ignore-route").count(), 1);

    let option = shown[shown.find("--ignore-route").expect("the option")..].trim_end_matches('.');
    let line = format!("{} change retry 1 --ignore cpu --wait-timeout 0 {option}", guardian().display());
    let output = shell.command("sh".as_ref(), &["-c", &line]).output().expect("sh can be run");
    let message = CommandOutput::new(&output, line).fails(15);
    assert!(message.contains("Rolling out change request 2"), "{message}");
    let plan = fleet.json("change show 2")["plan"].take();
    assert_eq!((&plan["ignore"], &plan["ignore_routes"]), (&json!(["cpu"]), &json!([ROUTE])));
    assert!(!shell.path("ran").exists());
}

#[tokio::test]
async fn a_policy_decides_which_routes_may_be_ignored() {
    let shell = Shell::new().await;
    shell
        .run_line("policy set default --approvals 0 --min-stages 5% --ignore-route a,b --ignore-route job --no-automatic")
        .ok();
    let policy = shell.run_line("policy set default --min-bake 2m").ok();
    assert!(policy.contains("Ignores the route a,b\n  Ignores the route job"), "{policy}");

    shell.run_line("set web 1 --ignore-route job --propose").ok();
    let page = shell.run_line("change show 1").ok();
    assert!(page.contains("the route a,b") && page.contains("the route job"), "{page}");

    shell.run_line("policy set default --no-ignore").ok();
    let refused = shell.run_line("set web 2 --ignore-route job");
    assert!(refused.err.contains("ignore_routes must not include job"), "{refused:?}");
}
