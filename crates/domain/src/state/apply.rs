//! Applies a command: decides its events, assigns the revision, folds the events into the state, and extends the audit
//! chain.
//!
//! Idempotency keys are handled here too. A client that loses the leader cannot know whether its command was committed,
//! so it retries, and the log may get the command twice. The first copy stores its receipt in the same revision as its
//! change. Every replica that has the change therefore has the receipt, and answers the second copy with it, until the
//! receipt expires or is evicted.

use super::decide::decide_as;
use super::{State, decide, evolve};
use crate::Authority;
use crate::access::identify;
use crate::{
    AuditEntry, Command, Commit, Event, NewReceipt, Outcome, Proposal, Receipt, Rejection, Timestamp,
};

/// The result of applying one command.
#[derive(Clone, Debug)]
pub struct ApplyResult {
    /// The outcome for the proposer.
    pub outcome: Outcome,
    /// The committed events; `None` if nothing changed.
    pub committed: Option<Commit>,
    /// The audit entry; `None` if nothing changed.
    pub audit: Option<AuditEntry>,
}

impl State {
    /// Applies one command. Deterministic and infallible; a rejected command changes nothing.
    pub fn apply(&mut self, proposal: &Proposal<Command>) -> ApplyResult {
        self.apply_as(proposal, None)
    }

    /// As [`Self::apply`], but policies do not refuse a plain change. Only for a copy of the state, to see what the
    /// change would do.
    pub fn preview(&mut self, proposal: &Proposal<Command>, authority: Authority) -> ApplyResult {
        self.apply_as(proposal, Some(authority))
    }

    fn apply_as(&mut self, proposal: &Proposal<Command>, preview: Option<Authority>) -> ApplyResult {
        // A retry is recognised before the command is decided. Decided again, it would repeat the change, or fail on a
        // precondition that its first attempt has made false.
        if let Some(outcome) = self.outcome_of_retry(proposal) {
            return ApplyResult { outcome, committed: None, audit: None };
        }

        match decide_as(self, proposal, preview) {
            // A refusal stores no receipt, so a retry with the same key is decided again.
            Err(rejection) => {
                let outcome = Outcome::Rejected { revision: self.revision(), rejection };
                ApplyResult { outcome, committed: None, audit: None }
            }
            // Several leaders may propose the migration.
            Ok(_) if proposal.command == Command::Migrate && !self.needs_migration() => {
                let outcome = Outcome::Accepted { revision: self.revision(), receipt: Receipt::Nothing };
                ApplyResult { outcome, committed: None, audit: None }
            }
            // Nothing changed, and there is no idempotency key to store a receipt for.
            Ok(events)
                if proposal.idempotency.is_none()
                    && !events.is_empty()
                    && events.iter().all(|event| matches!(event, Event::ConfigUnchanged { .. })) =>
            {
                let receipt = self.receipt(&events);
                let outcome = Outcome::Accepted { revision: self.revision(), receipt };
                ApplyResult { outcome, committed: None, audit: None }
            }
            Ok(events) => self.commit_events(proposal, events),
        }
    }

    /// The outcome of a proposal whose idempotency key has a stored receipt; `None` if the command must be decided.
    fn outcome_of_retry(&self, proposal: &Proposal<Command>) -> Option<Outcome> {
        let idempotency = proposal.idempotency?;
        let stored = self.answer(&idempotency.key, proposal.at)?;

        // A retry skips `decide` and its authorisation. Without this check, a credential that was revoked after the
        // first attempt would still get the receipt.
        let rejection = if let Err(denied) = identify(self, proposal.principal(), proposal.at) {
            Rejection::Denied(denied)
        } else if idempotency.request == stored.request {
            return Some(Outcome::Replayed { revision: stored.revision, receipt: stored.receipt.clone() });
        } else {
            Rejection::IdempotencyKeyReused
        };
        Some(Outcome::Rejected { revision: self.revision(), rejection })
    }

    /// Folds the events of an accepted command into the state, as one revision.
    fn commit_events(&mut self, proposal: &Proposal<Command>, mut events: Vec<Event>) -> ApplyResult {
        // The new receipt comes last. It is read from the state that the other events leave, and an expired receipt
        // with the same key must be removed before it is stored.
        events.extend(self.expired_answers(proposal));
        if let Some(idempotency) = proposal.idempotency {
            let project =
                proposal.command.properties().project.filter(|_| self.era().limits_receipts_by_project());
            events.push(Event::ReceiptStored(NewReceipt {
                key: idempotency.key,
                request: idempotency.request,
                project: project.cloned(),
            }));
        }

        let at = self.time_of(proposal.at);
        let is_recovery = matches!(events.first(), Some(Event::ClusterRestored { .. }));
        let mut committed = Commit {
            touched: Vec::new(),
            revision: if is_recovery { self.revision_after_loss(at) } else { self.revision().next() },
            at,
            actor: proposal.actor.clone(),
            request_id: proposal.request_id.clone(),
            provenance: proposal.provenance.clone(),
            events,
            rules: self.rules_from(proposal),
        };
        let audit = evolve(self, &mut committed);

        let receipt = self.receipt(&committed.events);
        let outcome = Outcome::Accepted { revision: committed.revision, receipt };
        ApplyResult { outcome, committed: Some(committed), audit: Some(audit) }
    }

    /// Checks whether the current state would accept the command, and returns the rejection if not. Uses the command's
    /// own timestamp.
    pub fn would_accept(&self, proposal: &Proposal<Command>) -> Result<(), Rejection> {
        let replayed = proposal
            .idempotency
            .is_some_and(|idempotency| self.answer(&idempotency.key, proposal.at).is_some());
        if replayed { Ok(()) } else { decide(self, proposal).map(drop) }
    }

    /// The time to record for a command with the time `at`. Reads by time need ordered timestamps, so the result is
    /// never earlier than the previous command's time, even if a new leader's clock is behind. Expiry is checked
    /// against the leader's clock, not against the recorded time. Otherwise a clock that was once far ahead would push
    /// the recorded time forward for good, and everything would stay expired.
    pub(crate) fn time_of(&self, at: Timestamp) -> Timestamp {
        self.header.time.map_or(at, |time| at.max(time))
    }

    /// The receipt for these events. Call this after the events are folded into the state.
    pub(crate) fn receipt(&self, events: &[Event]) -> Receipt {
        let first = events.first().and_then(|first| first.rules(|rules| rules.receipt(self, events)));
        first.unwrap_or(Receipt::Nothing)
    }
}
