//! What an instance was offered, and what its application answered. It does no I/O.

use super::condition::{HealthFinding, InstanceCondition};
use super::mask::SecretMask;
use super::status::InstanceStatus;
use super::usage::KeyUsage;
use crate::follow::CandidateVerdicts;
use crate::snapshot::SnapshotState;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::time::Instant;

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
    pub(super) newest: Arc<SnapshotState>,
    pub(super) offer: ConfigOffer,
    /// The number of the newest offer that was answered.
    answered: u64,
    /// The stable configs that were accepted last, and the keys in which they differed from those before.
    accepted: (Arc<SnapshotState>, Vec<String>),
    /// The offer that the application has accepted last; `None` before its first answer.
    running: Option<ConfigOffer>,
    /// Whether `running` waits for a successful health check.
    is_unproven: bool,
    /// The change request that a health check has blamed, until the application answers an offer without it.
    blamed: Option<u64>,
    /// The stable configs that the application has left out of an accepted offer, with the reasons.
    pub(super) refused: BTreeMap<String, String>,
    pub(super) usage: Arc<KeyUsage>,
    pub(super) mask: SecretMask,
    verdicts: CandidateVerdicts,
    /// Without the verdicts.
    status: InstanceStatus,
}

impl OfferLedger {
    /// Takes the next state of the watch. Returns whether only the revision is new.
    pub(super) fn receive(&mut self, state: Arc<SnapshotState>) -> bool {
        let is_same = self.offer.number > 0
            && state.candidates() == self.newest.candidates()
            && state.differing_keys(&self.newest).is_empty();
        if state.error().is_some() {
            self.verdicts.withdraw();
        } else {
            self.verdicts.offer(state.candidates().clone());
        }
        self.newest = state;
        if !is_same {
            self.renew_offer();
        }
        if self.answered == self.offer.number {
            self.status.revision = self.newest.revision();
        }
        is_same
    }

    /// Forgets the verdicts of candidates that have got other documents.
    pub(super) fn forget(&mut self, requests: &BTreeSet<u64>) {
        self.verdicts.forget(requests);
    }

    pub(super) fn status(&self) -> InstanceStatus {
        let mut status =
            InstanceStatus { changes: self.verdicts.by_request().clone(), ..self.status.clone() };
        status.rejected.extend(self.refused.clone());
        status
            .rejected
            .extend(self.newest.unreadable().map(|config| (config.key.clone(), config.detail.clone())));
        status
    }

    pub(super) fn accept(&mut self, offer: &ConfigOffer, condition: &mut InstanceCondition) {
        let newest = self.running.as_ref().map_or(0, |running| running.number).max(self.answered);
        if offer.number < newest || self.has_rejected_candidate(offer) {
            return;
        }
        if !offer.stable.differing_keys(&self.accepted.0).is_empty() {
            condition.take_stable_change();
        }
        self.running = Some(offer.clone());
        self.is_unproven = true;
        self.note_answer(offer, condition);
    }

    /// Blames what was new in the offer: its newest untried candidate, or else its stable changes. If the offer was
    /// accepted before, blames its newest candidate, or else the last stable change.
    pub(super) fn reject(&mut self, offer: &ConfigOffer, reason: &str, condition: &mut InstanceCondition) {
        if self.has_rejected_candidate(offer) {
            return;
        }
        let reason = self.mask.apply(reason);
        let is_outdated = offer.number < self.answered;
        let mut suspects: Vec<u64> = offer
            .candidates
            .iter()
            .copied()
            .filter(|id| !self.verdicts.by_request().contains_key(id))
            .collect();
        if is_outdated || (suspects.is_empty() && offer.stable.differing_keys(&self.accepted.0).is_empty()) {
            suspects.clone_from(&offer.candidates);
        }
        if let Some(id) = condition.newest(suspects) {
            self.reject_candidate(id, &reason);
        } else if !is_outdated {
            self.reject_stable(offer, &reason);
        }
        self.is_unproven &= self.running.get_or_insert_default().number != offer.number;
        self.note_answer(offer, condition);
    }

    /// The number of the offer about which a health check would tell; `None` while a check would tell nothing.
    pub(super) fn offer_to_check(&self) -> Option<u64> {
        self.running.as_ref().filter(|_| self.blamed.is_none()).map(|offer| offer.number)
    }

    pub(super) fn passed(&mut self, began: Instant, condition: &mut InstanceCondition) {
        let offer = self.running.clone().unwrap_or_default();
        condition.passed(began, &offer.candidates.iter().copied().collect());
        if std::mem::take(&mut self.is_unproven) {
            self.confirm(&offer);
        }
    }

    pub(super) fn failed(&mut self, reason: &str, condition: &mut InstanceCondition) {
        let reason = format!("the health check failed: {}", self.mask.apply(reason));
        let offer = self.running.clone().unwrap_or_default();
        match condition.failed(&reason) {
            HealthFinding::Candidate(id) => {
                self.blamed = Some(id);
                self.reject_candidate(id, &reason);
            }
            HealthFinding::StableChange if offer.number > self.answered => {
                self.reject_stable(&offer, &reason);
            }
            _ => {}
        }
    }

    /// Without a health function, an application that answers is ready.
    fn note_answer(&mut self, offer: &ConfigOffer, condition: &mut InstanceCondition) {
        self.blamed.take_if(|id| !offer.candidates.contains(id));
        if !condition.has_check {
            self.passed(Instant::now(), condition);
        }
    }

    fn confirm(&mut self, offer: &ConfigOffer) {
        if offer.number < self.answered || self.has_rejected_candidate(offer) {
            return;
        }
        let replaced = self.newest.candidates().replaced_since(offer.stable.candidates());
        for id in offer.candidates.iter().filter(|id| !replaced.contains(*id)) {
            self.verdicts.accept(*id);
        }
        let changed = offer.stable.differing_keys(&self.accepted.0);
        if !changed.is_empty() {
            self.accepted = (offer.stable.clone(), changed);
        }
        self.status.rejected.clear();
        self.answer(offer);
    }

    pub(super) fn reject_candidate(&mut self, request: u64, reason: &str) {
        self.verdicts.reject([request], reason);
        self.renew_offer();
    }

    fn reject_stable(&mut self, offer: &ConfigOffer, reason: &str) {
        let mut keys = offer.stable.differing_keys(&self.accepted.0);
        if keys.is_empty() {
            keys.clone_from(&self.accepted.1);
        }
        self.status.rejected = keys.into_iter().map(|key| (key, reason.to_owned())).collect();
        self.answer(offer);
    }

    fn answer(&mut self, offer: &ConfigOffer) {
        self.answered = offer.number;
        let state = if offer.number == self.offer.number { &self.newest } else { &offer.stable };
        self.status.revision = state.revision();
    }

    pub(super) fn has_rejected_candidate(&self, offer: &ConfigOffer) -> bool {
        offer.candidates.iter().any(|id| self.verdicts.is_rejected(*id))
    }

    /// Makes a new offer, unless it would equal the present one.
    fn renew_offer(&mut self) {
        let running = self.verdicts.running();
        let configs =
            if running.is_empty() { self.newest.clone() } else { Arc::new(self.newest.covered(&running)) };
        let candidates: Vec<u64> = running.into_iter().collect();
        let is_same = self.offer.number > 0
            && candidates == self.offer.candidates
            && configs.differing_keys(&self.offer.configs).is_empty();
        if !is_same {
            for state in [&self.accepted.0, &self.newest, &configs] {
                self.mask.learn_all(state.iter().map(|(key, item)| (key, &item.content)));
            }
            let number = self.offer.number + 1;
            let stable = self.newest.clone();
            self.offer = ConfigOffer { number, configs, stable, candidates };
        }
    }
}
