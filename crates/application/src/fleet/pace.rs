//! How many instances of each service are taking a change, over all rollouts, and whose turn it is to return after an
//! abort or an undo. Pure, so every node gives the same answer for the same reports.

use super::history::{InstanceHistory, is_single};
use super::report::{CandidateVerdict, InstanceHealth, InstanceReport, LOST_AFTER};
use super::time::Micros;
use crate::planted::RolloutFault;
use domain::{
    ChangeRequest, CohortSeat, CohortTag, Ending, EnvironmentId, GuardState, Revision, Sickness, State,
    Timestamp,
};
use std::collections::{BTreeMap, BTreeSet};

/// For how long a sick member that still works may keep others waiting, in milliseconds.
const SICK_SLOT_MS: i64 = 60_000;

/// A change that was aborted or undone.
#[derive(Clone, Copy)]
pub(crate) struct RecalledChange<'a> {
    request: &'a ChangeRequest,
    at: Timestamp,
    /// The revisions that applied and undid it; `None` after an abort.
    stable: Option<(Revision, Revision)>,
}

impl<'a> RecalledChange<'a> {
    pub(crate) fn of(request: &'a ChangeRequest) -> Option<Self> {
        let end = request.end.as_ref().filter(|_| request.rollout.is_some())?;
        if end.ending != Ending::Applied {
            return Some(Self { request, at: end.at, stable: None });
        }
        let guard = request.guard().filter(|guard| guard.state == GuardState::Undone)?;
        Some(Self { request, at: guard.ends_at, stable: Some((end.revision, guard.revision)) })
    }

    /// Those whose instances still take turns to return. After the timeout of its plan, nobody waits any longer.
    pub(super) fn paced(state: &'a State, environment: &EnvironmentId, now: Timestamp) -> Vec<Self> {
        let is_paced = |one: &Self| {
            let timeout = one.request.plan.as_ref().map_or(0, |plan| plan.timeout_seconds);
            now.0.saturating_sub(one.at.0) < i64::from(timeout) * 1000
                && one.request.environments.contains(&environment.name)
                && one.request.rollout.as_ref().is_some_and(|rollout| !rollout.returns_at_once)
        };
        state.changes(&environment.project).filter_map(Self::of).filter(is_paced).collect()
    }

    pub(crate) fn is_run_by(&self, report: &InstanceReport) -> bool {
        let number = self.request.id.number;
        report.changes.get(&number) == Some(&CandidateVerdict::Applied)
            || report.vitals.pending.contains(&number)
            || self.stable.is_some_and(|(applied, undone)| {
                let mut keys = self.request.changed_layers().map(|layer| &layer.key);
                (applied..undone).contains(&report.applied) && keys.any(|key| report.reads.covers(key))
            })
    }
}

/// The instances of one service, or all single instances of an environment.
#[derive(Debug, Default)]
struct ServiceLoad {
    healthy: usize,
    unavailable: usize,
    /// Those that must restart to give up a change.
    returning: BTreeSet<CohortTag>,
}

/// The room for changes in one service.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PaceSlots {
    pub(crate) limit: usize,
    pub(crate) free: usize,
}

/// Where one instance stands in the pace.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PacePlace {
    /// An index into [`EnvironmentPace::services`].
    pub(crate) service: usize,
    pub(crate) is_unavailable: bool,
    pub(crate) is_returning: bool,
}

#[derive(Debug, Default)]
pub(crate) struct EnvironmentPace {
    pub(crate) services: Vec<PaceSlots>,
    /// In the order of the instances.
    pub(crate) places: Vec<PacePlace>,
    /// The instances that must not restart yet.
    pub(super) waiting: BTreeSet<CohortTag>,
}

impl EnvironmentPace {
    /// `asking` is the rollout that wants to admit members.
    pub(crate) fn new(
        state: &State,
        environment: &EnvironmentId,
        instances: &[InstanceHistory],
        asking: Option<u64>,
        now: Micros,
        time: Timestamp,
    ) -> Self {
        let is_alone = RolloutFault::PaceOfOneRollout.is_planted();
        let rolling: Vec<_> =
            state.rollouts_in(environment).filter(|one| !is_alone || Some(one.id.number) == asking).collect();
        let recalled = RecalledChange::paced(state, environment, time);
        let plans = rolling.iter().copied().chain(recalled.iter().map(|one| one.request));
        let percent = plans.filter_map(|one| Some(one.plan.as_ref()?.pace_percent())).min().unwrap_or(100);

        // The index 0 is for services with one instance.
        let mut loads = vec![ServiceLoad::default()];
        let mut services: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (at, one) in instances.iter().enumerate() {
            services.entry(one.seen.service()).or_default().push(at);
        }
        let mut indexes = vec![0; instances.len()];
        for all in services.values().filter(|all| !is_single(all.iter().map(|at| &instances[*at]))) {
            for at in all {
                indexes[*at] = loads.len();
            }
            loads.push(ServiceLoad::default());
        }
        let mut pace = Self::default();
        for (one, service) in instances.iter().zip(indexes) {
            let process = one.process();
            let report = &one.seen.report;
            let has_served = process.starting.is_none_or(|since| since > process.began);
            let is_healthy =
                one.is_present() && has_served && one.sickness(now).is_none() || one.serves_old_configs();
            let is_unavailable = (process.starting.is_some()
                && has_served
                && !is_alone
                && (is_healthy || one.is_present() && one.sickness(now) == Some(Sickness::Restarting)))
                || rolling.iter().any(|request| is_taking(one, request, time));
            let is_returning = (is_healthy || one.has_recovered())
                && !is_unavailable
                && report.vitals.reloads_by_restart
                && recalled.iter().any(|change| change.is_run_by(report));
            let load = &mut loads[service];
            load.healthy += usize::from(is_healthy);
            load.unavailable += usize::from(is_unavailable);
            load.returning.extend(is_returning.then_some(one.tag));
            pace.places.push(PacePlace { service, is_unavailable, is_returning });
        }
        for load in loads {
            let limit = (load.healthy * usize::from(percent) / 100).max(1);
            let free = limit.saturating_sub(load.unavailable);
            pace.services.push(PaceSlots { limit, free: free.saturating_sub(load.returning.len()) });
            pace.waiting.extend(load.returning.into_iter().skip(free));
        }
        pace
    }
}

/// Whether the instance was admitted while it worked, and has not answered yet.
fn is_taking(one: &InstanceHistory, request: &ChangeRequest, time: Timestamp) -> bool {
    let has_slot = |seat: &CohortSeat| {
        let is_working =
            one.is_present() && !matches!(one.seen.report.vitals.health, Some(InstanceHealth::Failing(_)));
        seat.sickness.is_none_or(|why| {
            why == Sickness::Failing && is_working && time.0.saturating_sub(seat.at.0) < SICK_SLOT_MS
        })
    };
    let cohort = request.rollout.as_ref().and_then(|rollout| rollout.cohort.as_ref());
    let trials = || one.processes.iter().filter_map(|process| process.trials.get(&request.id.number));
    !one.seen.has_left && !one.processes.iter().all(|process| process.was_never_ready) && (one.seen.silent < LOST_AFTER || one.is_unheard)
        && cohort.and_then(|cohort| cohort.members.get(&one.tag)).is_some_and(has_slot)
        && !one.seen.report.changes.contains_key(&request.id.number)
        // The successor of a member starts with the candidate, so the rollout does not take it away.
        && (one.process().starting != Some(one.process().began) || trials().all(|trial| trial.applied.is_none()))
}
