//! Tells an outage from a change where no stable instance is left: in the last stage, and in the guard. An outage
//! strikes all instances at one moment. A change strikes those that have just got it, or each after the same delay.
//!
//! A change can also strike all at once, as when it exhausts a database. So this only delays an abort.

use crate::observations::RolloutMoment;
use crate::survey::ClassifiedInstance;
use crate::thresholds::signals::{ONE_MOMENT, ONSET_BAD_EVENTS, ONSET_RATE_MIN, WITNESS_IDLE_MAX};
use crate::time::{SteadyTime, seconds};
use domain::{CohortTag, EventCounts};
use std::collections::BTreeMap;

/// In a large cohort, one in so many instances may have begun to fail earlier by chance.
const INSTANCES_PER_EARLY_ONSET: usize = 10;

/// When each instance of the cohort began to fail in one signal.
#[derive(Debug, Default)]
pub(super) struct FailureOnsets {
    instances: BTreeMap<CohortTag, InstanceOnset>,
    state: OutageState,
}

#[derive(Debug, Default)]
struct InstanceOnset {
    /// Its recent bad events beyond the limit.
    excess: f64,
    failing_since: Option<SteadyTime>,
    last_event: SteadyTime,
    has_passed_bake: bool,
}

#[derive(Clone, Copy, Debug, Default)]
enum OutageState {
    #[default]
    NotSeen,
    Since(SteadyTime),
    /// A change whose failures come and go must not be excused each time.
    Over {
        began: SteadyTime,
    },
}

impl FailureOnsets {
    pub(super) fn add(
        &mut self,
        instance: &ClassifiedInstance,
        events: EventCounts,
        limit: f64,
        moment: &RolloutMoment<'_>,
    ) {
        if events.total == 0 || !moment.rules.waits_out_simultaneous_failure() {
            return;
        }

        let onset = self.instances.entry(instance.tag()).or_default();
        onset.last_event = moment.now;
        onset.has_passed_bake = has_passed_bake(instance, moment);

        let limit = limit.max(ONSET_RATE_MIN);
        onset.excess =
            (onset.excess + events.bad as f64 - limit * events.total as f64).clamp(0.0, ONSET_BAD_EVENTS);

        if onset.excess >= ONSET_BAD_EVENTS {
            onset.failing_since.get_or_insert(moment.now);
        } else if onset.excess <= 0.0 {
            onset.failing_since = None;
        }
    }

    /// `has_errors` says whether the signal is suspicious or has failed, and `is_certain` whether chance is ruled out.
    pub(super) fn observe(&mut self, has_errors: bool, is_certain: bool, moment: &RolloutMoment<'_>) {
        self.instances.retain(|_, onset| moment.now.since(onset.last_event) < WITNESS_IDLE_MAX);

        self.state = match self.state {
            OutageState::NotSeen if is_certain && moment.is_cohort_open() && self.are_simultaneous() => {
                OutageState::Since(moment.now)
            }
            OutageState::Since(began) if !has_errors => OutageState::Over { began },
            unchanged => unchanged,
        };
    }

    /// Whether failures last that began at one moment.
    pub(super) fn is_outage(&self) -> bool {
        matches!(self.state, OutageState::Since(_))
    }

    pub(super) fn outage_began(&self) -> Option<SteadyTime> {
        match self.state {
            OutageState::NotSeen => None,
            OutageState::Since(began) | OutageState::Over { began } => Some(began),
        }
    }

    /// Rule `simultaneous_failure`: most instances have begun to fail at one moment, and so have most of those that had
    /// passed a bake. That may be a single one.
    fn are_simultaneous(&self) -> bool {
        let mut onsets: Vec<_> = self.instances.values().filter_map(|onset| onset.failing_since).collect();
        onsets.sort_unstable();
        let Some(first) = onsets.get(onsets.len() / INSTANCES_PER_EARLY_ONSET) else { return false };

        let strikes_most = |counts: fn(&InstanceOnset) -> bool| {
            let witnesses = self.instances.values().filter(|onset| counts(onset));
            let struck = witnesses
                .clone()
                .filter(|onset| onset.failing_since.is_some_and(|since| since.since(*first) <= ONE_MOMENT));
            2 * struck.count() > witnesses.count()
        };
        strikes_most(|_| true) && strikes_most(|onset| onset.has_passed_bake)
    }
}

/// Whether it had the change for the bake of an earlier stage.
fn has_passed_bake(instance: &ClassifiedInstance, moment: &RolloutMoment<'_>) -> bool {
    let passed = moment.plan.stages.iter().take(moment.stage_number().saturating_sub(1));
    let shortest_bake = passed.map(|stage| stage.bake_seconds).filter(|bake| *bake > 0).min();

    let admitted = instance.membership.admitted;
    admitted.zip(shortest_bake).is_some_and(|(at, bake)| at + seconds(bake) <= moment.stage_began)
}
