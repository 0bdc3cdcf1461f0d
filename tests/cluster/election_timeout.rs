//! `raft.election_timeout_ms` lets a leader pause for longer, and requests wait for the later election. The test
//! asserts only minimum times, which a slow machine cannot break.

use serde_json::json;
use std::time::{Duration, Instant};
use testkit::{EVENTUALLY, Options, Project, TestCluster, until};

/// With the default timeout, a silent leader is replaced after 0.8 s. With this test's, it is after 4.7 s.
const REPLACED_AFTER_MIN: Duration = Duration::from_millis(2500);
/// With the default timeout, a read gives up after 3 s. With this test's, it does after 7.5 s.
const REFUSED_AFTER_MIN: Duration = Duration::from_secs(7);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_longer_timeout_delays_the_election_and_a_read_waits_for_it() {
    let settings = vec![("raft.election_timeout_ms".to_owned(), "2000".to_owned())];
    let cluster = TestCluster::with(Options { settings, ..Options::default() }).await;
    let leader = cluster.leader().await;
    let project = Project::create(cluster.client((leader + 1) % cluster.size())).await;

    let began = Instant::now();
    project.create_config("a", &json!(1)).await;
    cluster.pause(leader);
    let read = project.client.get(&project.config("a")).send().await;

    let waited = began.elapsed();
    if read.status == 200 {
        assert!(waited > REPLACED_AFTER_MIN, "the leader was replaced after {waited:?}");
    } else {
        read.refused(503, "no_leader");
        assert!(waited > REFUSED_AFTER_MIN, "the read gave up after {waited:?}");
    }
    until("another leader", EVENTUALLY, async || (cluster.leader().await != leader).then_some(())).await;
}
