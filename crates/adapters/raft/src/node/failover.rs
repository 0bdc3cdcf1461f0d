//! Elects a leader as soon as the previous leader's process has exited, before the election timeout.
//!
//! The kernel closes the connections of a process that was killed, ran out of memory or panicked. A follower notices
//! that the leader's append stream has ended. If the leader's address also refuses connections or no longer exists, the
//! follower ends the leader's lease and starts an election.
//!
//! - The election is an ordinary Raft election: it needs a pre-vote, a higher term, an up-to-date log, a majority, and
//!   votes stored on disk.
//! - It is harmless if one node wrongly suspects a crash: the other nodes refuse the pre-vote while their own leader
//!   lease is valid.
//! - Reads do not depend on the lease. A read asks the leader, which confirms its leadership with a majority.
//!
//! A machine that loses power or its network closes no connections. The election timeout handles that case.

use super::NodeState;
use crate::type_config::{NodeId, Vote};
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::TransferLeaderRequest;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::sync::CancellationToken;

/// Maximum number of queued crash hints: ids of nodes whose append stream has ended. Further hints can be dropped,
/// because they would name the same few nodes.
pub(super) const CRASH_HINTS_MAX: usize = 8;
/// Number of connection attempts to the leader's address. The kernel may close the listening port later than the
/// connections.
const PROBES: u32 = 4;
/// Pause between two attempts.
const PROBE_PAUSE: Duration = Duration::from_millis(15);
/// Time limit for one attempt.
const PROBE_TIMEOUT: Duration = Duration::from_millis(100);
/// The surviving nodes start their elections this far apart, in the order of their ids, to avoid a split vote.
const STAGGER: Duration = Duration::from_millis(40);
/// Maximum number of elections that a node starts. After that, the normal election timeout applies.
const ROUNDS: u32 = 4;
/// Time to wait for the result of one election.
const ROUND: Duration = Duration::from_millis(120);

/// Starts elections when the leader's process has exited.
pub(super) async fn replace_crashed_leader(
    shared: Arc<NodeState>,
    stop: CancellationToken,
    mut hints: mpsc::Receiver<u64>,
) {
    let replacing = async {
        while let Some(node) = hints.recv().await {
            let Some(vote) = followed_vote(&shared, node) else { continue };
            if has_ended(&shared, node).await {
                tracing::warn!(
                    leader = shared.display_name(node),
                    "the leader's process has exited; starting an election"
                );
                elect(&shared, node, vote).await;
            }
        }
    };
    stop.run_until_cancelled(replacing).await;
}

/// This node's vote for `leader`, if this node follows that leader and may elect a successor.
fn followed_vote(shared: &NodeState, leader: NodeId) -> Option<Vote> {
    let may_elect = !shared.leaving.load(Ordering::Acquire) && !shared.removed.load(Ordering::Acquire);
    let metrics = shared.raft.server_metrics();
    let now = metrics.borrow_watched();
    (may_elect && leader != shared.node_id && now.current_leader == Some(leader)).then_some(now.vote)
}

/// Whether no process listens at the leader's address.
async fn has_ended(shared: &NodeState, leader: NodeId) -> bool {
    #[cfg(feature = "simulation")]
    if crate::planted_faults::is(crate::planted_faults::Fault::HintWithoutLogCheck) {
        return true;
    }

    for _ in 0..PROBES {
        if shared.peers.refuses_connections(leader, PROBE_TIMEOUT).await {
            return true;
        }
        sleep(PROBE_PAUSE).await;
        if followed_vote(shared, leader).is_none() {
            return false;
        }
    }
    false
}

/// Ends the lease of the leader, and starts elections until there is another leader.
async fn elect(shared: &NodeState, leader: NodeId, vote: Vote) {
    // End the lease with a leadership transfer request. The request names the crashed leader as the successor, so
    // openraft does not start an election on this node yet.
    let end_lease = TransferLeaderRequest::new(vote, leader, None);
    if shared.raft.handle_transfer_leader(end_lease).await.is_err() {
        return;
    }

    sleep(STAGGER * rank(shared, leader)).await;
    for _ in 0..ROUNDS {
        if has_other_leader(shared, leader) || shared.raft.trigger().elect(true).await.is_err() {
            return;
        }
        wait_for_other_leader(shared, leader, Instant::now() + ROUND).await;
    }
}

/// The zero-based position of this node among the surviving voters, sorted by id.
fn rank(shared: &NodeState, leader: NodeId) -> u32 {
    let metrics = shared.raft.server_metrics();
    let now = metrics.borrow_watched();
    let voters = now.membership_config.membership().voter_ids();
    let before = voters.filter(|id| *id != leader && *id < shared.node_id).count();
    u32::try_from(before).unwrap_or(u32::MAX)
}

fn has_other_leader(shared: &NodeState, leader: NodeId) -> bool {
    let metrics = shared.raft.server_metrics();
    let now = metrics.borrow_watched();
    now.current_leader.is_some_and(|current| current != leader)
}

async fn wait_for_other_leader(shared: &NodeState, leader: NodeId, deadline: Instant) {
    let mut metrics = shared.raft.server_metrics();
    while !has_other_leader(shared, leader) {
        if !matches!(timeout_at(deadline, metrics.changed()).await, Ok(Ok(()))) {
            return;
        }
    }
}
