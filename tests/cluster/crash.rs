//! The followers elect another leader as soon as the leader's process has exited. A leader that is only slow does not
//! trigger this early election.

use serde_json::json;
use std::time::Duration;
use testkit::{Project, TestCluster, until};

/// The message that a follower logs before it starts an early election.
const STARTED: &str = "the leader's process has exited";
const DEADLINE: Duration = Duration::from_secs(30);

fn elections(cluster: &TestCluster) -> usize {
    (0..cluster.size()).map(|at| cluster.node(at).log_text().matches(STARTED).count()).sum()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_leader_is_replaced_at_once() {
    let cluster = TestCluster::for_failover().await;
    let project = Project::create(cluster.client(0)).await;
    project.create_config("a", &json!(0)).await;
    let leader = cluster.leader().await;

    // A leader that only stops responding is detected by the election timeout.
    cluster.pause(leader);
    let next = until("another leader", DEADLINE, async || {
        let at = cluster.leader().await;
        (at != leader).then_some(at)
    })
    .await;
    cluster.resume(leader);
    cluster.ready(leader).await;
    assert_eq!(elections(&cluster), 0, "a paused leader triggered an early election");

    cluster.kill(next);
    until("an election", DEADLINE, async || (elections(&cluster) > 0).then_some(())).await;
    let survivor = (0..cluster.size()).find(|at| *at != next).expect("two nodes are left");
    let config = project.config("a");
    until("a write", DEADLINE, async || {
        let call = cluster.client(survivor).put(&config).if_match(1).json(&json!({ "content": 1 }));
        let answer = call.send().await;
        // 412: an earlier attempt with an unknown outcome has already created version 2.
        matches!(answer.status, 200 | 412).then_some(())
    })
    .await;
    cluster.restart(next).await;
    let config = project.through(cluster.client(survivor)).read("a").await;
    assert_eq!(config["content"], json!(1));
}
