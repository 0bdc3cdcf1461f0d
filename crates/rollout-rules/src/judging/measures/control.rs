//! Compares the failed and the refused calls of a cohort with those of the stable instances, which are its *control*.
//! The evidence adds up over all stages, so this finds partial harm even at a request a second.

use super::evidence::{CallEvidence, CallWindow, Certainty, Displacement, WindowSide, sum_of};
use crate::judging::group_facts::GroupFacts;
use crate::judging::group_verdict::RuleFinding;
use crate::judging::signals::{EventSum, InstanceEvents};
use crate::observations::{RolloutMoment, WorkCounters, WorkSample};
use crate::survey::{ClassifiedInstance, count};
use crate::thresholds::control::{REFUSAL_MARGIN, WINDOW_CALLS_MIN, WINDOW_LENGTH_MIN};
use crate::thresholds::routes::HOLD_TIME_MAX;
use crate::thresholds::signals::{
    INCIDENT_FACTOR, INCIDENT_MARGIN, LIMIT_FACTOR, LIMIT_MARGIN, REFERENCE_DEVIATIONS, REFERENCE_EVENTS_MIN,
};
use crate::time::SteadyTime;
use crate::verdict::{AbortReason, ComparedCalls, Obstacle};
use domain::{CohortTag, EventCounts, Measure};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Default)]
pub(super) struct ControlComparison {
    /// Of the open window; `None` before its first work.
    began: Option<SteadyTime>,
    cohort: SideWork,
    control: SideWork,
    /// All the work of the control during the rollout.
    control_total: WorkSample,
    failures: CallEvidence,
    refusals: CallEvidence,
    /// In the present stage.
    first_suspicion: Option<SteadyTime>,
}

/// The work of each instance in the open window.
#[derive(Debug, Default)]
struct SideWork(BTreeMap<CohortTag, InstanceWork>);

#[derive(Debug, Default)]
struct InstanceWork {
    now: WorkSample,
    past: Option<Arc<WorkSample>>,
}

impl ControlComparison {
    pub(super) fn begin_stage(&mut self) {
        // The evidence stays, but only a new window lets it hold another stage.
        self.failures.certainty = Certainty::None;
        self.refusals.certainty = Certainty::None;
        self.first_suspicion = None;
    }

    pub(super) fn add(
        &mut self,
        instance: &ClassifiedInstance,
        work: &WorkSample,
        past: Option<&Arc<WorkSample>>,
    ) {
        if instance.is_in_cohort() && instance.other_changes.explain_present {
            return;
        }

        let side = if instance.is_in_cohort() { &mut self.cohort } else { &mut self.control };
        let known = side.0.entry(instance.tag()).or_default();
        known.now = std::mem::take(&mut known.now).plus(work);
        known.past = past.cloned();
    }

    /// Closes the open window if it is complete.
    pub(super) fn update(&mut self, facts: &GroupFacts<'_>, has_control: bool) {
        let moment = facts.moment;
        if !has_control || !is_compared(facts) {
            *self = Self::default();
            return;
        }

        // Both sides must cover the same seconds.
        if self.cohort.0.is_empty() && self.began.is_none() {
            self.close_control();
            return;
        }
        let began = *self.began.get_or_insert(moment.now);
        if moment.now.since(began) < WINDOW_LENGTH_MIN
            || !self.cohort.has_enough_calls()
            || !self.control.has_enough_calls()
        {
            return;
        }

        let ignores_bursts = moment.rules.ignores_bursts();
        if let Some(window) = self.window(Measure::Errors, moment) {
            self.failures.add(window, ignores_bursts);
        }
        if let Some(window) = self.window(Measure::ClientErrors, moment) {
            self.refusals.add(window, ignores_bursts);
        }
        self.close_control();
        self.cohort.0.clear();
        self.began = Some(moment.now);
    }

    /// Rule `worse_than_control`: failures or refusals abort the rollout once they are clearly more frequent than before
    /// and than on the stable instances. Weak evidence holds the stage, for at most three minutes beyond its bake.
    pub(super) fn judge(&mut self, facts: &GroupFacts<'_>, bake_end: Option<SteadyTime>) -> RuleFinding {
        let GroupFacts { group, moment, .. } = *facts;
        let Some((measure, evidence)) =
            self.with(Certainty::Certain).or_else(|| self.with(Certainty::Suspicious))
        else {
            return RuleFinding::NOTHING;
        };

        let calls = Box::new(ComparedCalls {
            group: group.name.clone(),
            measure,
            cohort: evidence.counts(|window| window.cohort),
            control: evidence.counts(|window| window.control),
        });
        let failure =
            (evidence.certainty == Certainty::Certain).then(|| AbortReason::WorseThanControl(calls.clone()));
        let earliest_abort =
            self.began.map(|began| began + WINDOW_LENGTH_MIN * count(evidence.missing_windows()));

        let first_suspicion = *self.first_suspicion.get_or_insert(moment.now);
        let is_held = moment.now < bake_end.unwrap_or(first_suspicion) + HOLD_TIME_MAX;
        RuleFinding::of_harm(
            failure,
            is_held.then_some(Obstacle::WorseThanControl(calls)),
            earliest_abort.filter(|_| is_held),
        )
    }

    pub(super) fn suspects(&self, measure: Measure) -> bool {
        self.evidence().any(|(own, evidence)| own == measure && evidence.certainty != Certainty::None)
    }

    fn with(&self, certainty: Certainty) -> Option<(Measure, &CallEvidence)> {
        self.evidence().find(|(_, evidence)| evidence.certainty == certainty)
    }

    fn evidence(&self) -> impl Iterator<Item = (Measure, &CallEvidence)> {
        [(Measure::Errors, &self.failures), (Measure::ClientErrors, &self.refusals)].into_iter()
    }

    fn close_control(&mut self) {
        for work in std::mem::take(&mut self.control.0).into_values() {
            self.control_total = std::mem::take(&mut self.control_total).plus(&work.now);
        }
    }

    /// The open window; `None` if the measure is ignored, or no earlier rate is known.
    fn window(&self, measure: Measure, moment: &RolloutMoment<'_>) -> Option<CallWindow> {
        let earlier = self.earlier_calls(measure).filter(|_| moment.judges(measure))?;
        let rate = earlier.rate();
        let margin = if measure == Measure::Errors { LIMIT_MARGIN } else { REFUSAL_MARGIN };
        let limit = (LIMIT_FACTOR * rate + margin).min(rate.midpoint(1.0));

        let cohort = self.cohort.side(measure);
        let needs_displacement = measure == Measure::ClientErrors && moment.rules.tells_scanners_from_users();
        Some(CallWindow {
            cohort,
            control: self.control.side(measure),
            limit,
            harmless: rate.midpoint(limit).max(earlier.highest_plausible_rate()),
            displacement: needs_displacement.then(|| Displacement {
                further_refusals: cohort.counts.bad as f64 - rate * cohort.counts.total as f64,
                ..self.other_responses()
            }),
        })
    }

    /// Its own past excuses a host that is always worse. An incident from which the control has recovered excuses nothing.
    fn earlier_calls(&self, measure: Measure) -> Option<EventSum> {
        let known =
            |calls: EventCounts| Some(EventSum::of(calls)).filter(|sum| sum.total >= REFERENCE_EVENTS_MIN);
        let control_now = known(calls_of(&self.control_total.work, measure));
        let control_before = known(self.control.earlier_counts(measure));
        let mut past = known(self.cohort.earlier_counts(measure)).or(control_before).or(control_now)?;

        if let Some((before, now)) = control_before.zip(control_now)
            && before.rate() > INCIDENT_FACTOR * now.rate() + INCIDENT_MARGIN
        {
            past.bad = past.total * ((past.rate() - before.rate()).max(0.0) + now.rate());
        }
        Some(past)
    }

    /// Those of the cohort. Fewer are expected if the control clearly has less traffic than before.
    fn other_responses(&self) -> Displacement {
        let control = self.control.other_responses();
        let highest_plausible = control.given + REFERENCE_DEVIATIONS * control.given.sqrt();
        let trend = (highest_plausible / control.expected.max(1.0)).min(1.0);

        let cohort = self.cohort.other_responses();
        Displacement { expected: cohort.expected * trend, ..cohort }
    }
}

impl SideWork {
    fn side(&self, measure: Measure) -> WindowSide {
        let instances = self.0.values().map(|work| judged_calls(&work.now.work, measure));
        let weighted = EventSum::weighted(instances.clone().map(InstanceEvents::of), false);
        WindowSide { counts: sum_of(instances), weighted }
    }

    fn has_enough_calls(&self) -> bool {
        sum_of(self.0.values().map(|work| calls_of(&work.now.work, Measure::Errors))).total
            >= WINDOW_CALLS_MIN
    }

    fn earlier_counts(&self, measure: Measure) -> EventCounts {
        sum_of(self.0.values().filter_map(|work| Some(calls_of(&work.past.as_ref()?.work, measure))))
    }

    /// Those of the instances with a past.
    fn other_responses(&self) -> Displacement {
        let others = |sample: &WorkSample| {
            let calls = calls_of(&sample.work, Measure::ClientErrors);
            calls.total - calls.bad
        };

        let mut sum = Displacement::default();
        for (now, past) in self.0.values().filter_map(|work| Some((&work.now, work.past.as_deref()?))) {
            sum.expected += past.per_second(others(past)) * now.work_elapsed_ms as f64 / 1000.0;
            sum.given += others(now) as f64;
            sum.earlier += others(past) as f64;
        }
        sum
    }
}

/// The counts of a whole service cannot leave out a route that a change is meant to break.
fn is_compared(facts: &GroupFacts<'_>) -> bool {
    let GroupFacts { group, moment, .. } = *facts;
    moment.rules.compares_with_control()
        && !moment.is_guard()
        && !group.has_several_services
        && moment.plan.ignore_routes.is_none()
        && facts.routes_ignored_by_others().next().is_none()
}

/// The status 429 is often the very purpose of a change, so it is harm only where most calls get it.
fn judged_calls(work: &WorkCounters, measure: Measure) -> EventCounts {
    let throttled = if work.throttled > work.finished / 2 { work.throttled } else { 0 };
    calls_of(&WorkCounters { throttled, ..work.clone() }, measure)
}

fn calls_of(work: &WorkCounters, measure: Measure) -> EventCounts {
    let bad = if measure == Measure::Errors {
        work.failed
    } else {
        work.client_errors.saturating_add(work.throttled)
    };
    EventCounts { total: work.finished, bad: bad.min(work.finished) }
}
