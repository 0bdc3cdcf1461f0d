//! One measure of one service group over time: what users see, and when it holds or aborts the rollout.

use super::comparison::WorkComparison;
use crate::judging::recent_values::ValueHistory;
use crate::observations::{RolloutMoment, WorkSample};
use crate::thresholds::calls::OUTAGE_TIME;
use crate::thresholds::measures::{CONFIRMATION_TIME, UNBROKEN_HARM_TIME};
use crate::time::SteadyTime;
use domain::{Measure, MeasurePoint, MeasureResult, MeasureVerdict, MetricValue};
use std::time::Duration;

/// Values are shown with three decimal places.
const SHOWN_STEPS: f64 = 1e3;

#[derive(Debug)]
pub(super) struct MeasureCourse {
    pub(super) result: MeasureResult,
    worse_since: Option<SteadyTime>,
    has_events_for_abort: bool,
    /// The verdict of the last stage that could give one.
    earlier_verdict: Option<MeasureVerdict>,
    history: ValueHistory,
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
            has_events_for_abort: false,
            earlier_verdict: None,
            history: ValueHistory::default(),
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
        let is_judged_here = !is_of_calls(self.result.measure);
        self.worse_since = (is_worse && is_judged_here).then(|| self.worse_since.unwrap_or(moment.now));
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

        let MeasureResult { cohort, stable, .. } = self.result;
        let point = MeasurePoint { at: moment.wall_time, cohort, stable, is_worse };
        if cohort.or(stable).is_some() && self.history.add(point, moment.now) {
            self.result.history = self.history.points().to_vec();
        }
    }

    /// Rule `confirmed_measure`: a measure that is worse at the end of the bake holds the stage, and aborts it 120
    /// seconds later. A hang holds it at once, and aborts when it has outlasted an outage, after 180 seconds at most.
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
        if self.result.measure != Measure::Hang {
            return after_bake.filter(|_| bake_end <= Some(moment.now));
        }

        let outage =
            if moment.rules.waits_out_outages() { OUTAGE_TIME.min(moment.timeout()) } else { Duration::ZERO };
        Some(after_bake.unwrap_or(SteadyTime::NEVER).clamp(since + outage, since + UNBROKEN_HARM_TIME))
    }

    pub(super) fn worse_since(&self) -> Option<SteadyTime> {
        self.worse_since
    }

    pub(super) fn has_events_for_abort(&self) -> bool {
        self.has_events_for_abort
    }
}

/// Whether the comparison of calls judges the measure.
pub(super) fn is_of_calls(measure: Measure) -> bool {
    matches!(measure, Measure::Errors | Measure::ClientErrors | Measure::Duration)
}

/// No wait is longer than the plan's timeout.
pub(crate) fn confirmation_time(moment: &RolloutMoment<'_>) -> Duration {
    if moment.rules.allows_warm_up() { CONFIRMATION_TIME.min(moment.timeout()) } else { Duration::ZERO }
}
