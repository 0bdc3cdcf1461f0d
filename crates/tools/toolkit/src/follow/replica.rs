//! The local copy of an environment: its stable configs and, for an instance, the candidates that cover them.

use super::{ClusterAcceptance, EventBatch, Pattern, ReplicaState};
use crate::failure::Failure;
use crate::output::note;
use guardian_client::{OfferedCandidates, ReportAllowance, StaleConfigs, WatchUpdate};
use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// The local copy of an environment.
#[derive(Clone, Debug, Default)]
pub struct Replica {
    /// The configs to run, with the candidates that are not rejected; `None` if no state was ever received.
    pub state: Option<Arc<ReplicaState>>,
    /// The last time at which a server confirmed the configs.
    current_at: Option<Instant>,
    /// The age of the copy on disk or of the stale configs when this process took them.
    age_at_start: Duration,
    /// Whether this process received the configs from a server.
    confirmed: bool,
    /// Whether it has started with the stale configs of a node.
    has_started_stale: bool,
    /// The reason why the environment cannot be followed.
    pub trouble: Option<Arc<Failure>>,
    /// The number of changes to `state` and `trouble`.
    generation: u64,
    /// Present while the instance is in the cohort of a rollout.
    offer: Option<CandidateOffer>,
    /// For each change request that was tried: `Ok` if its candidates work, or the reason of their rejection.
    verdicts: BTreeMap<u64, Result<(), String>>,
    /// Whether the process is stopping, and therefore runs no candidates.
    is_leaving: bool,
    pub(super) report_allowance: ReportAllowance,
}

/// Candidates, and the stable configs that they cover.
#[derive(Clone, Debug)]
struct CandidateOffer {
    stable: Arc<ReplicaState>,
    candidates: Arc<OfferedCandidates>,
    /// See [`ReplicaState::next`].
    protected: Arc<[Pattern]>,
}

impl Replica {
    /// Creates a replica from a copy on disk. `age` is the age of the copy.
    pub fn from_copy(state: ReplicaState, age: Duration) -> Self {
        let state = Some(Arc::new(state));
        let current_at = Some(Instant::now());
        Self { state, current_at, age_at_start: age, generation: 1, ..Self::default() }
    }

    /// The time since a server last confirmed the configs; `None` without configs. Servers confirm them at least every
    /// minute.
    pub fn age(&self) -> Option<Duration> {
        self.current_at.map(|at| at.elapsed() + self.age_at_start)
    }

    /// The number of times that the configs or the failure have changed; initially 0.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// Whether the configs are from a node with a leader, and neither stale nor only from the copy on disk.
    pub fn is_confirmed(&self) -> bool {
        self.confirmed
    }

    /// Whether the configs are from a node that answered alone, and may lack the newest changes.
    pub fn is_stale(&self) -> bool {
        self.has_started_stale && !self.confirmed
    }

    /// Whether the configs are from a node, with or without a leader.
    pub fn is_from_node(&self) -> bool {
        self.has_started_stale || self.confirmed
    }

    /// Whether the first attempt to reach a server has ended, successfully or not.
    pub fn is_answered(&self) -> bool {
        self.confirmed || self.trouble.is_some()
    }

    /// The configs without candidates.
    pub fn stable(&self) -> Option<&Arc<ReplicaState>> {
        self.offer.as_ref().map(|offer| &offer.stable).or(self.state.as_ref())
    }

    /// The change requests whose candidates are in `state`.
    pub fn running(&self) -> BTreeSet<u64> {
        let offered = self.offer.iter().flat_map(|offer| offer.candidates.requests());
        offered.filter(|id| !self.is_leaving && self.verdicts.get(id).is_none_or(Result::is_ok)).collect()
    }

    /// The running requests that change a key for which the function is true.
    pub fn running_for(&self, reads: impl Fn(&str) -> bool) -> BTreeSet<u64> {
        let Some(offer) = &self.offer else { return BTreeSet::new() };
        let mut running = self.running();
        running.retain(|id| offer.candidates.configs(*id).any(|(key, _)| reads(key)));
        running
    }

    /// The running requests that `earlier` has not run, or has run with other documents.
    pub(super) fn new_since(&self, earlier: &Self) -> BTreeSet<u64> {
        let offers = self.offer.as_ref().zip(earlier.offer.as_ref());
        let replaced =
            offers.map_or_default(|(now, before)| now.candidates.replaced_since(&before.candidates));
        &self.running() - &(&earlier.running() - &replaced)
    }

    /// The running requests whose documents are stable in `next`.
    pub(super) fn promoted_in(&self, next: &Self) -> BTreeSet<u64> {
        let Some((offer, stable)) = self.offer.as_ref().zip(next.stable()) else { return BTreeSet::new() };
        self.running().into_iter().filter(|id| is_stable(&offer.candidates, *id, stable)).collect()
    }

    /// The running requests that have no verdict yet.
    pub fn untried(&self) -> BTreeSet<u64> {
        self.running().into_iter().filter(|id| !self.verdicts.contains_key(id)).collect()
    }

    /// For each change request that was tried: `Ok` if its candidates work, or the reason of their rejection.
    pub fn verdicts(&self) -> &BTreeMap<u64, Result<(), String>> {
        &self.verdicts
    }

    /// Takes over the rejections of an earlier process, so that their candidates are not tried again.
    #[must_use]
    pub fn with_rejections(self, rejections: BTreeMap<u64, String>) -> Self {
        Self { verdicts: rejections.into_iter().map(|(id, reason)| (id, Err(reason))).collect(), ..self }
    }

    /// The configs with the candidates of only these requests.
    pub fn state_with(&self, requests: &BTreeSet<u64>) -> Option<Arc<ReplicaState>> {
        let Some(offer) = self.offer.as_ref().filter(|_| !requests.is_empty()) else {
            return self.stable().cloned();
        };
        Some(Arc::new(offer.stable.covered(&offer.candidates, requests, &offer.protected)))
    }

    /// Records that the candidates of these requests work, unless they were rejected or withdrawn meanwhile.
    pub fn accept(replica: &watch::Sender<Self>, requests: &BTreeSet<u64>) {
        Self::change(replica, |replica| {
            for id in replica.untried().intersection(requests) {
                note(&format!("change request {id}: the candidate is applied"));
                replica.verdicts.insert(*id, Ok(()));
            }
            false
        });
    }

    /// Takes the candidates of these requests out of `state` for good.
    pub fn reject(replica: &watch::Sender<Self>, requests: &BTreeSet<u64>, reason: &str) {
        Self::change(replica, |replica| replica.drop_candidates(requests, reason));
    }

    /// Takes all candidates out of `state` without rejecting them. Returns whether there were any.
    pub fn leave(replica: &watch::Sender<Self>) -> bool {
        Self::change(replica, |replica| {
            let had_candidates = !replica.running().is_empty();
            replica.is_leaving = true;
            replica.state = replica.stable().cloned();
            had_candidates
        })
    }

    /// Changes a replica, and notifies its receivers if the function returns `true`.
    pub(super) fn change(replica: &watch::Sender<Self>, change: impl FnOnce(&mut Self) -> bool) -> bool {
        replica.send_if_modified(|replica| {
            let changed = change(replica);
            replica.generation += u64::from(changed);
            changed
        })
    }

    /// Applies a complete revision. Returns whether more than the revision has changed.
    pub(super) fn receive(
        &mut self,
        batch: EventBatch,
        candidates: Arc<OfferedCandidates>,
        protected: &[Pattern],
        acceptance: &ClusterAcceptance,
    ) -> bool {
        self.current_at = Some(Instant::now());
        self.age_at_start = Duration::ZERO;
        let first = !mem::replace(&mut self.confirmed, true);
        let recovered = self.trouble.take().is_some();
        let (mut stable, earlier) = match (self.offer.take(), self.state.take()) {
            (Some(offer), _) => (offer.stable, offer.candidates),
            (None, state) => (state.unwrap_or_default(), Arc::default()),
        };
        // Often only the revision has changed. In that case, skip rebuilding the state.
        let changed = batch.whole
            || !batch.changes.is_empty()
            || *batch.origin != stable.origin
            || *batch.unreadable != stable.unreadable;
        for error in
            batch.unreadable.values().filter(|error| stable.unreadable.get(&error.key) != Some(error))
        {
            note(&error.detail);
        }
        if changed {
            stable = Arc::new(stable.next(batch, protected));
        } else {
            Arc::make_mut(&mut stable).revision = batch.revision;
        }
        let accepted = acceptance.take(&stable.origin.cluster_id);
        if accepted {
            Arc::make_mut(&mut stable).accept(protected);
        }
        let is_new_offer = earlier != candidates;
        for id in earlier.requests().filter(|id| !candidates.contains(*id)) {
            let outcome = outcome(&earlier, id, &stable);
            note(&format!("change request {id}: the rollout has ended for this instance; {outcome}"));
        }
        let replaced = candidates.replaced_since(&earlier);
        self.verdicts.retain(|id, _| candidates.contains(*id) && !replaced.contains(id));
        self.state = Some(stable.clone());
        if candidates.requests().next().is_some() {
            self.offer = Some(CandidateOffer { stable, candidates, protected: protected.into() });
            self.cover();
        }
        first || recovered || changed || accepted || is_new_offer
    }

    /// Takes the stale configs of a node, unless the copy from disk is newer. Returns whether it has.
    pub(super) fn start_stale(&mut self, stale: StaleConfigs, protected: &[Pattern]) -> bool {
        let StaleConfigs { node, age, origin, revision, configs, unreadable, .. } = stale;
        let copy = self.state.clone().unwrap_or_default();
        if copy.revision > revision {
            return false;
        }
        note(&format!("warning: starting with the stale configs of {node} at revision {revision}"));

        let changes = configs.into_iter().map(|put| WatchUpdate::Put(put.into())).collect();
        let batch = EventBatch {
            whole: true,
            changes,
            revision,
            origin: origin.into(),
            unreadable: unreadable.into(),
        };
        self.state = Some(Arc::new(copy.next(batch, protected)));
        self.age_at_start = self.age().map_or(age, |of_copy| of_copy.min(age));
        self.current_at = Some(Instant::now());
        self.has_started_stale = true;
        true
    }

    /// Returns to the stable configs until a server offers the candidates again. Returns whether there were any.
    pub(super) fn withdraw(&mut self) -> bool {
        for id in self.running() {
            note(&format!(
                "change request {id}: the cluster refuses the watch; the stable configs apply, with the change if it passed"
            ));
        }
        self.verdicts.retain(|_, verdict| verdict.is_err());
        let Some(offer) = self.offer.take() else { return false };
        self.state = Some(offer.stable);
        true
    }

    /// Puts the running candidates into `state`. Rejects one that is unreadable, or deletes a config which would be
    /// retained.
    fn cover(&mut self) {
        let running = self.running();
        self.state = self.state_with(&running);
        let (Some(offer), Some(state)) = (&self.offer, &self.state) else { return };
        let unusable = running.into_iter().find_map(|id| {
            if let Some(error) = offer.candidates.error(id) {
                return Some((id, error.to_owned()));
            }
            let mut keys = offer.candidates.configs(id).map(|(key, _)| key);
            Some((id, keys.find_map(|key| Some(state.retained.get(key)?.explain(key)))?))
        });
        if let Some((id, reason)) = unusable {
            self.drop_candidates(&[id].into(), &reason);
        }
    }

    /// Returns whether one of the requests was running.
    fn drop_candidates(&mut self, requests: &BTreeSet<u64>, reason: &str) -> bool {
        let Some(offer) = &self.offer else { return false };
        let rejected = &offer.candidates.inseparable(requests.iter().copied()) & &self.running();
        for id in &rejected {
            note(&format!("change request {id}: the candidate is rejected: {reason}"));
            self.verdicts.insert(*id, Err(reason.to_owned()));
        }
        if !rejected.is_empty() {
            self.cover();
        }
        !rejected.is_empty()
    }
}

fn is_stable(candidates: &OfferedCandidates, request: u64, stable: &ReplicaState) -> bool {
    candidates.configs(request).all(|(key, candidate)| {
        let present = stable.configs.get(key).filter(|_| !stable.retained.contains_key(key));
        candidate.map(|config| &config.content) == present.map(|config| &config.content)
    })
}

/// How a rollout has ended. The stream does not say it, but the state that ends a candidate has its documents if it passed.
/// The candidate of a guard has the documents from before the change, so its becoming stable is an undo.
fn outcome(candidates: &OfferedCandidates, request: u64, stable: &ReplicaState) -> &'static str {
    if candidates.error(request).is_some() {
        "the stable configs apply, with the change if it passed"
    } else if is_stable(candidates, request, stable) {
        "its candidate is now stable"
    } else {
        "the change was aborted or taken from this instance, and the stable configs apply"
    }
}
