//! The proposals of assistants. One is never applied. A user confirms it by submitting its command as a request of
//! their own, which then meets the policies like any other.

use super::outcome::ProposingAssistant;
use super::{ChangeRequest, Submission, intent};
use crate::access::{Denial, Principal};
use crate::entities::rules::{Decision, within};
use crate::limits::{
    ASSISTANT_PROPOSAL_BYTES_MAX, ASSISTANT_PROPOSALS_PER_PROJECT_MAX, PROPOSALS_PER_ASSISTANT_MAX,
};
use crate::{Actor, ChangeRequestId, Limit, Rejection, ReviewRefusal, State, Timestamp};

impl ChangeRequest {
    /// Whether its author is an assistant.
    pub fn needs_confirmation(&self) -> bool {
        self.assistant.as_ref().is_some_and(|assistant| assistant.actor == self.author)
    }
}

impl State {
    /// Checks that the principal can make this proposal of an assistant its own.
    pub fn may_confirm(
        &self,
        who: Principal<'_>,
        request: &ChangeRequest,
        at: Timestamp,
    ) -> Result<(), Rejection> {
        self.may_apply(who, request, at)?;
        if !matches!(who.actor, Actor::User(_)) {
            return Err(ReviewRefusal::NotAUser.into());
        }
        if !request.needs_confirmation() {
            return Err(ReviewRefusal::NotOfAssistant(request.id.number).into());
        }
        request.require_open(at)?;
        if self.is_stale(request) {
            return Err(ReviewRefusal::Stale(request.id.number).into());
        }

        // Without edits, the new request could only wait, and would be stale if the rollout succeeds.
        match self.locking_rollout(request).filter(|_| request.exemption.is_none() && !request.has_edits()) {
            Some(number) => Err(ReviewRefusal::RolloutInProgress(number).into()),
            None => Ok(()),
        }
    }

    /// Assistants in a loop must not use up the project's room for the requests of people.
    fn require_room_for_proposal(&self, new: &ChangeRequest, at: Timestamp) -> Result<(), Rejection> {
        let stays_open = |old: &&ChangeRequest| {
            old.needs_confirmation() && old.ending_at(at).is_none() && Some(old.id.number) != new.replaces
        };
        let open: Vec<_> = self.changes(&new.id.project).filter(stays_open).collect();
        let own = open.iter().filter(|old| old.author == new.author).count();
        within(Limit::AssistantProposals, own, PROPOSALS_PER_ASSISTANT_MAX)?;
        within(Limit::ProjectProposals, open.len(), ASSISTANT_PROPOSALS_PER_PROJECT_MAX)?;

        let max = ASSISTANT_PROPOSAL_BYTES_MAX;
        let bytes: u64 = open.iter().map(|old| old.body_bytes).sum();
        if bytes + new.body_bytes > max {
            return Err(Rejection::LimitReached { limit: Limit::ProposalBytes, max });
        }
        Ok(())
    }
}

impl Decision<'_> {
    /// Names the assistant of a new request, if it has one. Returns the proposal that the request confirms.
    pub(super) fn attribute(
        &self,
        new: &mut ChangeRequest,
        submission: &Submission,
    ) -> Result<Option<&ChangeRequest>, Rejection> {
        let (state, at) = (self.state, self.proposal.at);
        if let Some(key) = state.key_of(&new.author).filter(|key| key.is_assistant()) {
            // Later requests would wait for a scheduled one, and a retry would take over approvals.
            if new.window.not_before.is_some() {
                return Err(ReviewRefusal::ScheduleOfAssistant.into());
            }
            if new.retries.is_some() {
                return Err(Rejection::Denied(Denial::Assistant));
            }

            state.require_room_for_proposal(new, at)?;
            new.assistant =
                Some(Box::new(ProposingAssistant { actor: new.author.clone(), name: key.name.clone() }));
            return Ok(None);
        }

        let old = new.retries.and_then(|number| state.change(&ChangeRequestId { number, ..new.id.clone() }));
        let Some((old, assistant)) = old.and_then(|old| Some((old, old.assistant.as_ref()?))) else {
            return Ok(None);
        };

        // Whoever has the assistant's key is an author too, so confirming cannot make that user an approver.
        new.assistant = Some(assistant.clone());
        new.excluded.extend(state.users_behind(&assistant.actor));
        new.excluded.extend(old.excluded.iter().cloned());
        if !old.needs_confirmation() {
            return Ok(None);
        }

        state.may_confirm(self.proposal.principal(), old, at)?;
        // A merge is the proposer's work. The new request meets the policies with the merged documents.
        if !state.needs_rebase(old) && intent::digest(&submission.command, old) != old.digest {
            return Err(ReviewRefusal::DigestMismatch(old.id.number).into());
        }
        new.comments.clone_from(&old.comments);
        Ok(Some(old))
    }
}
