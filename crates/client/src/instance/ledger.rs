//! What an instance was offered, and what its application answered. It does no I/O.

use super::status::InstanceStatus;
use crate::snapshot::SnapshotState;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Replaces the reason of an application that has secret values.
const REASON_WITHHELD: &str = "the application rejected the configs (details_withheld)";

/// The configs that an application is asked to run.
#[derive(Clone, Debug, Default)]
pub(super) struct ConfigOffer {
    /// Grows with each offer.
    pub(super) number: u64,
    /// The stable configs with the candidates.
    pub(super) configs: Arc<SnapshotState>,
    pub(super) stable: Arc<SnapshotState>,
    /// The change requests of the candidates.
    pub(super) candidates: Vec<u64>,
}

#[derive(Debug, Default)]
pub(super) struct OfferLedger {
    /// The newest state of the watch.
    newest: Arc<SnapshotState>,
    pub(super) offer: ConfigOffer,
    /// The number of the newest offer that was answered.
    answered: u64,
    /// The stable configs that were accepted last, and the keys in which they differed from those before.
    accepted: (Arc<SnapshotState>, Vec<String>),
    pub(super) status: InstanceStatus,
}

impl OfferLedger {
    /// Takes the next state of the watch. Returns whether only the revision is new.
    pub(super) fn receive(&mut self, state: Arc<SnapshotState>) -> bool {
        let is_same = self.offer.number > 0
            && state.candidates() == self.newest.candidates()
            && state.differing_keys(&self.newest).is_empty();
        // A rejection outlasts a refused watch, after which the same candidates may be offered again.
        let is_refused = state.error().is_some();
        self.status
            .changes
            .retain(|id, verdict| state.candidates().contains(*id) || (is_refused && verdict.is_err()));
        self.newest = state;
        if !is_same {
            self.renew_offer();
        }
        if self.answered == self.offer.number {
            self.status.revision = self.newest.revision();
        }
        is_same
    }

    pub(super) fn accept(&mut self, offer: &ConfigOffer) {
        if offer.number < self.answered || self.has_rejected_candidate(offer) {
            return;
        }
        let offered = offer.candidates.iter().filter(|id| self.newest.candidates().contains(**id));
        self.status.changes.extend(offered.map(|id| (*id, Ok(()))));
        let changed = offer.stable.differing_keys(&self.accepted.0);
        if !changed.is_empty() {
            self.accepted = (offer.stable.clone(), changed);
        }
        self.status.rejected.clear();
        self.answer(offer);
    }

    /// Blames what was new in the offer: its untried candidates, or else its stable changes. If the offer was accepted
    /// before, blames all its candidates, or else the last stable change.
    pub(super) fn reject(&mut self, offer: &ConfigOffer, reason: &str) {
        if self.has_rejected_candidate(offer) {
            return;
        }
        let known = [&offer.configs, &offer.stable, &self.offer.configs, &self.accepted.0];
        let reason = if known.iter().any(|state| state.has_secrets()) { REASON_WITHHELD } else { reason };
        let is_outdated = offer.number < self.answered;
        let mut keys = if is_outdated { Vec::new() } else { offer.stable.differing_keys(&self.accepted.0) };
        let mut blamed: Vec<u64> =
            offer.candidates.iter().copied().filter(|id| !self.status.changes.contains_key(id)).collect();
        if (blamed.is_empty() && keys.is_empty()) || is_outdated {
            blamed.clone_from(&offer.candidates);
        }
        if !blamed.is_empty() {
            let blamed = self.newest.candidates().inseparable(blamed);
            self.status.changes.extend(blamed.into_iter().map(|id| (id, Err(reason.to_owned()))));
            self.renew_offer();
        } else if !is_outdated {
            if keys.is_empty() {
                keys.clone_from(&self.accepted.1);
            }
            self.status.rejected = keys.into_iter().map(|key| (key, reason.to_owned())).collect();
            self.answer(offer);
        }
    }

    fn answer(&mut self, offer: &ConfigOffer) {
        self.answered = offer.number;
        let state = if offer.number == self.offer.number { &self.newest } else { &offer.stable };
        self.status.revision = state.revision();
    }

    fn is_rejected(&self, request: u64) -> bool {
        self.status.changes.get(&request).is_some_and(Result::is_err)
    }

    fn has_rejected_candidate(&self, offer: &ConfigOffer) -> bool {
        offer.candidates.iter().any(|id| self.is_rejected(*id))
    }

    /// Makes a new offer, unless it would equal the present one.
    fn renew_offer(&mut self) {
        let running: BTreeSet<u64> =
            self.newest.candidates().requests().filter(|id| !self.is_rejected(*id)).collect();
        let configs =
            if running.is_empty() { self.newest.clone() } else { Arc::new(self.newest.covered(&running)) };
        let candidates: Vec<u64> = running.into_iter().collect();
        let is_same = self.offer.number > 0
            && candidates == self.offer.candidates
            && configs.differing_keys(&self.offer.configs).is_empty();
        if !is_same {
            let (number, stable) = (self.offer.number + 1, self.newest.clone());
            self.offer = ConfigOffer { number, configs, stable, candidates };
        }
    }
}
