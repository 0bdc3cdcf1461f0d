//! The certificates of the members are replaced while the cluster runs.

use serde_json::json;
use std::process::Command;
use std::time::Duration;
use testkit::{Project, TestCluster, guardian, until};

/// Maximum time until a node uses new certificate files, or until it has stopped.
const DONE_WITHIN: Duration = Duration::from_secs(40);

/// Runs a command of `guardian pki`, and waits until every node uses the new files. Returns the output.
async fn pki(cluster: &TestCluster, verb: &str) -> String {
    let replaced = |at: usize| cluster.node(at).log_text().matches("certificate replaced").count();
    let before: Vec<usize> = (0..cluster.size()).map(replaced).collect();
    let mut command = Command::new(guardian());
    command.args(["pki", verb, "--cluster"]).arg(cluster.home().join("cluster"));
    let output = command.output().expect("guardian can be run");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    until("every node uses the new files", DONE_WITHIN, async || {
        (0..cluster.size()).all(|at| replaced(at) > before[at]).then_some(())
    })
    .await;
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_authority_and_certificates_are_replaced_without_an_outage() {
    let cluster = TestCluster::start().await;
    let project = Project::create(cluster.client(0)).await;
    for step in 1..=4 {
        if step <= 3 {
            let printed = pki(&cluster, "rotate").await;
            assert!(printed.contains(&format!("Step {step} of 3")), "{printed}");
        } else {
            pki(&cluster, "renew").await;
        }
        // After a restart, all connections of the node are new.
        let at = step % cluster.size();
        cluster.term(at);
        assert!(cluster.exited(at, DONE_WITHIN).await.success());
        cluster.restart(at).await;
        project.through(cluster.client(at)).create_config(&format!("step-{step}"), &json!(step)).await;
        until("all members reach each other", DONE_WITHIN, async || {
            let view = cluster.client(at).get("/api/v1/cluster").send().await.is(200).json();
            let members = view["members"].as_array().expect("members").clone();
            members.iter().all(|member| member["reachable"] == true).then_some(())
        })
        .await;
    }
}
