//! The health of the agent's application, before, during and after a change.

use super::candidates::started;
use super::fleet::{Operator, one_stage};
use super::machine::Machine;
use crate::changes::team::Background;
use crate::supervision::supervisor::{IDLE, Supervisor, signal, wrote};
use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use serde_json::json;
use testkit::{EVENTUALLY, guardian, until};
use tokio::net::TcpListener;

const FILE: &str = "[[file]]\nkey = 'web'\npath = 'web.json'\n";

fn checked_by(script: &str) -> String {
    format!("[instance]\nhealth = ['sh', '-c', '{script}']\n{FILE}")
}

#[tokio::test]
async fn a_plain_change_that_fails_the_health_url_fails_the_wait() {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}/health", listener.local_addr().expect("an address"));
    let mut machine = Machine::new(&format!("[instance]\nservice = 'shop'\nhealth = '{url}'\n{FILE}")).await;
    let file = machine.shell.path("web.json");
    let answer =
        async move |headers: HeaderMap| match std::fs::read_to_string(&file).unwrap_or_default().trim() {
            "0" => StatusCode::SERVICE_UNAVAILABLE,
            _ if headers["user-agent"].as_bytes().starts_with(b"guardian-health/") => StatusCode::OK,
            _ => StatusCode::FORBIDDEN,
        };
    tokio::spawn(axum::serve(listener, Router::new().fallback(answer)).into_future());
    let operator = Operator::of(&machine.shell).await;
    let revision = operator.set("web", json!(1)).await;
    machine.start();
    assert_eq!(operator.sees_current(revision).await["labels"], json!({"service": "shop"}));
    operator.sees_healthy(1).await;
    let refused = Background::start(&machine.shell, "set web 0 --wait").end().await.fails(14);
    assert!(refused.contains("the health check failed: the URL answered with 503"), "{refused}");
    operator.sees_health("failing").await;
    let fixed = Background::start(&machine.shell, "set web 2 --wait").end().await.ok();
    assert!(fixed.contains("Applied by 1 instance"), "{fixed}");
    operator.sees_health("ok").await;
}

#[tokio::test]
async fn an_application_that_failed_before_does_not_stop_a_good_change() {
    let settings = checked_by("cat web.json >> checked; test ! -e sick");
    let (machine, operator) = started(&settings).await;
    machine.shell.write("sick", "");
    assert_eq!(operator.sees_health("failing").await["state"], "current");
    operator.sees_healthy(0).await;
    // Alone, it is the canary. It keeps the candidate, and its recovery passes.
    let id = operator.roll_out_by(json!({"web": 2}), one_stage(100, 0)).await;
    wrote(&machine.shell, "checked", "2\n2\n").await;
    assert_eq!(operator.request(id).await["state"], "rolling");
    std::fs::remove_file(machine.shell.path("sick")).expect("the file exists");
    operator.sees_end(id, "applied").await;

    machine.shell.write("sick", "");
    operator.sees_health("failing").await;
    let line = format!("exec {} run --instance=well -k web -- sh -c '{IDLE}'", guardian().display());
    let _well = Supervisor::start(&machine.shell, &line);
    operator.sees_healthy(1).await;
    operator.sees_end(operator.roll_out_by(json!({"web": 3}), one_stage(100, 1)).await, "applied").await;
}

#[tokio::test]
async fn a_check_that_passes_once_and_then_hangs_proves_no_bake() {
    let settings = checked_by("! grep -q 2 web.json || mkdir once || sleep 20");
    let (machine, operator) =
        started(&settings.replace("[[file]]", "health_timeout_ms = 4000\n[[file]]")).await;
    let id = operator.roll_out_by(json!({"web": 2}), one_stage(100, 2)).await;
    let request = operator.sees_end(id, "aborted").await;
    assert!(request.contains("did not end within 4000 ms"), "{request}");
    machine.has("web.json", "1\n").await;
}

#[tokio::test]
async fn a_late_failure_spares_an_older_rollout() {
    let health = checked_by("! (test -e late && grep 2 web.json)");
    let (machine, operator) = started(&format!("{health}{}", FILE.replace("web", "db"))).await;
    operator.sees_current(operator.set("db", json!(1)).await).await;
    let manual = json!({"stages": [{"bake_seconds": 0, "manual": true}]});
    let harmless = operator.roll_out_by(json!({"db": 2}), manual.clone()).await;
    operator.sees_candidate(harmless, "applied").await;
    let harmful = operator.roll_out_by(json!({"web": 2}), manual).await;
    operator.sees_candidate(harmful, "applied").await;
    machine.shell.write("late", "");
    operator.sees_end(harmful, "aborted").await;
    machine.has("web.json", "1\n").await;
    assert_eq!(machine.text("db.json"), "2\n");
    operator.finish(harmless).await;
    operator.sees_end(harmless, "applied").await;
}

#[tokio::test]
async fn a_new_api_key_leaves_no_second_instance() {
    let (machine, operator) = started(&format!("[instance]\n{FILE}")).await;
    let old = operator.instances().await[0]["credential"].clone();
    let key = machine.shell.run_line("api-key create hosts --for-instance -o raw").ok();
    machine.shell.write("admin.key", key);
    signal(machine.id(), "HUP");
    until("only the new key reports", EVENTUALLY, async || {
        matches!(&operator.instances().await[..], [one] if one["credential"] != old).then_some(())
    })
    .await;
    operator.sees_end(operator.roll_out_by(json!({"web": 2}), one_stage(100, 0)).await, "applied").await;
}

#[tokio::test]
async fn invalid_settings_are_refused_with_the_reason() {
    let machine = Machine::new(FILE).await;
    for (setting, reason) in [
        ("health = 'test -e ready'", "write a command as a list"),
        ("health = 1", "expected a URL, or a command"),
        ("service = 'a'\nlabels = { service = 'b' }", "also among the `labels`"),
    ] {
        machine.shell.write("bad.toml", format!("{}[instance]\n{setting}", machine.text("agent.toml")));
        let refused = machine.shell.run_line("agent --once --config bad.toml").fails(2);
        assert!(refused.contains(reason), "{refused}");
    }
}
