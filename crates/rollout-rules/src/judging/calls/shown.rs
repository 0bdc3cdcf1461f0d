//! What users see of the comparison. No decision depends on this, except on the number of events in a stage.

use super::evidence::{SideCalls, rate_of};
use super::series::{CallSeries, CallWindow};
use crate::judging::recent_values::ValueHistory;
use crate::observations::{CallCounts, CallKind, RolloutMoment};
use crate::thresholds::calls::PAST_CALLS_MIN;
use domain::{LabelName, MeasurePoint, MetricValue, SignalResult, SignalVerdict, TimedValue};
use std::collections::VecDeque;

/// Rates are shown with five decimal places.
const SHOWN_RATE_STEPS: f64 = 1e5;
/// The recent rate is that of so many windows with calls, and of the open one.
const RECENT_WINDOWS: usize = 6;

#[derive(Debug, Default)]
pub(super) struct SeriesChart {
    open: CallWindow,
    recent: VecDeque<CallWindow>,
    /// The closed windows of the cohort, in the whole rollout and in the earlier stages.
    cohort_total: SideCalls,
    before_stage: SideCalls,
    /// The calls since the last point of the history.
    unplotted: CallWindow,
    pub(super) history: ValueHistory,
}

impl SeriesChart {
    pub(super) fn update(
        &mut self,
        window: CallWindow,
        closes: bool,
        is_worse: bool,
        moment: &RolloutMoment<'_>,
    ) {
        self.open = if closes { CallWindow::default() } else { window };
        if !closes || !(window.cohort.has_calls() || window.control.has_calls()) {
            return;
        }

        self.cohort_total = self.cohort_total + window.cohort;
        self.recent.truncate(RECENT_WINDOWS - 1);
        self.recent.push_front(window);

        self.unplotted = self.unplotted.plus(&window);
        let (cohort, stable) = (rate(self.unplotted.cohort), rate(self.unplotted.control));
        if self.history.add(MeasurePoint { at: moment.wall_time, cohort, stable, is_worse }, moment.now) {
            self.unplotted = CallWindow::default();
        }
    }

    pub(super) fn begin_stage(&mut self) {
        self.before_stage = self.cohort();
    }

    /// All calls of the cohort in the rollout.
    pub(super) fn cohort(&self) -> SideCalls {
        self.cohort_total + self.open.cohort
    }
}

pub(super) fn signal_result(name: &LabelName, series: &CallSeries, earlier: &CallCounts) -> SignalResult {
    let chart = &series.chart;
    let recent = chart.recent.iter().fold(chart.open, CallWindow::plus);
    let stage = chart.cohort() - chart.before_stage;
    let limit = series.reference.map(|reference| reference.limit(recent.cohort));

    // A signal that is above its limit, over the stage or lately, is not shown as passing.
    let worse = if stage.rate() > recent.cohort.rate() { stage } else { recent.cohort };
    let (verdict, shown_calls) = match series.trouble {
        Some(trouble) if trouble.is_shared => (SignalVerdict::Shared, trouble.compared.cohort),
        Some(trouble) => (SignalVerdict::Failing, trouble.compared.cohort),
        None if Some(worse.rate()) > limit => (SignalVerdict::Warning, worse),
        None if chart.cohort().has_calls() => (SignalVerdict::Passing, recent.cohort),
        None => (SignalVerdict::Pending, recent.cohort),
    };

    let earlier = Some(earlier.of_kind(CallKind::Failure, 0)).filter(|counts| counts.total >= PAST_CALLS_MIN);
    let value = |point: &MeasurePoint| {
        Some(TimedValue { at: point.at, value: Some(point.cohort?), is_failing: point.is_worse })
    };
    SignalResult {
        name: name.clone(),
        verdict,
        events: stage.counts().total,
        rate: rate(shown_calls),
        earlier_rate: earlier.map(rate_of).and_then(rounded),
        stable_rate: rate(recent.control).filter(|_| recent.control.counts().total >= PAST_CALLS_MIN),
        limit: limit.and_then(rounded),
        history: chart.history.points().iter().filter_map(value).collect(),
    }
}

fn rate(side: SideCalls) -> Option<MetricValue> {
    rounded(side.rate()).filter(|_| side.has_calls())
}

fn rounded(rate: f64) -> Option<MetricValue> {
    MetricValue::new((rate.min(1.0) * SHOWN_RATE_STEPS).round() / SHOWN_RATE_STEPS)
}
