//! The approvals that a request takes over from the one that it repeats.

use super::{ChangeRequest, Ending, intent};
use crate::entities::rules::Decision;
use crate::{Actor, ChangeRequestId, Command, Rejection, ReviewRefusal, Timestamp};

impl ChangeRequest {
    /// Whether a retry could take over its approvals: the controller has aborted it, and its window has not ended.
    pub fn lends_approvals(&self, at: Timestamp) -> bool {
        // An abort because of a restore or of lost rights has no findings.
        self.end.as_ref().is_some_and(|end| end.ending == Ending::Aborted && end.by == Actor::System)
            && self.rollout.as_ref().is_some_and(|rollout| rollout.findings.is_some())
            && self.era().lends_approvals()
            && !self.approvals.is_empty()
            && at < self.expires_at()
    }
}

impl Decision<'_> {
    /// Gives a retry the approvals that still stand, and with them the end of their window. Only the first retry of a
    /// request gets them, so that a second one cannot go around a rejection.
    pub(super) fn carry_approvals(
        &self,
        new: &mut ChangeRequest,
        command: &Command,
    ) -> Result<(), Rejection> {
        let Some(number) = new.retries else { return Ok(()) };
        let id = ChangeRequestId { project: new.id.project.clone(), number };
        let old = self.state.visible_change(self.proposal.principal(), &id, self.proposal.at)?;
        if !old.lends_approvals(self.proposal.at) {
            return Ok(());
        }

        // An approval holds for what its user saw: the same command and terms, on targets that have not changed since.
        if self.state.needs_rebase(old) {
            return Ok(());
        }
        if self.state.stale_cause(old).is_some() {
            return Err(ReviewRefusal::Stale(number).into());
        }
        let is_same = intent::digest(command, old) == old.command_digest()
            && new.plan == old.plan
            && new.waive == old.waive
            && new.duration_ms() == old.duration_ms();
        let is_first_retry = || self.state.changes(&id.project).all(|other| other.retries != new.retries);
        if is_same && is_first_retry() {
            // An approver who submits the retry is now its author, and loses the approval.
            new.approvals = old
                .approvals
                .iter()
                .filter(|approval| !new.excluded.contains(&approval.user))
                .cloned()
                .collect();
            new.window.not_after = Some(old.expires_at());
        }
        Ok(())
    }
}
