//! Applies a command: decides its events, assigns the revision, folds the events into the state, and extends the audit
//! chain.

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
        let replay = proposal.idempotency.and_then(|own| Some((own, self.answer(&own.key, proposal.at)?)));
        if let Some((own, answer)) = replay {
            let outcome = if let Err(denied) = identify(self, proposal.principal(), proposal.at) {
                Outcome::Rejected { revision: self.revision(), rejection: Rejection::Denied(denied) }
            } else if own.request == answer.request {
                Outcome::Replayed { revision: answer.revision, receipt: answer.receipt.clone() }
            } else {
                let rejection = Rejection::IdempotencyKeyReused;
                Outcome::Rejected { revision: self.revision(), rejection }
            };
            return ApplyResult { outcome, committed: None, audit: None };
        }
        match decide_as(self, proposal, preview) {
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
            Ok(mut events) => {
                events.extend(self.expired_answers(proposal));
                events.extend(proposal.idempotency.map(|own| {
                    Event::ReceiptStored(NewReceipt {
                        key: own.key,
                        request: own.request,
                        project: proposal
                            .command
                            .properties()
                            .project
                            .filter(|_| !self.needs_migration())
                            .cloned(),
                    })
                }));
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
        }
    }

    /// Checks whether the current state would accept the command, and returns the rejection if not. Uses the command's
    /// own timestamp.
    pub fn would_accept(&self, proposal: &Proposal<Command>) -> Result<(), Rejection> {
        let replayed = proposal.idempotency.is_some_and(|own| self.answer(&own.key, proposal.at).is_some());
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
