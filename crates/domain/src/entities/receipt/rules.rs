//! The events and the table of stored receipts.

use crate::audit::change::AuditChange;
use crate::entities::ReceiptEvents;
use crate::entities::rules::EntityEvent;
use crate::limits::{
    ANSWERS_CLEARED_MAX, ANSWERS_MAX, ANSWERS_PER_PROJECT_MAX, LARGE_ANSWERS_MAX,
    LARGE_ANSWERS_PER_PROJECT_MAX, RECEIPT_LIFETIME_MS,
};
use crate::{
    Command, Commit, Digest, Event, EventEffect, NewReceipt, Proposal, Receipt, State, StoredReceipt,
    Timestamp,
};
use std::collections::BTreeSet;

impl<'a> EntityEvent<'a> for ReceiptEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::ReceiptStored(NewReceipt { key, request, project }) => {
                let receipt = state.receipt(&committed.events);
                let revision = committed.revision;
                let at = committed.at;
                // An expired receipt may still be stored under this key, and the indexes have its revision.
                state.remove_receipt(key);
                state.insert_receipt(
                    *key,
                    StoredReceipt { request: *request, revision, at, receipt, project: project.clone() },
                );
            }
            Self::ReceiptExpired { key } => state.remove_receipt(key),
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        None
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        None
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        None
    }
}

impl State {
    /// The stored receipt for an idempotency key, unless it has expired at the time `at`.
    pub fn answer(&self, key: &Digest, at: Timestamp) -> Option<&StoredReceipt> {
        let answer = self.answers.get(key)?;
        (answer.at.0.saturating_add(RECEIPT_LIFETIME_MS) > at.0).then_some(answer)
    }

    /// The receipts to remove: expired receipts, and the oldest receipts of a project that has too many. If the cluster
    /// as a whole has too many, they are evicted from the project that has the most.
    pub(crate) fn expired_answers(&self, proposal: &Proposal<Command>) -> Vec<Event> {
        // Only a command that stores a receipt removes receipts. It may remove several, so the table shrinks without a
        // timer, and all replicas remove the same rows at the same revision.
        if proposal.idempotency.is_none() {
            return Vec::new();
        }
        if !self.era().limits_receipts_by_project() {
            return self.first_release_evictions(proposal.at);
        }

        let expired = |key: &&Digest| self.answer(key, proposal.at).is_none();
        let oldest = self.answers_by_age.values().take_while(expired).take(ANSWERS_CLEARED_MAX);
        let mut gone: BTreeSet<Digest> = oldest.copied().collect();

        // A project that is at its limit loses its own oldest receipts, so its writes do not evict those of other
        // projects. The 1 is the receipt that this command stores.
        let excess = |answers: usize, max: usize| (answers + 1).saturating_sub(max).min(ANSWERS_CLEARED_MAX);
        let project = proposal.command.properties().project.cloned();
        if let Some(receipts) = self.answers_by_project.get(&project) {
            gone.extend(receipts.values().take(excess(receipts.len(), ANSWERS_PER_PROJECT_MAX)));
        }
        let cluster_excess = excess(self.answers.len().saturating_sub(gone.len()), ANSWERS_MAX);
        if cluster_excess > 0 {
            let largest = self.answers_by_project.values().max_by_key(|receipts| receipts.len());
            gone.extend(largest.into_iter().flat_map(|receipts| receipts.values().take(cluster_excess)));
        }

        // The receipts of large transactions have lower limits of their own.
        if proposal.command.properties().is_large_transaction() {
            let by_project = || self.large_answers.values();
            let full_project = self
                .large_answers
                .get(&project)
                .filter(|receipts| receipts.len() >= LARGE_ANSWERS_PER_PROJECT_MAX);
            let is_cluster_full = by_project().map(imbl::OrdMap::len).sum::<usize>() >= LARGE_ANSWERS_MAX;
            let largest = || by_project().filter(|_| is_cluster_full).max_by_key(|receipts| receipts.len());
            gone.extend(full_project.or_else(largest).and_then(|receipts| receipts.values().next()));
        }

        gone.into_iter().map(|key| Event::ReceiptExpired { key }).collect()
    }

    pub(crate) fn insert_receipt(&mut self, key: Digest, answer: StoredReceipt) {
        self.answers_by_age.insert(answer.revision, key);
        let own = self.answers_by_project.entry(answer.project.clone()).or_default();
        own.insert(answer.revision, key);
        if answer.receipt.is_large() {
            self.large_answers.entry(answer.project.clone()).or_default().insert(answer.revision, key);
        }
        self.answers.insert(key, answer.into());
    }

    pub(crate) fn remove_receipt(&mut self, key: &Digest) {
        if let Some(answer) = self.answers.remove(key) {
            self.answers_by_age.remove(&answer.revision);
            for index in [&mut self.answers_by_project, &mut self.large_answers] {
                if let Some(receipts) = index.get_mut(&answer.project) {
                    receipts.remove(&answer.revision);
                    if receipts.is_empty() {
                        index.remove(&answer.project);
                    }
                }
            }
        }
    }
}
