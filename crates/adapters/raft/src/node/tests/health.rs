//! Tests of the values that the probes report.

use super::*;
use crate::type_config::LogId;
use openraft::raft::AppendEntriesRequest;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_lag_includes_entries_that_a_follower_has_not_received() {
    let mut trio = Trio::new();
    for n in 0..3 {
        trio.start(n).await;
    }
    trio.ready().await;
    let leader = trio.leader().await;
    trio.set_candidate(Some(leader));
    let follower = trio.node((leader + 1) % 3);
    let raft = &follower.shared.raft;

    // The metrics can be published after the node is ready.
    let deadline = Instant::now() + DEADLINE;
    while raft.metrics().borrow_watched().last_applied.is_none() {
        assert!(Instant::now() < deadline, "the node has applied no entry");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }

    // Fake a heartbeat from a leader that is far ahead. Send it in a loop, because an election invalidates the vote in
    // the heartbeat.
    while follower.health().lag <= READY_LAG_ENTRIES_MAX {
        assert!(Instant::now() < deadline, "the lag is {}", follower.health().lag);
        let metrics = raft.metrics().borrow_watched().clone();
        let last = metrics.last_applied.expect("the node has applied entries");
        let leader_commit = Some(LogId { index: last.index + 10 * READY_LAG_ENTRIES_MAX, ..last });
        let heartbeat = AppendEntriesRequest {
            vote: metrics.vote,
            prev_log_id: Some(last),
            entries: Vec::new(),
            leader_commit,
        };
        raft.append_entries(heartbeat).await.expect("the node runs").expect("the heartbeat is accepted");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let stats = follower.stats();
    assert!(stats.committed_index > stats.applied_index + READY_LAG_ENTRIES_MAX, "{stats:?}");
    for n in 0..3 {
        trio.stop(n).await;
    }
}
