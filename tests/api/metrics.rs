//! The metrics of a real cluster, in both formats.

use crate::fixture::{everywhere, project};
use crate::fleet_fixture::Farm;
use crate::protection_paths::put;
use adapter_telemetry::MetricInfo;
use serde_json::{Value, json};
use std::time::Duration;
use testkit::{EVENTUALLY, Metrics, until, within};

/// Longer than the intervals of checkpoints, heartbeats and measurements.
const MOVED_WITHIN: Duration = Duration::from_secs(30);

/// Metrics that are zero on a healthy cluster, or most of the time. All others must become greater than zero.
const QUIET: &[&str] = &[
    "guardian_api_keys_expiring",
    "guardian_audit_dropped_total",
    "guardian_audit_gaps_total",
    "guardian_audit_lag_revisions",
    "guardian_audit_stopped",
    "guardian_backup_failures_total",
    "guardian_backup_foreign_files",
    "guardian_checkpoint_backlog_bytes",
    "guardian_db_connections_in_use",
    "guardian_disk_full",
    "guardian_disk_low",
    "guardian_epochs_pending",
    "guardian_identity_older_timestamp_seconds",
    "guardian_users_locked",
    "guardian_identity_events_total",
    "guardian_job_failing",
    "guardian_job_progress",
    "guardian_job_running",
    "guardian_limit_waiting",
    "guardian_password_hashes",
    "guardian_peer_handshakes_failed_total",
    "guardian_raft_log_regressions_total",
    "guardian_raft_log_unflushed_bytes",
    "guardian_raft_peer_lag_entries",
    "guardian_raft_proposals_in_flight",
    "guardian_raft_snapshots_installed_total",
    "guardian_read_only",
];

/// Metrics that the tests of webhooks in `tests/cluster` move, because they need nodes that may reach loopback.
const OF_REVIEWS: &[&str] = &[
    "guardian_alerts_open",
    "guardian_change_requests_open",
    "guardian_protected_environments",
    "guardian_webhook_attempt_duration_seconds",
    "guardian_webhook_attempts_total",
    "guardian_webhooks",
];

/// The samples that must become greater than zero on at least one node.
fn live_samples() -> Vec<String> {
    let declared = adapter_telemetry::Metrics::new("", "").expect("consistent metrics").declared();
    let live =
        declared.iter().filter(|metric| !QUIET.iter().chain(OF_REVIEWS).any(|name| *name == metric.name));
    let sample = |metric: &MetricInfo| match metric.kind {
        "histogram" => format!("{}_count", metric.name),
        _ => metric.name.clone(),
    };
    let samples: Vec<String> = live.map(sample).collect();
    assert_eq!(samples.len() + QUIET.len() + OF_REVIEWS.len(), declared.len(), "each quiet metric exists");
    samples
}

/// Applies a change that its only reader uses after a restart.
async fn apply_for_next_start() {
    let farm = Farm::spread().await;
    let host = farm.host("web", "a");
    let at_start = json!({ "at_start": ["own"], "needs_restart": ["own"] });
    farm.join(&[&host]).await;
    host.report(at_start.clone()).await;
    let plan = json!({ "stages": [{ "bake_seconds": 0 }], "guard_seconds": 300, "untested": "allow" });
    let request = farm.roll(&[put("prod", "own", 2)], plan).await;

    until("the guard waits", EVENTUALLY, async || {
        host.follows_with(at_start.clone()).await;
        let request = farm.desk.get(&format!("/changes/{}", request["id"])).await.is(200).json();
        (request["guard"]["state"] == "waiting").then_some(())
    })
    .await;
}

#[tokio::test]
async fn metrics_change_with_the_work_of_the_cluster() {
    let project = project().await;
    project.create_schema("s", &json!({ "type": "object" })).await;
    project.create_bound("live", "s", &json!({})).await;
    project.read("live").await;
    let put =
        |content: Value| project.client.put(&project.config("live")).json(&json!({ "content": content }));
    put(json!([])).if_any().send().await.refused(422, "validation_failed");
    put(json!({ "n": 1 })).if_match(9).send().await.refused(412, "version_conflict");
    project.client.delete(&format!("{}?dry_run=true", project.config("live"))).if_any().send().await.is(200);
    project.create_bound("gone", "s", &json!({})).await;
    project.client.delete(&project.config("gone")).if_any().send().await.is(204);
    let secret = json!({ "content": "s", "secrets": [""] });
    project.client.put(&project.config("sealed")).json(&secret).if_absent().send().await.is(201);
    project.client.get(&format!("{}?reveal=true", project.config("sealed"))).send().await.is(200);
    let mut watch = project.client.get(&project.watched("?reveal=false")).watch().await;
    watch.next().await;
    project.client.post("/api/v1/cluster/snapshot").send().await.is(202);
    let stranger = json!({ "email": "nobody@example.org", "password": "seven quiet otters by the river" });
    project.client.anonymous().post("/api/v1/auth/login").json(&stranger).send().await.is(401);
    let farm = Farm::spread().await;
    farm.pair().await;
    farm.roll_own().await;
    let contract =
        farm.desk.set("/environments/prod/configs/own/contracts/proxy", &json!({ "schema": true }));
    contract.send().await.is(200);
    apply_for_next_start().await;
    let samples = live_samples();
    let mut still = Vec::new();
    let mut leaders = 0;
    let moved = within(MOVED_WITHIN, async || {
        let mut pages = Vec::new();
        for client in everywhere().await {
            let page = client.anonymous().get("/metrics").send().await.is(200);
            pages.push(Metrics::parse(page.text()));
        }
        let sum = |name: &str| pages.iter().map(|page| page.sum(name, &[])).sum::<f64>();
        still = samples.iter().filter(|name| sum(name) <= 0.0).collect();
        leaders = pages.iter().filter(|page| page.has("guardian_raft_peer_lag_entries")).count();
        (still.is_empty() && leaders == 1).then_some(())
    });
    assert!(moved.await.is_some(), "still zero: {still:?}; nodes that report peer lag: {leaders}");
}

#[tokio::test]
async fn metrics_are_available_as_openmetrics() {
    for client in everywhere().await {
        let call =
            client.anonymous().get("/metrics").header("accept", "application/openmetrics-text;version=1.0.0");
        let page = call.send().await.is(200);
        assert!(
            page.header("content-type").is_some_and(|kind| kind.contains("openmetrics-text; version=1.0.0"))
        );
        assert!(page.text().ends_with("\n# EOF\n"));
        assert!(page.text().contains("# TYPE guardian_http_requests counter\nguardian_http_requests_total{"));
    }
}
