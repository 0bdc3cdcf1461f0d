//! The local copy of an environment: its stable configs and, for an instance, the candidates that cover them.

use super::{ClusterAcceptance, Pattern, ReplicaState};
use crate::failure::Failure;
use crate::output::note;
use guardian_client::follow::{CandidateVerdicts, WatchRevision};
use guardian_client::{OfferedCandidates, ReportAllowance, StaleConfigs};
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
    covered: Option<CoveredState>,
    candidates: CandidateVerdicts,
    /// Whether the process is stopping, and therefore runs no candidates.
    is_leaving: bool,
    pub(super) report_allowance: ReportAllowance,
}

/// The stable configs that candidates cover.
#[derive(Clone, Debug)]
struct CoveredState {
    stable: Arc<ReplicaState>,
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
        self.covered.as_ref().map(|covered| &covered.stable).or(self.state.as_ref())
    }

    /// The change requests whose candidates are in `state`.
    pub fn running(&self) -> BTreeSet<u64> {
        if self.is_leaving { BTreeSet::new() } else { self.candidates.running() }
    }

    /// The running requests that change a key for which the function is true.
    pub fn running_for(&self, reads: impl Fn(&str) -> bool) -> BTreeSet<u64> {
        let mut running = self.running();
        running.retain(|id| self.candidates.offered().configs(*id).any(|(key, _)| reads(key)));
        running
    }

    /// The running requests that `earlier` has not run, or has run with other documents.
    pub(super) fn new_since(&self, earlier: &Self) -> BTreeSet<u64> {
        let replaced = self.candidates.offered().replaced_since(earlier.candidates.offered());
        &self.running() - &(&earlier.running() - &replaced)
    }

    /// The running requests whose documents are stable in `next`.
    pub(super) fn promoted_in(&self, next: &Self) -> BTreeSet<u64> {
        let Some(stable) = next.stable() else { return BTreeSet::new() };
        self.running().into_iter().filter(|id| is_stable(self.candidates.offered(), *id, stable)).collect()
    }

    /// The running requests that have no verdict yet.
    pub fn untried(&self) -> BTreeSet<u64> {
        self.running().into_iter().filter(|id| !self.verdicts().contains_key(id)).collect()
    }

    /// For each change request that was tried: `Ok` if its candidates work, or the reason of their rejection.
    pub fn verdicts(&self) -> &BTreeMap<u64, Result<(), String>> {
        self.candidates.by_request()
    }

    /// Takes over the rejections of an earlier process, so that their candidates are not tried again.
    #[must_use]
    pub fn with_rejections(self, rejections: BTreeMap<u64, String>) -> Self {
        Self { candidates: CandidateVerdicts::with_rejections(rejections), ..self }
    }

    /// The configs with the candidates of only these requests.
    pub fn state_with(&self, requests: &BTreeSet<u64>) -> Option<Arc<ReplicaState>> {
        let Some(covered) = self.covered.as_ref().filter(|_| !requests.is_empty()) else {
            return self.stable().cloned();
        };
        Some(Arc::new(covered.stable.covered(self.candidates.offered(), requests, &covered.protected)))
    }

    /// Records that the candidates of these requests work, unless they were rejected or withdrawn meanwhile.
    pub fn accept(replica: &watch::Sender<Self>, requests: &BTreeSet<u64>) {
        Self::change(replica, |replica| {
            for id in &replica.running() & requests {
                if replica.candidates.accept(id) {
                    note(&format!("change request {id}: the candidate is applied"));
                }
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
        batch: WatchRevision,
        protected: &[Pattern],
        acceptance: &ClusterAcceptance,
    ) -> bool {
        self.current_at = Some(Instant::now());
        self.age_at_start = Duration::ZERO;
        let first = !mem::replace(&mut self.confirmed, true);
        let recovered = self.trouble.take().is_some();
        self.report_allowance = batch.report_allowance;
        let candidates = batch.candidates.clone();
        let state = self.state.take();
        let mut stable = self.covered.take().map(|covered| covered.stable).or(state).unwrap_or_default();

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

        let earlier = self.candidates.offered().clone();
        let is_new_offer = earlier != candidates;
        for id in earlier.requests().filter(|id| !candidates.contains(*id)) {
            let outcome = outcome(&earlier, id, &stable);
            note(&format!("change request {id}: the rollout has ended for this instance; {outcome}"));
        }
        let unreadable = self.candidates.offer(candidates.clone());
        if self.is_leaving {
            // The next process may be able to read them, and would inherit a rejection.
            self.candidates.forget(&unreadable);
        } else {
            for id in unreadable {
                note_rejection(id, candidates.error(id).unwrap_or_default());
            }
        }

        self.state = Some(stable.clone());
        if candidates.requests().next().is_some() {
            self.covered = Some(CoveredState { stable, protected: protected.into() });
            self.cover();
        }
        first || recovered || changed || accepted || is_new_offer
    }

    /// Takes the stale configs of a node, unless the copy from disk is newer. Returns whether it has.
    pub(super) fn start_stale(&mut self, stale: StaleConfigs, protected: &[Pattern]) -> bool {
        let StaleConfigs { ref node, age, revision, .. } = stale;
        let copy = self.state.clone().unwrap_or_default();
        if copy.revision > revision {
            return false;
        }
        note(&format!("warning: starting with the stale configs of {node} at revision {revision}"));

        self.state = Some(Arc::new(copy.next(stale.into(), protected)));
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
        self.candidates.withdraw();
        let Some(covered) = self.covered.take() else { return false };
        self.state = Some(covered.stable);
        true
    }

    /// Puts the running candidates into `state`. Rejects one that deletes a config which would be retained.
    fn cover(&mut self) {
        let running = self.running();
        self.state = self.state_with(&running);
        let Some(state) = &self.state else { return };
        let unusable = running.into_iter().find_map(|id| {
            let mut keys = self.candidates.offered().configs(id).map(|(key, _)| key);
            Some((id, keys.find_map(|key| Some(state.retained.get(key)?.explain(key)))?))
        });
        if let Some((id, reason)) = unusable {
            self.drop_candidates(&[id].into(), &reason);
        }
    }

    /// Returns whether one of the requests was running.
    fn drop_candidates(&mut self, requests: &BTreeSet<u64>, reason: &str) -> bool {
        // A process that is stopping runs no candidates, so its failures say nothing about them.
        let rejected = self.candidates.reject(requests.iter().copied().filter(|_| !self.is_leaving), reason);
        for id in &rejected {
            note_rejection(*id, reason);
        }
        if !rejected.is_empty() {
            self.cover();
        }
        !rejected.is_empty()
    }
}

fn note_rejection(request: u64, reason: &str) {
    note(&format!("change request {request}: the candidate is rejected: {reason}"));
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
