//! Detects that this node has committed changes which the leader lacks (ADR 0023). Raft rules this out while every disk
//! keeps what it has flushed, so openraft does not check it: it would acknowledge the leader's entries in place of the
//! committed ones, or install a snapshot over the only copy of the changes.

use super::NodeState;
use crate::log_store::OnFatal;
use crate::type_config::{LogId, Vote};
use openraft::async_runtime::WatchReceiver as _;
use std::io;
use std::path::PathBuf;

/// The history of this node and that of the leader have diverged.
#[derive(Clone, Debug, thiserror::Error)]
#[error(
    "this member has committed changes that the cluster has lost: its history up to revision {revision} differs from \
     that of the leader {leader}. The disk has not failed. Keep the data folder {folder}: it may hold the only copy \
     of these changes. See docs/operations.md#a-member-has-changes-that-the-cluster-lost"
)]
struct LostChanges {
    revision: u64,
    leader: String,
    folder: PathBuf,
}

impl NodeState {
    /// Whether one of `log_ids`, from the log of the leader with `vote`, proves that this log lacks an entry that this
    /// node has committed.
    pub(super) async fn has_diverged(&self, vote: Vote, log_ids: &[LogId]) -> io::Result<bool> {
        let contradicted = |committed: Option<LogId>| {
            committed.is_some_and(|committed| log_ids.iter().any(|other| contradicts(*other, committed)))
        };

        // This runs for every append, so it looks at the metrics first, and asks openraft's task only on a suspicion.
        // The metrics are empty right after the start, so the last applied entry counts too.
        let reported = self.raft.metrics().borrow_watched().local_committed;
        if !contradicted(reported.max(self.store.published().marker.applied)) {
            return Ok(false);
        }

        // A deposed leader may have entries that were never committed. openraft refuses it for its vote.
        let own = self.raft.with_raft_state(|state| (*state.vote_ref(), state.local_committed().copied()));
        let (own_vote, committed) = own.await.map_err(io::Error::other)?;
        Ok(vote.leader_id >= own_vote.leader_id && contradicted(committed))
    }

    /// Stops the node, because the leader with `vote` lacks committed changes. Returns the error for that leader.
    pub(super) fn stop_diverged(&self, vote: Vote, on_fatal: &OnFatal) -> io::Error {
        let lost = LostChanges {
            revision: self.store.published().state.revision().0,
            leader: self.display_name(vote.leader_id.node_id),
            folder: self.data_dir.clone(),
        };
        on_fatal(io::Error::other(lost.clone()));
        io::Error::other(lost)
    }
}

/// Whether no log can contain both entries. Within a log, the log ids grow with the index.
fn contradicts(entry: LogId, other: LogId) -> bool {
    entry.cmp(&other) != entry.index.cmp(&other.index)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::proto;

    fn check(term: u64, index: u64, expected: bool) {
        let entry = |term, index| LogId::from(proto::LogId { term, node_id: 1, index });
        assert_eq!(contradicts(entry(term, index), entry(5, 20)), expected, "term {term}, index {index}");
    }

    #[test]
    fn log_ids_grow_with_the_index() {
        for (term, index) in [(4, 19), (5, 19), (5, 20), (5, 21), (6, 21)] {
            check(term, index, false);
        }
        for (term, index) in [(6, 8), (6, 20), (4, 20), (4, 21)] {
            check(term, index, true);
        }
    }
}
