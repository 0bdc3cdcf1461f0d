//! A restore is practised with the identity database of the live cluster.

use crate::identity_restore::cluster_with;
use postgres_fixture::Server;
use serde_json::json;
use std::process::Command;
use testkit::{EVENTUALLY, Metrics, Options, Project, TestClient, TestCluster, guardian, until};

async fn wait_for_record(node: &TestClient, action: &str) {
    until("the audit to have the change", EVENTUALLY, async || {
        let page = node.get(&format!("/api/v1/audit?action={action}")).send().await.is(200).json();
        page["items"].get(0).map(|_| ())
    })
    .await;
}

async fn is_reported_as_stopped(node: &TestClient) -> bool {
    Metrics::parse(node.get("/metrics").send().await.is(200).text()).sum("guardian_audit_stopped", &[]) > 0.5
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_is_refused_beside_the_live_cluster_and_a_stopped_audit_is_resumed() {
    let url = Server::shared().empty();
    let live = cluster_with(1, url.clone()).await;
    let admin = live.client(0);
    let project = Project::create(live.client(0)).await;
    let key = json!({ "name": "leaked", "permissions": ["config:document:read"] });
    let key = admin.post(&project.path("/api-keys")).json(&key).send().await.is(201).json();
    let backup = live.home().join("live.backup").display().to_string();
    std::fs::write(&backup, &admin.get("/api/v1/cluster/backup").send().await.is(200).body).expect("written");
    wait_for_record(&admin, "project.create").await;

    // Beside the live cluster, the restore is refused before it writes anything.
    let database = format!("identity.database_file={}", live.home().join("database").display());
    let restore = ["--from", &backup, "--set", &database].map(str::to_owned).to_vec();
    let folder = live.home().join("practice");
    let mut init = Command::new(guardian());
    init.args(["init", "--member", "a=127.0.0.1:9084=http://127.0.0.1:8084", "--out"]).arg(&folder);
    assert!(init.output().expect("the program runs").status.success());
    let mut refused = Command::new(guardian());
    refused.arg("restore").args(&restore).arg("--config").arg(folder.join("a/guardian.toml"));
    let refused = refused.output().expect("the program runs");
    let message = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && message.contains("uses this identity database"), "{message}");
    assert!(!folder.join("a/data/identity.json").exists());

    // While the live cluster is down, nothing tells a practice from a real restore.
    live.kill(0);
    let copy =
        TestCluster::with(Options { nodes: 1, restore, database: Some(url), ..Options::default() }).await;
    wait_for_record(&copy.client(0), "cluster.restore").await;
    copy.kill(0);
    live.restart(0).await;

    let id = key["id"].as_str().expect("an id");
    admin.delete(&project.path(&format!("/api-keys/{id}"))).send().await.is(204);
    until("the metric of the stop", EVENTUALLY, async || is_reported_as_stopped(&admin).await.then_some(()))
        .await;
    admin.get("/api/v1/audit/verification").send().await.refused(409, "audit_stopped");
    let passes_offline = || {
        let mut verify = Command::new(guardian());
        verify
            .args(["audit", "verify", "--set", &database, "--config"])
            .arg(live.node(0).folder().join("guardian.toml"));
        verify.output().expect("the program runs").status.success()
    };
    until("the offline verification to fail", EVENTUALLY, async || (!passes_offline()).then_some(())).await;

    let resumed = until("the copy to count as stopped", EVENTUALLY, async || {
        Some(admin.post("/api/v1/audit/resume").send().await).filter(|answer| answer.status != 409)
    })
    .await;
    assert_eq!(resumed.is(200).json()["was_stopped"], true);
    wait_for_record(&admin, "api_key.revoke").await;
    assert!(!is_reported_as_stopped(&admin).await);
    until("the offline verification to pass", EVENTUALLY, async || passes_offline().then_some(())).await;
    assert_eq!(admin.get("/api/v1/audit/verification").send().await.is(200).json()["intact"], true);
}
