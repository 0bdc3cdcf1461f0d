//! One measure of one service group over time: what users see, and when it holds or aborts the rollout.

use super::comparison::WorkComparison;
use crate::observations::{RolloutMoment, WorkSample};
use crate::survey::needs_stable_instances;
use crate::thresholds::measures::{CONFIRMATION_TIME, REFUSALS_SETTLING_TIME, UNBROKEN_HARM_TIME, WINDOW};
use crate::time::SteadyTime;
use domain::{Measure, MeasurePoint, MeasureResult, MeasureVerdict, MetricValue};
use std::time::Duration;

const POINTS_MAX: usize = 30;
const POINT_INTERVAL_MIN: Duration = Duration::from_secs(5);
/// Values are shown with three decimal places.
const SHOWN_STEPS: f64 = 1e3;

#[derive(Debug)]
pub(super) struct MeasureCourse {
    pub(super) result: MeasureResult,
    worse_since: Option<SteadyTime>,
    last_worse: SteadyTime,
    has_events_for_abort: bool,
    /// The verdict of the last stage that could give one.
    earlier_verdict: Option<MeasureVerdict>,
    next_point: SteadyTime,
    point_interval: Duration,
}

impl MeasureCourse {
    pub(super) fn new(measure: Measure) -> Self {
        Self {
            result: MeasureResult {
                measure,
                verdict: MeasureVerdict::Pending,
                events: 0,
                cohort: None,
                stable: None,
                earlier: None,
                history: Vec::new(),
            },
            worse_since: None,
            last_worse: SteadyTime::START,
            has_events_for_abort: false,
            earlier_verdict: None,
            next_point: SteadyTime::START,
            point_interval: POINT_INTERVAL_MIN,
        }
    }

    pub(super) fn begin_stage(&mut self) {
        if matches!(self.result.verdict, MeasureVerdict::Passing | MeasureVerdict::Warning) {
            self.earlier_verdict = Some(self.result.verdict);
        }
    }

    pub(super) fn record(
        &mut self,
        verdict: MeasureVerdict,
        comparison: &WorkComparison,
        moment: &RolloutMoment<'_>,
    ) {
        let is_worse = verdict == MeasureVerdict::Worse;
        if is_worse {
            self.worse_since.get_or_insert(moment.now);
            self.last_worse = moment.now;
        } else if !self.is_unsettled(verdict, moment) && !self.has_just_refused(verdict, moment) {
            self.worse_since = None;
        }
        self.has_events_for_abort = is_worse && comparison.may_abort();

        let measure = self.result.measure;
        let shown = |sample: &WorkSample| {
            MetricValue::new((sample.value(measure)? * SHOWN_STEPS).round() / SHOWN_STEPS)
        };
        let is_open = matches!(verdict, MeasureVerdict::Pending | MeasureVerdict::Untested);
        self.result.verdict = self.earlier_verdict.filter(|_| is_open).unwrap_or(verdict);
        self.result.cohort = shown(&comparison.cohort);
        self.result.stable = shown(&comparison.stable);
        self.result.earlier = shown(&comparison.own_past);

        if moment.now >= self.next_point && self.result.cohort.or(self.result.stable).is_some() {
            self.add_point(is_worse, moment);
        }
    }

    /// Rule `settled_duration`: a cohort that stays slow is excused only once the stable instances have been slow for a
    /// whole window. Where some requests are quick and some slow, the median of a few jumps.
    fn is_unsettled(&self, verdict: MeasureVerdict, moment: &RolloutMoment<'_>) -> bool {
        self.result.measure == Measure::Duration
            && verdict == MeasureVerdict::Warning
            && moment.now.since(self.last_worse) <= WINDOW
            && moment.rules.lets_duration_settle()
    }

    /// Rule `settled_refusals`: with few requests, the share of 4xx responses dips below its limit by chance. One such
    /// moment must not pass the stage. Nothing aborts meanwhile, because that needs a measure that is worse now.
    fn has_just_refused(&self, verdict: MeasureVerdict, moment: &RolloutMoment<'_>) -> bool {
        self.result.measure == Measure::ClientErrors
            && verdict != MeasureVerdict::Ignored
            && moment.now.since(self.last_worse) <= REFUSALS_SETTLING_TIME
    }

    /// Rule `confirmed_measure`: a measure that is worse at the end of the bake holds the stage, and aborts it 120
    /// seconds later. Errors, a hang and 4xx responses hold it at once, and abort after 180 seconds without a break.
    /// The 120 seconds count from the end of the bake or the start of the harm, whichever is later, so a bake that
    /// begins again resets them.
    ///
    /// Returns the time of the abort, if the measure holds the stage.
    pub(super) fn abort_time(
        &self,
        bake_end: Option<SteadyTime>,
        moment: &RolloutMoment<'_>,
    ) -> Option<SteadyTime> {
        let since = self.worse_since?;
        let after_bake = bake_end.map(|end| end.max(since) + confirmation_time(moment));
        if needs_stable_instances(self.result.measure) {
            after_bake.filter(|_| bake_end <= Some(moment.now))
        } else {
            Some(after_bake.unwrap_or(SteadyTime::NEVER).min(since + UNBROKEN_HARM_TIME))
        }
    }

    pub(super) fn worse_since(&self) -> Option<SteadyTime> {
        self.worse_since
    }

    pub(super) fn has_events_for_abort(&self) -> bool {
        self.has_events_for_abort
    }

    /// The history covers the whole rollout, so it loses every other point when it is full.
    fn add_point(&mut self, is_worse: bool, moment: &RolloutMoment<'_>) {
        let MeasureResult { cohort, stable, history, .. } = &mut self.result;
        if history.len() == POINTS_MAX {
            *history = history.iter().copied().step_by(2).collect();
            self.point_interval *= 2;
        }

        history.push(MeasurePoint { at: moment.wall_time, cohort: *cohort, stable: *stable, is_worse });
        self.next_point = moment.now + self.point_interval;
    }
}

/// No wait is longer than the plan's timeout.
pub(crate) fn confirmation_time(moment: &RolloutMoment<'_>) -> Duration {
    if moment.rules.allows_warm_up() { CONFIRMATION_TIME.min(moment.timeout()) } else { Duration::ZERO }
}
