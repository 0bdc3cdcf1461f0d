//! Tests of a forwarded write whose leader is replaced before it responds.

use super::super::leadership::transfer_to;
use super::super::timing::{FORMER_LEADER_WAIT, HAND_OVER_TIMEOUT};
use super::*;
use crate::observe::{AppendSize, Observer};
use parking_lot::Mutex;
use std::sync::mpsc;
use tokio::time::sleep;

/// Stalls the next application of log entries on a node, and so its response, until the sender is dropped.
#[derive(Debug, Default)]
struct Stall(Mutex<Option<mpsc::Receiver<()>>>);

impl Stall {
    fn arm(&self) -> mpsc::SyncSender<()> {
        let (release, released) = mpsc::sync_channel(0);
        *self.0.lock() = Some(released);
        release
    }

    fn has_begun(&self) -> bool {
        self.0.lock().is_none()
    }
}

impl Observer for Stall {
    fn applied(&self, _: usize, _: f64) {
        let armed = self.0.lock().take();
        if let Some(released) = armed {
            let _dropped = tokio::task::block_in_place(|| released.recv());
        }
    }
    fn log_flushed(&self, _: AppendSize, _: f64) {}
    fn snapshot_built(&self, _: f64) {}
    fn snapshot_installed(&self) {}
    fn leader_changed(&self) {}
    fn stands_by_vote(&self, _: u64, _: u64) {}
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_write_gets_its_outcome_from_a_leader_that_handed_over() {
    let mut trio = Trio::new();
    let stalls: [Arc<Stall>; 3] = Default::default();
    for (n, stall) in stalls.iter().enumerate() {
        let config = NodeConfig { observer: stall.clone(), ..trio.config(n, &trio.folder(n)) };
        trio.nodes[n] = Some(RaftNode::start(config).await.expect("starts"));
    }
    trio.ready().await;
    let leader = trio.leader().await;
    trio.set_candidate(Some(leader));
    let former = &trio.node(leader).shared;
    let follower = trio.node((leader + 1) % 3);
    let successor = trio.members[(leader + 2) % 3].id;
    assert!(matches!(create(follower, "first").await, Outcome::Accepted { .. }));
    until("live leader", || follower.shared.live_leaders.contains(former.node_id)).await;

    let release = stalls[leader].arm();
    let hand_over = async {
        until("stalled leader", || stalls[leader].has_begun()).await;
        sleep(FORMER_LEADER_WAIT).await;
        trio.set_candidate(Some((leader + 2) % 3));
        let began = Instant::now();
        transfer_to(former, successor).await;
        let metrics = follower.shared.raft.server_metrics();
        until("new leader", || metrics.borrow_watched().current_leader == Some(successor)).await;
        sleep(FORMER_LEADER_WAIT).await;
        drop(release);
        began
    };
    let (outcome, began) = tokio::join!(create(follower, "slow"), hand_over);
    assert!(matches!(outcome, Outcome::Accepted { .. }), "{outcome:?}");
    let live = &trio.node((leader + 2) % 3).shared.live_leaders;
    until("end of the transfer", || !live.contains(former.node_id)).await;
    assert!(began.elapsed() >= HAND_OVER_TIMEOUT, "the successor knew only of the lease");
    for n in 0..3 {
        trio.stop(n).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_new_leader_wakes_the_requests_that_wait_for_one() {
    let mut trio = Trio::new();
    for n in 0..3 {
        trio.start(n).await;
    }
    trio.ready().await;
    let leader = trio.leader().await;
    trio.set_candidate(Some(leader));
    let former = &trio.node(leader).shared;
    let follower = trio.node((leader + 1) % 3);
    let mut known = follower.shared.known_leader.clone();
    until("known leader", || *known.borrow_and_update() == Some(former.node_id)).await;

    for name in ["first", "second"] {
        assert!(matches!(create(follower, name).await, Outcome::Accepted { .. }));
    }
    assert!(!known.has_changed().expect("the node runs"));

    trio.set_candidate(Some((leader + 1) % 3));
    transfer_to(former, follower.shared.node_id).await;
    until("new leader", || *known.borrow() == Some(follower.shared.node_id)).await;
    for n in 0..3 {
        trio.stop(n).await;
    }
}
