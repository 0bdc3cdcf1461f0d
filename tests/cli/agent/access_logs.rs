//! A rollout judges a real nginx by its access log.

use super::fleet::{Operator, one_stage};
use super::machine::Machine;
use crate::nginx::Nginx;
use serde_json::{Value, json};
use std::fs;
use testkit::{EVENTUALLY, until};

/// Waits until the agent has counted exactly this many requests. Returns the status of its log.
async fn counted(machine: &Machine, requests: u64) -> Value {
    until(&format!("{requests} requests are counted"), EVENTUALLY, async || {
        let (.., status) = machine.get("/status").await?;
        let work = serde_json::from_str::<Value>(&status).expect("JSON")["work"].take();
        (work["requests"] == requests && work["format"].is_string()).then_some(work)
    })
    .await
}

#[tokio::test]
async fn the_requests_in_the_log_of_nginx_are_reported_without_the_health_checks() {
    let folder = tempfile::tempdir().expect("a folder");
    let log = folder.path().join("access.log");
    fs::write(&log, "::1 - - [1/Jan/2027:00:00:00 +0000] \"GET /old HTTP/1.1\" 500 0\n").expect("a log");
    let locations = "location / { return 200; } location /api { return 502; }";
    let server = format!("server {{ listen ADDRESS; access_log {}; {locations} }}", log.display());
    let Some(nginx) = Nginx::start(&server).await else { return };
    let settings = format!(
        "[instance]\nhealth = '{}/healthz'\naccess_log = '{}'\n[[file]]\nkey = 'web'\npath = 'web.json'\n",
        nginx.url(),
        log.display()
    );
    let mut machine = Machine::new(&settings).await;
    let operator = Operator::of(&machine.shell).await;
    let revision = operator.set("web", json!(1)).await;
    machine.start();
    operator.sees_current(revision).await;
    counted(&machine, 0).await;

    // During a rollout, the instance reports often.
    let id = operator.roll_out_by(json!({"web": 2}), one_stage(100, 600)).await;
    operator.sees_candidate(id, "applied").await;
    fs::rename(&log, folder.path().join("access.log.1")).expect("a rotation");
    fs::write(&log, "a line with a secret\n").expect("a new log");
    let client = reqwest::Client::builder().no_proxy().timeout(EVENTUALLY).build().expect("a client");
    for path in ["/", "/shop", "/api"] {
        client.get(nginx.url() + path).send().await.expect("a response");
    }

    assert_eq!(counted(&machine, 3).await["unreadable_lines"], 1);
    let has_counts = |instance: &Value| instance["signals"]["http"] == json!({"total": 3, "bad": 1});
    let measures = &operator.sees("has the requests", has_counts).await["measures"];
    assert_eq!([&measures["work"]["finished"], &measures["work"]["failed"]], [3, 1], "{measures}");
    assert!(measures["cpu_ms"].is_null(), "the agent's CPU time is not that of nginx: {measures}");
    assert!(!machine.text("log").contains("secret"));

    fs::rename(folder.path().join("access.log.1"), &log).expect("the log returns");
    let checked = machine.shell.run_line("check-config --config agent.toml").ok();
    assert!(checked.contains("access.log: found the combined format without durations"), "{checked}");
}
