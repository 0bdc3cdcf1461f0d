//! Notices a log that went backwards: a member lacks entries that it had acknowledged, because an older copy of its
//! data folder was put back or its disk lost flushed data (ADR 0023). openraft then sends the entries again.
//!
//! Only a leader knows what a member has acknowledged, and only for its own term. It tells the member with an append
//! without entries that follows the last acknowledged entry. Such an append conflicts only with a log that lacks an
//! acknowledged or a purged entry.

use crate::type_config::{LogId, NodeId, TypeConfig, Vote};
use openraft::raft::{AppendError, AppendResult};
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, BTreeSet};

/// What one member has acknowledged to this node as the leader with `vote`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Acknowledged {
    vote: Vote,
    /// The number of regressions so far. It tells responses from before a regression apart from later ones.
    regressions: u64,
    last: Option<LogId>,
    /// The last entry that the member has lost, until the member acknowledges it again.
    pub(super) lost: Option<LogId>,
}

/// What a response reveals about the log of a member.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum LogFinding {
    /// The member had acknowledged this entry, and lacks it.
    Lost(LogId),
    /// The member has all lost entries again.
    Repaired,
}

/// The acknowledgements of all members.
#[derive(Debug, Default)]
pub(super) struct Acknowledgements(Mutex<BTreeMap<NodeId, Acknowledged>>);

impl Acknowledgements {
    /// What `member` has acknowledged before a request with `vote` is sent.
    pub(super) fn before(&self, member: NodeId, vote: Vote) -> Acknowledged {
        let nothing = Acknowledged { vote, regressions: 0, last: None, lost: None };
        let mut members = self.members();
        let known = members.entry(member).or_insert(nothing);
        // Acknowledgements from an earlier term prove nothing: another leader may have replaced those entries since.
        if known.vote.leader_id < vote.leader_id {
            *known = nothing;
        }
        if known.vote == vote { *known } else { nothing }
    }

    /// Records the response to a request that was sent when the member had acknowledged `before`.
    pub(super) fn after(
        &self,
        member: NodeId,
        before: &Acknowledged,
        response: &AppendResult<TypeConfig>,
    ) -> Option<LogFinding> {
        let mut members = self.members();
        let known = members.get_mut(&member)?;
        if (known.vote, known.regressions) != (before.vote, before.regressions) {
            return None;
        }

        match response {
            Ok(accepted) => {
                known.last = known.last.max(*accepted);
                known.lost.take_if(|lost| Some(*lost) <= *accepted).map(|_| LogFinding::Repaired)
            }
            Err(AppendError::Conflict { log_id, .. }) if Some(*log_id) <= before.last => {
                known.regressions += 1;
                known.lost = known.lost.max(known.last.take());
                known.lost.map(LogFinding::Lost)
            }
            Err(AppendError::Conflict { .. } | AppendError::HigherVote(_)) => None,
        }
    }

    /// Forgets all nodes that are not in `members`.
    pub(super) fn retain(&self, members: &BTreeSet<NodeId>) {
        self.members().retain(|id, _| members.contains(id));
    }

    fn members(&self) -> MutexGuard<'_, BTreeMap<NodeId, Acknowledged>> {
        self.0.lock()
    }
}

/// The last entry that this node has lost, as far as a leader has told this process.
#[derive(Debug, Default)]
pub struct LostEntries(Mutex<Option<LogId>>);

impl LostEntries {
    pub fn last(&self) -> Option<LogId> {
        *self.0.lock()
    }

    /// Records that the log lacks `entry`.
    pub(super) fn record(&self, entry: LogId) {
        let mut last = self.0.lock();
        if *last < Some(entry) {
            *last = Some(entry);
            tracing::warn!(
                index = entry.index,
                "this node lacks log entries that the leader counts on: it is not ready until it has them"
            );
        }
    }

    /// Refuses a candidate whose log ends at `last_log_id`, before the lost entries. This node would have refused that
    /// candidate before the loss. The candidate may be this node.
    pub(super) fn check_candidate(&self, last_log_id: Option<LogId>) -> Result<(), tonic::Status> {
        if last_log_id < self.last() {
            return Err(tonic::Status::failed_precondition(
                "the candidate lacks entries that the voter has lost",
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::proto;

    const MEMBER: NodeId = 2;

    fn entry(index: u64) -> LogId {
        proto::LogId { term: 1, node_id: 1, index }.into()
    }

    fn conflict(index: u64) -> AppendResult<TypeConfig> {
        Err(AppendError::Conflict { log_id: entry(index), hint: None })
    }

    fn exchange(
        known: &Acknowledgements,
        term: u64,
        response: &AppendResult<TypeConfig>,
    ) -> Option<LogFinding> {
        known.after(MEMBER, &known.before(MEMBER, Vote::new_committed(term, 1)), response)
    }

    #[test]
    fn only_a_conflict_with_an_acknowledged_entry_is_a_regression() {
        let known = Acknowledgements::default();
        assert_eq!(exchange(&known, 1, &conflict(9)), None, "a new leader searches for the end of the log");
        assert_eq!(exchange(&known, 1, &Ok(Some(entry(7)))), None);
        assert_eq!(exchange(&known, 1, &conflict(8)), None);
        assert_eq!(exchange(&known, 1, &conflict(7)), Some(LogFinding::Lost(entry(7))));
        assert_eq!(exchange(&known, 1, &conflict(5)), None, "reported once");
        assert_eq!(exchange(&known, 1, &Ok(Some(entry(6)))), None);
        assert_eq!(exchange(&known, 1, &Ok(Some(entry(7)))), Some(LogFinding::Repaired));
        assert_eq!(
            exchange(&known, 3, &conflict(7)),
            None,
            "the leader of term 2 may have replaced the entry"
        );
    }

    #[test]
    fn late_responses_reveal_nothing() {
        let known = Acknowledgements::default();
        let vote = Vote::new_committed(1, 1);
        let early = known.before(MEMBER, vote);
        exchange(&known, 1, &Ok(Some(entry(7))));
        assert_eq!(known.after(MEMBER, &early, &conflict(7)), None, "sent before the acknowledgement");
        let before_the_loss = known.before(MEMBER, vote);
        exchange(&known, 1, &conflict(7));
        assert_eq!(known.after(MEMBER, &before_the_loss, &Ok(Some(entry(8)))), None);
        assert_eq!(known.before(MEMBER, vote).lost, Some(entry(7)));
    }

    #[test]
    fn a_candidate_needs_the_lost_entries() {
        let lost = LostEntries::default();
        assert!(lost.check_candidate(None).is_ok());
        lost.record(entry(7));
        lost.record(entry(3));
        assert!(lost.check_candidate(Some(entry(6))).is_err());
        assert!(lost.check_candidate(Some(entry(7))).is_ok());
    }
}
