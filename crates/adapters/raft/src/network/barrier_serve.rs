//! The leader's side of another member's read barrier. Read `node/barrier.rs` first.
//!
//! A read is linearizable if, after it began, a majority still held the leader's vote: its term and node id. A
//! successor needs a higher vote from one member of that majority, and no node returns to a lower vote. So no successor
//! can have acknowledged a write before the read began. A round of heartbeats finds such a majority.
//!
//! With three voters, the request itself is enough:
//!
//! 1. The follower reads its own vote after its reads began, and sends it.
//! 2. The leader finds, later still, that it leads with the same vote.
//! 3. The two are a majority. They need no round, and no clock.
//!
//! Every other request gets the round: one from a learner, with another vote or none, among more than three voters, or
//! while the membership changes. The read index is the same either way.

use std::collections::BTreeSet;

use openraft::errors::RaftError;
use openraft::raft::linearizable_read::LinearizerOption;
use openraft::storage::RaftStateMachine;
use openraft::{Raft, ReadPolicy};
use tonic::Status;

use super::SnapshotFile;
use super::refusals::stopped;
use crate::type_config::{LogId, NodeId, TypeConfig, Vote};

/// The log id that `sender` must apply before it serves its reads. `vote` is the one it had after they began.
pub(super) async fn serve_barrier<SM>(
    raft: &Raft<TypeConfig, SM>,
    sender: NodeId,
    vote: Option<Vote>,
) -> Result<LogId, Status>
where
    SM: RaftStateMachine<TypeConfig, SnapshotData = SnapshotFile>,
{
    #[cfg(feature = "simulation")]
    if let Some(log_id) = crate::planted_faults::unconfirmed_read_index(raft, vote).await {
        return Ok(log_id);
    }

    let option = match vote {
        // openraft cannot be told that leadership is confirmed. With this option, it accepts its last round if that
        // is within the lease, and otherwise starts a new one. The proof is `confirms`, so a wrong clock does no harm.
        Some(vote) if confirms(raft, sender, vote).await => LinearizerOption::new(None, true),
        _ => ReadPolicy::ReadIndex.into(),
    };

    match raft.get_read_linearizer(option).await {
        Ok(linearizer) => Ok(*linearizer.read_log_id().log_id()),
        // The client treats ABORTED as "not the leader".
        Err(RaftError::APIError(cause)) => Err(Status::aborted(cause.to_string())),
        Err(RaftError::Fatal(cause)) => Err(stopped(&cause)),
    }
}

/// Whether this node leads with `vote`, and is a majority together with `sender`. False while the membership changes.
pub(super) async fn confirms<SM>(raft: &Raft<TypeConfig, SM>, sender: NodeId, vote: Vote) -> bool
where
    SM: RaftStateMachine<TypeConfig, SnapshotData = SnapshotFile>,
{
    let confirmed = raft.with_raft_state(move |state| {
        let members = state.membership_state.effective();
        state.server_state.is_leader()
            && *state.vote_ref() == vote
            && members.log_id() == state.membership_state.committed().log_id()
            && is_majority([vote.leader_id.node_id, sender], members.get_joint_config())
    });
    confirmed.await.unwrap_or(false)
}

/// Whether the two nodes are a majority of the voters. False for a joint membership, which has two sets of voters.
fn is_majority(pair: [NodeId; 2], voter_sets: &[BTreeSet<NodeId>]) -> bool {
    let [voters] = voter_sets else { return false };
    2 * voters.iter().filter(|voter| pair.contains(voter)).count() > voters.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_different_voters_are_a_majority_of_at_most_three() {
        let voters = |count: NodeId| (1..=count).collect::<BTreeSet<_>>();
        assert!(is_majority([1, 2], &[voters(2)]));
        assert!(is_majority([1, 2], &[voters(3)]));
        assert!(!is_majority([1, 2], &[voters(4)]));
        assert!(!is_majority([1, 1], &[voters(3)]), "the leader counts once");
        assert!(!is_majority([1, 4], &[voters(3)]), "a learner asks");
        assert!(!is_majority([4, 1], &[voters(3)]), "the leader has lost its vote");
        assert!(!is_majority([1, 2], &[voters(3), voters(4)]), "a joint membership");
    }
}
