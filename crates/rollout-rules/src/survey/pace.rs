//! The pace: how many instances of each service may be unavailable for a change at one time. Every node gives the same
//! answer for the same reports, so instances can return after an abort without a leader.

use super::grouping::is_single_instance;
use super::health::{has_recovered, serves_earlier_configs, symptom};
use crate::observations::{InstanceHistory, PacedChanges, elapsed};
use crate::rule_set::RuleSet;
use crate::thresholds::instances::LOST_AFTER;
use crate::thresholds::stages::UNHEALTHY_SWITCH_TIME;
use crate::time::SteadyTime;
use domain::{ChangeRequest, CohortTag, Sickness, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub struct EnvironmentPace {
    pub(super) services: Vec<PaceRoom>,
    /// In the order of the instances.
    pub(super) instances: Vec<InstancePace>,
    /// The instances that must restart to give up a change, but not yet.
    pub waiting: BTreeSet<CohortTag>,
}

/// The room for changes in one service.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PaceRoom {
    pub(crate) limit: usize,
    pub(crate) free: usize,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct InstancePace {
    /// The index of its service's [`PaceRoom`].
    pub(crate) service: usize,
    /// Whether the percentage applies to it.
    is_healthy: bool,
    pub(crate) is_unavailable: bool,
    /// Whether it must restart to give up a change that was aborted or undone.
    pub(super) is_returning: bool,
}

impl EnvironmentPace {
    /// Rule `pace`: at most `max_unavailable_percent` of a service's healthy instances may be unavailable, but one always
    /// may. That holds over all rollouts together, with the lowest of their percentages.
    pub fn new(
        instances: &[InstanceHistory],
        changes: &PacedChanges<'_>,
        rules: RuleSet,
        now: SteadyTime,
        wall_time: Timestamp,
    ) -> Self {
        let requests =
            changes.rolling.iter().copied().chain(changes.recalled.iter().map(|change| change.request));
        let percent =
            requests.filter_map(|request| Some(request.plan.as_ref()?.pace_percent())).min().unwrap_or(100);

        let mut pace = Self { instances: vec![InstancePace::default(); instances.len()], ..Self::default() };
        for (service, indexes) in by_service(instances).into_iter().enumerate() {
            let mut healthy = 0;
            let mut unavailable = 0;
            let mut returning = BTreeSet::new();
            for index in indexes {
                let own = InstancePace::of(&instances[index], service, changes, rules, now, wall_time);
                healthy += usize::from(own.is_healthy);
                unavailable += usize::from(own.is_unavailable);
                returning.extend(own.is_returning.then_some(instances[index].tag));
                pace.instances[index] = own;
            }

            // Returning instances get the room before any rollout does.
            let limit = (healthy * usize::from(percent) / 100).max(1);
            let free = limit.saturating_sub(unavailable);
            pace.services.push(PaceRoom { limit, free: free.saturating_sub(returning.len()) });
            pace.waiting.extend(returning.into_iter().skip(free));
        }
        pace
    }
}

impl InstancePace {
    fn of(
        instance: &InstanceHistory,
        service: usize,
        changes: &PacedChanges<'_>,
        rules: RuleSet,
        now: SteadyTime,
        wall_time: Timestamp,
    ) -> Self {
        let process = instance.process();
        let symptom = symptom(instance, now);
        let has_served = process.starting_since.is_none_or(|start| start > process.began);
        let is_healthy =
            (instance.is_present() && has_served && symptom.is_none()) || serves_earlier_configs(instance);

        let was_available = is_healthy || (instance.is_present() && symptom == Some(Sickness::Restarting));
        let is_reloading = was_available && has_served && process.starting_since.is_some();
        let is_unavailable = (is_reloading && rules.shares_pace())
            || changes.rolling.iter().any(|request| is_switching(instance, request, wall_time));

        // Rule `paced_return`: only an instance that serves, and must restart, waits to give up a change.
        let is_returning = (is_healthy || has_recovered(instance))
            && !is_unavailable
            && instance.report().vitals.reloads_by_restart
            && changes.recalled.iter().any(|change| change.is_run_by(instance.report()));
        Self { service, is_healthy, is_unavailable, is_returning }
    }
}

/// The indexes of the instances of each service. All services with a single instance count as one.
fn by_service(instances: &[InstanceHistory]) -> Vec<Vec<usize>> {
    let mut by_key: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (index, instance) in instances.iter().enumerate() {
        by_key.entry(instance.latest.service()).or_default().push(index);
    }

    let (singles, mut services): (Vec<_>, Vec<_>) = by_key
        .into_values()
        .partition(|indexes| is_single_instance(indexes.iter().map(|index| &instances[*index])));
    services.push(singles.concat());
    services
}

/// Whether the instance was admitted to this rollout while it served, and has not answered yet.
fn is_switching(instance: &InstanceHistory, request: &ChangeRequest, wall_time: Timestamp) -> bool {
    let cohort = request.rollout.as_ref().and_then(|rollout| rollout.cohort.as_ref());
    let Some(place) = cohort.and_then(|cohort| cohort.members.get(&instance.tag)) else { return false };
    let latest = &instance.latest;
    let has_answered = latest.report.changes.contains_key(&request.id.number);
    let is_lost = latest.silent >= LOST_AFTER && !instance.is_node_unheard;
    if has_answered || is_lost || latest.has_left {
        return false;
    }

    let was_ever_ready = instance.processes.iter().any(|process| !process.was_never_ready);
    let was_serving = place.sickness.is_none_or(|cause| {
        cause == Sickness::Failing
            && instance.is_present()
            && !latest.report.is_failing()
            && elapsed(place.at, wall_time) < UNHEALTHY_SWITCH_TIME
    });

    // A successor starts with the candidate, so it is not the rollout that takes it away.
    let is_starting_successor = instance.process().starting_since == Some(instance.process().began)
        && instance.attempts_of(request.id.number).any(|attempt| attempt.applied.is_some());
    was_ever_ready && was_serving && !is_starting_successor
}
