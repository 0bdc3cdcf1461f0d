//! The way back after the loss of all credentials.

use std::process::Command;
use testkit::{TestCluster, guardian};

const ADMIN: &str = "/api/v1/api-keys/admin";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_machine_of_a_follower_replaces_the_administrator_key_for_good() {
    let cluster = TestCluster::start().await;
    let follower = (cluster.leader().await + 1) % cluster.size();
    let settings = cluster.node(follower).folder().join("guardian.toml");
    let recover = || {
        let output = Command::new(guardian()).arg("recover-access").arg("--config").arg(&settings).output();
        output.expect("guardian can be run")
    };

    let output = recover();
    assert!(output.status.success(), "{output:?}");
    let lost = cluster.client(follower).without_reuse();
    let recovery = lost.with_key(String::from_utf8_lossy(&output.stdout).trim());
    let rotated = recovery.post(&format!("{ADMIN}/rotate?overlap_seconds=0")).send().await.is(200).json();
    let admin = lost.with_key(rotated["key"].as_str().expect("a secret"));

    cluster.kill(follower);
    let output = recover();
    assert!(!output.status.success() && output.stdout.is_empty(), "{output:?}");

    // The settings still have the digest of the lost key.
    cluster.restart(follower).await;
    admin.get(ADMIN).send().await.is(200);
    lost.get(ADMIN).send().await.is(401);
}
