//! The agent of a `ConfigMap` as an instance. `scripts/kubernetes configmaps` tests it with real controllers.

use super::config_maps::{ApiServer, Fault, TARGET};
use super::fleet::{Operator, one_stage};
use super::link::Network;
use super::machine::{Machine, SOON};
use crate::supervision::supervisor::signal;
use serde_json::json;
use testkit::until;

/// An instance whose only target is the `ConfigMap`, with the document 1. `more` follows `[instance]`.
async fn prepared(more: &str) -> (ApiServer, Machine) {
    let (server, machine) = ApiServer::start(Fault::Silent, 600_000).await;
    server.objects().fault = None;
    let settings = machine.text("agent.toml");
    let (settings, _) = settings.split_once("[[file]]").expect("a file");
    let check = "check = ['sh', '-c', 'test ! -e refuse', '{path}']";
    machine.shell.write("agent.toml", format!("{settings}{check}\n[instance]\nid = 'web'\n{more}"));
    (server, machine)
}

async fn started(more: &str) -> (ApiServer, Machine, Operator) {
    let (server, mut machine) = prepared(more).await;
    machine.start();
    let operator = Operator::of(&machine.shell).await;
    operator.sees_health("ok").await;
    (server, machine, operator)
}

async fn sees_reason(operator: &Operator, reason: &str) {
    operator.sees(reason, |instance| instance["health"]["reason"].to_string().contains(reason)).await;
}

async fn restarted(server: &ApiServer, times: u32) {
    until("the restart", SOON, async || (server.objects().restarts == times).then_some(())).await;
}

#[tokio::test]
async fn a_candidate_is_applied_when_its_workload_has_rolled_out() {
    let (server, machine, operator) = started("").await;
    server.objects().observed = Some(1);
    let id = operator.roll_out(json!({"web/a": 2})).await;
    sees_reason(&operator, "deployment/web: its controller has not seen the last change").await;
    assert_eq!(operator.instances().await[0]["changes"].get(0), None, "no verdict yet");
    server.objects().observed = None;
    operator.sees_candidate(id, "applied").await;

    // The end of the rollout needs neither a check nor a restart.
    machine.shell.write("refuse", "");
    operator.finish(id).await;
    operator.sees_end(id, "applied").await;
    assert_eq!(operator.request(id).await["rollout"]["untested"].get(0), None);
    until("the candidate is stable", SOON, async || {
        machine.is_in(TARGET, "applied", "").await["change_requests"].is_null().then_some(())
    })
    .await;
    server.has("2\n").await;
    assert_eq!(server.objects().restarts, 2);
}

#[tokio::test]
async fn crashing_pods_reject_a_candidate_before_and_after_they_were_ready() {
    let (server, machine, operator) = started("").await;
    server.objects().crashes_with = json!({"a.json": "2\n"});
    let id = operator.roll_out(json!({"web/a": 2})).await;
    let reason = operator.sees_candidate(id, "rejected").await;
    assert!(
        reason.contains("deployment/web: 0 of 1 pods are available; the pod web-1 has crashed"),
        "{reason}"
    );
    server.has("1\n").await;
    restarted(&server, 3).await;
    operator.step(id, "abort").await;

    operator.sees_health("ok").await;
    let id = operator.roll_out(json!({"web/a": 3})).await;
    operator.sees_candidate(id, "applied").await;
    machine.shell.write("refuse", "");
    server.objects().crashes_with = json!({"a.json": "3\n"});
    operator.sees_candidate(id, "rejected").await;
    server.has("1\n").await;
    restarted(&server, 5).await;
}

#[tokio::test]
async fn the_stable_content_returns_after_an_abort_a_stop_and_a_crash() {
    let (server, mut machine, operator) = started("").await;
    let id = operator.roll_out(json!({"web/a": 2})).await;
    operator.sees_candidate(id, "applied").await;
    operator.step(id, "abort").await;
    server.has("1\n").await;
    restarted(&server, 3).await;

    operator.roll_out(json!({"web/a": 3})).await;
    server.has("3\n").await;
    signal(machine.id(), "TERM");
    server.has("1\n").await;
    operator.sees_nobody().await;
    machine.kill();

    machine.start();
    server.has("3\n").await;
    machine.kill();
    machine.link.set(Network::Closed);
    machine.start_with(&["env", "GUARDIAN_TIMEOUT=1"]);
    server.has("1\n").await;
}

#[tokio::test]
async fn a_candidate_that_cannot_be_written_or_kept_is_rejected() {
    let (server, machine, operator) = started("health_start_ms = 1000").await;
    server.objects().fault = Some(Fault::Overloaded);
    let id = operator.roll_out(json!({"web/a": 2})).await;
    let reason = operator.sees_candidate(id, "rejected").await;
    assert!(reason.contains("not rolled out within 1 s: Kubernetes: ") && reason.contains("429"), "{reason}");
    operator.step(id, "abort").await;
    machine.is_in(TARGET, "rejected", "429").await;
    server.objects().fault = None;
    server.has("1\n").await;

    let (server, _machine, operator) = started("").await;
    let stable = server.objects().config_map.clone();
    let id = operator.roll_out(json!({"web/a": 2})).await;
    operator.sees_candidate(id, "applied").await;
    server.objects().config_map = stable;
    assert!(operator.sees_candidate(id, "rejected").await.contains("another agent has replaced"));
    server.has("1\n").await;
}

#[tokio::test]
async fn a_change_that_no_pod_runs_is_untested() {
    let (server, _machine, operator) = started("").await;
    server.objects().replicas = 0;
    let id = operator.roll_out_by(json!({"web/a": 2}), one_stage(100, 0)).await;
    operator.sees_end(id, "applied").await;
    assert_eq!(operator.request(id).await["rollout"]["untested"][0]["key"], "web/a");
}

#[tokio::test]
async fn the_first_config_gives_an_adopted_entry_back_and_a_secret_never_arrives() {
    let (server, mut machine) = prepared("").await;
    server.objects().config_map = json!({"metadata": {"resourceVersion": "1"}, "data": {"a.json": "theirs"}});
    machine.shell.run(&["delete", "web/a"]).ok();
    machine.start();
    let operator = Operator::of(&machine.shell).await;
    operator.sees_health("ok").await;

    let id = operator.roll_out(json!({"web/a": 2})).await;
    operator.sees_candidate(id, "applied").await;
    operator.step(id, "abort").await;
    server.has("theirs").await;
    restarted(&server, 2).await;

    machine.shell.write("db.json", r#"{"password": "hunter2"}"#);
    machine.shell.run_line("set web/db @db.json --secret /password --stages 100% --bake 1h").ok();
    assert!(operator.sees_end(id + 1, "aborted").await.contains("sealed_config"));
    assert_eq!(server.objects().restarts, 2);
}
