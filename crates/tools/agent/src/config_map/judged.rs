//! The `ConfigMap`s of an instance, as its judge sees them: the health of their workloads is part of its own.

use super::keeper::{ConfigMapDelivery, ConfigMapKeeper};
use super::record::{ROLLOUT_LIMIT, WorkloadHealth};
use super::target::ConfigMapTarget;
use super::watcher::{WorkloadFinding, WorkloadWatcher};
use crate::board::Entry;
use guardian_toolkit::follow::{Participant, Replica, ReplicaState, blamed_keys};
use guardian_toolkit::output::note;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// How long failed checks do not count after a workload was waited for. The workloads have deadlines of their own, so
/// this only has to cover the check at hand.
const WAIT_STEP: Duration = Duration::from_secs(1);

/// The `ConfigMap`s of one environment.
#[derive(Default)]
pub struct JudgedConfigMaps {
    all: Vec<JudgedConfigMap>,
    /// The keys of the running candidates that no pod has tested.
    untested: BTreeSet<String>,
}

struct JudgedConfigMap {
    target: Arc<ConfigMapTarget>,
    /// The target's index on the board.
    index: usize,
    delivery: watch::Receiver<ConfigMapDelivery>,
    finding: watch::Receiver<Option<WorkloadFinding>>,
}

impl JudgedConfigMaps {
    /// Adds the `ConfigMap` of a keeper, whose workloads have the time `limit` to roll out. Returns the task that
    /// watches them.
    pub fn add(
        &mut self,
        keeper: &ConfigMapKeeper,
        limit: Option<Duration>,
    ) -> impl Future<Output = ()> + use<> {
        let target = keeper.target.clone();
        let delivery = keeper.delivery.subscribe();
        let (findings, finding) = watch::channel(None);
        // For other targets, 0 is the default, and means that a reload has no time of its own.
        let limit = limit.filter(|limit| !limit.is_zero()).unwrap_or(ROLLOUT_LIMIT);
        let task = WorkloadWatcher::new(target.clone(), limit).run(delivery.clone(), findings);
        self.all.push(JudgedConfigMap { target, index: keeper.index, delivery, finding });
        task
    }

    pub fn has_workloads(&self) -> bool {
        self.all.iter().any(|own| !own.target.restart.is_empty())
    }

    pub fn reads(&self, key: &str) -> bool {
        self.all.iter().any(|own| own.reads(key))
    }

    /// Whether a change of this key restarts a workload.
    pub fn restarts_for(&self, key: &str) -> bool {
        self.all.iter().any(|own| own.reads(key) && !own.target.restart.is_empty())
    }

    pub fn have_handled(&self, replica: &Replica, entries: &[Entry]) -> bool {
        self.all.iter().all(|own| entries[own.index].has_handled(replica))
    }

    /// The stable configs that cannot reach the pods, each with the reason.
    pub fn rejected_keys(&self, stable: &ReplicaState, entries: &[Entry]) -> BTreeMap<String, String> {
        let mut rejected = BTreeMap::new();
        for own in &self.all {
            let Some(reason) = own.delivery.borrow().refusal.clone() else { continue };
            let wanted = stable.select(&[own.target.pattern()]);
            let accepted = entries[own.index].stable().cloned().unwrap_or_default();
            rejected.extend(blamed_keys(&wanted, &accepted, &format!("{}: {reason}", own.target.path())));
        }
        rejected
    }

    /// As [`Participant::conclude`], but the check passes only if all workloads are healthy too. `untried` has the
    /// change requests without a verdict, and `is_in_file` says whether another target has a key.
    pub fn conclude(
        &mut self,
        participant: &mut Participant,
        mut began: Instant,
        result: Result<(), String>,
        untried: &BTreeSet<u64>,
        is_in_file: impl Fn(&str) -> bool,
    ) {
        let mut waiting = None;
        let mut with_pods = Vec::new();
        for own in &self.all {
            let WorkloadFinding { delivery, began: looked_at, health } = own.finding();
            began = began.min(looked_at);
            match health {
                WorkloadHealth::Healthy { pods } => with_pods.extend((pods > 0).then_some(own)),
                WorkloadHealth::Waiting(reason) => {
                    waiting = waiting.or(Some(format!("{}: {reason}", own.target.path())));
                }
                WorkloadHealth::Failed(reason) => {
                    let reason = format!("{}: {reason}", own.target.path());
                    // A candidate that does not roll out is taken back, even from a workload that was unhealthy before.
                    let suspects = &delivery.candidates & untried;
                    if suspects.is_empty() {
                        return participant.conclude(began, Err(reason));
                    }
                    return participant.reject(&suspects, &reason);
                }
            }
        }

        if let Some(reason) = waiting {
            participant.starting(WAIT_STEP);
            return participant.conclude(began, Err(reason));
        }

        // This comes first, so that no report has the candidates as applied and tested.
        let mut untested = self.candidate_keys(participant.taken());
        untested.retain(|key| !is_in_file(key) && !with_pods.iter().any(|own| own.reads(key)));
        if untested != self.untested {
            for key in untested.difference(&self.untested) {
                note(&format!(
                    "nothing tests the candidate of {key}: no workload in `restart` has a pod with it"
                ));
            }
            participant.reporter().report_unused(untested.clone());
            self.untested = untested;
        }
        participant.conclude(began, result);
    }

    /// The keys in the `ConfigMap`s that the running candidates change.
    fn candidate_keys(&self, replica: &Replica) -> BTreeSet<String> {
        let mut keys = BTreeSet::new();
        let Some((state, stable)) = replica.state.as_ref().zip(replica.stable()) else { return keys };
        if !self.all.is_empty() && !replica.running().is_empty() {
            let all = state.configs.keys().chain(stable.configs.keys());
            let changed =
                all.filter(|key| self.reads(key) && state.configs.get(*key) != stable.configs.get(*key));
            keys.extend(changed.cloned());
        }
        keys
    }
}

impl JudgedConfigMap {
    fn reads(&self, key: &str) -> bool {
        key.starts_with(&self.target.prefix)
    }

    /// The finding for the present delivery. One for earlier content says nothing about it.
    fn finding(&self) -> WorkloadFinding {
        let delivery = self.delivery.borrow().clone();
        let finding = self.finding.borrow().clone().filter(|finding| finding.delivery == delivery);
        finding.unwrap_or_else(|| {
            let health = WorkloadHealth::Waiting("its workloads are not read yet".to_owned());
            WorkloadFinding { delivery, began: Instant::now(), health }
        })
    }
}
