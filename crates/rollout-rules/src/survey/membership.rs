//! Whether an instance is in the cohort, and whether it was already unhealthy before it got the candidate.

use super::earlier_crashes::has_crashed_before;
use super::health::symptom;
use super::pace::InstancePace;
use super::starts::{StartRole, was_crashing_before};
use crate::observations::{InstanceHistory, RolloutMoment};
use crate::thresholds::instances::{CATCH_UP_TIME, PROMPT_INSTANCES_MAX, REPORT_WAIT_MAX, ROUND_TRIP_TIME};
use crate::thresholds::stages::REMOVAL_MEMORY;
use crate::time::SteadyTime;
use domain::{AwaitedService, CohortTag, Revision, Sickness, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(crate) struct CohortMembership {
    /// `None` outside the cohort.
    pub(crate) admitted: Option<SteadyTime>,
    /// `Some` if it was healthy, and was removed from the cohort in this stage.
    pub(crate) former: Option<FormerPlace>,
    /// Why it is unhealthy; in the cohort, why it was before its admission.
    pub(crate) unhealthy: Option<Sickness>,
    /// Whether it is busy with an earlier change, and may yet turn out healthy or stuck.
    pub(crate) is_catching_up: bool,
    /// Whether it has crashed lately without the candidate. See the rule `own_crashes`.
    pub(crate) has_crashed_before: bool,
    /// `None` unless it reads the guarded change at its start.
    pub(crate) start_role: Option<StartRole>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct FormerPlace {
    pub(super) admitted: SteadyTime,
    pub(super) removed: SteadyTime,
}

/// What the leader remembers about single instances, beyond the replicated cohort.
#[derive(Debug, Default)]
pub(crate) struct InstanceMemory {
    /// Those that a stage has gone on without. See the rule `tolerated_instances`.
    stuck: BTreeSet<CohortTag>,
    former: BTreeMap<CohortTag, FormerPlace>,
    /// Those whose service is known to be no job.
    pub(crate) long_lived: BTreeSet<CohortTag>,
    /// The nodes keep only the last few processes, so further crashes would hide the one without the candidate.
    pub(crate) crashed_before: BTreeSet<CohortTag>,
    /// By service. See the rule `start_in_outage`.
    pub(crate) outage_ends: BTreeMap<AwaitedService, SteadyTime>,
}

impl CohortMembership {
    /// Rule `already_unhealthy`: an instance is judged by its health before it got the candidate.
    ///
    /// `missing_change` is the last stable change that it has not applied.
    pub(super) fn of(
        instance: &InstanceHistory,
        pace: InstancePace,
        missing_change: Option<Revision>,
        catch_up_time: Duration,
        moment: &RolloutMoment<'_>,
        memory: &InstanceMemory,
    ) -> Self {
        let admitted = admission(instance, moment).map(|at| moment.steady(at));
        let is_behind = missing_change.is_some_and(|missing| missing < moment.rollout.revision)
            && instance.is_present()
            && instance.process().starting_since.is_none();

        let remembered = memory.stuck.contains(&instance.tag).then_some(Sickness::Stuck);
        let unhealthy = if let Some(admitted) = admitted {
            remembered
                .or(moment.place_of(instance.tag).and_then(|place| place.sickness))
                .or(was_unready_at(instance, admitted).then_some(Sickness::Failing))
        } else {
            let is_stuck =
                is_behind && !pace.is_returning && moment.now.since(moment.rollout_began()) >= catch_up_time;
            remembered
                .or(symptom(instance, moment.now))
                // Rule `victims`: an instance that an aborted change still harms would excuse the retry of that change.
                .or(instance.is_victim().then_some(Sickness::Failing))
                .or(is_stuck.then_some(Sickness::Stuck))
        };

        Self {
            admitted,
            former: memory.former.get(&instance.tag).copied(),
            unhealthy: unhealthy
                .filter(|cause| *cause == Sickness::Silent || moment.rules.excuses_already_unhealthy()),
            is_catching_up: (is_behind || pace.is_returning) && unhealthy.is_none(),
            has_crashed_before: memory.crashed_before.contains(&instance.tag)
                || has_crashed_before(instance, admitted, moment),
            start_role: None,
        }
    }

    /// Its start admits it, whatever its place was in the stages.
    pub(super) fn by_start(instance: &InstanceHistory, role: StartRole, now: SteadyTime) -> Self {
        let (admitted, unhealthy) = match role {
            StartRole::Earlier => (None, symptom(instance, now)),
            StartRole::Started(at) => {
                (Some(at), was_crashing_before(instance, at).then_some(Sickness::Restarting))
            }
        };
        Self {
            admitted,
            former: None,
            unhealthy,
            is_catching_up: false,
            has_crashed_before: false,
            start_role: Some(role),
        }
    }
}

impl InstanceMemory {
    pub(crate) fn begin_stage(&mut self) {
        self.former.clear();
    }

    pub(crate) fn mark_stuck(&mut self, instance: CohortTag) {
        self.stuck.insert(instance);
    }

    /// Takes the instances that are removed from the cohort now, with the times of their admission.
    pub(crate) fn record_removals(
        &mut self,
        removals: impl Iterator<Item = (CohortTag, SteadyTime)>,
        now: SteadyTime,
    ) {
        self.former.retain(|_, place| now.since(place.removed) < REMOVAL_MEMORY);
        self.former.extend(removals.map(|(tag, admitted)| (tag, FormerPlace { admitted, removed: now })));
    }
}

/// For how long into a rollout the instances of an environment may lack an earlier change. One whose report only waits
/// must not count as stuck: it would get the candidate outside the pace, and its failure would be excused.
pub(super) fn catch_up_time(instances: &[InstanceHistory], moment: &RolloutMoment<'_>) -> Duration {
    let half_timeout = moment.timeout() / 2;
    let mut present = instances.iter().filter(|instance| instance.is_present());
    if present.nth(PROMPT_INSTANCES_MAX).is_some() {
        half_timeout.clamp(REPORT_WAIT_MAX + ROUND_TRIP_TIME, REPORT_WAIT_MAX + CATCH_UP_TIME)
    } else {
        half_timeout.min(CATCH_UP_TIME)
    }
}

fn admission(instance: &InstanceHistory, moment: &RolloutMoment<'_>) -> Option<Timestamp> {
    moment.place_of(instance.tag).map(|place| place.at).or(moment.cohort()?.opened_at)
}

/// A health check that fails from the start looks like a slow start, until the process is ready or fails anew.
fn was_unready_at(instance: &InstanceHistory, admitted: SteadyTime) -> bool {
    let process = instance.process();
    process.was_never_ready
        && process.began < admitted
        && process.end.is_none()
        && process.attempts.values().all(|attempt| !attempt.has_rejected)
}
