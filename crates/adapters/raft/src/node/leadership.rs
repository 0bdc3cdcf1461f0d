//! Transfer of the leadership.

use super::NodeState;
use crate::type_config::NodeId;
use openraft::async_runtime::WatchReceiver as _;
use tokio::time::timeout;

/// The most up-to-date of `voters` other than this node, as far as the leader knows.
pub(super) fn successor(shared: &NodeState, voters: &[NodeId]) -> Option<NodeId> {
    let metrics = shared.raft.metrics();
    let now = metrics.borrow_watched();
    let matched = now.replication.iter().flatten();
    matched
        .filter(|(id, _)| voters.contains(id) && **id != shared.node_id)
        .max_by_key(|(_, matched)| matched.map(|log_id| log_id.index))
        .map(|(id, _)| *id)
}

/// Transfers leadership to `target` and waits for a new leader; `None` if there is none in time.
pub(super) async fn transfer_to(shared: &NodeState, target: NodeId) -> Option<NodeId> {
    if shared.raft.trigger().transfer_leader(target).await.is_err() {
        return None;
    }

    let mut metrics = shared.raft.server_metrics();
    let moved = async {
        loop {
            let leader = metrics.borrow_watched().current_leader;
            if leader.is_some_and(|leader| leader != shared.node_id) {
                return leader;
            }
            if metrics.changed().await.is_err() {
                return None;
            }
        }
    };
    let leader = timeout(shared.election_timeout.hand_over_timeout(), moved).await.ok().flatten();

    if let Some(leader) = leader {
        tracing::info!(leader = shared.display_name(leader), "leadership transferred");
    } else {
        tracing::warn!(to = shared.display_name(target), "leadership transfer timed out");
    }
    leader
}
