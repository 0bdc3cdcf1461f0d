//! The metric checks of a plan: when each is queried, and what its answers mean. The caller sends the queries.

use super::recent_values::push_recent;
use crate::observations::{CheckAnswer, CheckQuery, RolloutMoment};
use crate::thresholds::stages::{CHECK_FAILURES_MAX, MEASUREMENTS_PER_FAILURE};
use crate::time::{SteadyTime, seconds};
use crate::verdict::{AbortReason, CheckObstacle, Obstacle};
use domain::{MetricCheck, MetricResult, MetricValue, MetricVerdict, TimedValue};
use std::time::Duration;

/// What the series of one query show.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SampleVerdict {
    WithinBounds,
    OutOfBounds,
    NotANumber,
    Empty,
}

/// What the leader has measured for one check in the present stage.
#[derive(Debug)]
pub(crate) struct CheckMemory {
    /// Its index in the plan.
    index: usize,
    interval: Duration,
    result: MetricResult,
    /// When the query of `result` began; `None` before the first answer.
    measured_at: Option<SteadyTime>,
    is_query_running: bool,
    /// An answer without data counts as neither.
    passed: u32,
    failed: u32,
}

/// Rule `check_bounds`: one series out of bounds fails a measurement. Also returns the value that is worst for the bounds.
pub fn judge_samples(check: &MetricCheck, samples: &[f64]) -> (SampleVerdict, Option<MetricValue>) {
    let excess = |sample: f64| {
        let above = check.max.map_or(f64::NEG_INFINITY, |max| sample - max.get());
        let below = check.min.map_or(f64::NEG_INFINITY, |min| min.get() - sample);
        above.max(below)
    };
    let numbers = samples.iter().copied().filter(|sample| !sample.is_nan());
    let worst = numbers.max_by(|left, right| excess(*left).total_cmp(&excess(*right)));

    let verdict = match worst {
        Some(worst) if excess(worst) > 0.0 => SampleVerdict::OutOfBounds,
        _ if samples.iter().any(|sample| sample.is_nan()) => SampleVerdict::NotANumber,
        Some(_) => SampleVerdict::WithinBounds,
        None => SampleVerdict::Empty,
    };
    (verdict, worst.and_then(MetricValue::new))
}

/// The result of a check before its first answer.
pub fn pending_result(check: &MetricCheck) -> MetricResult {
    MetricResult {
        name: check.name.clone(),
        query: check.query.clone(),
        verdict: MetricVerdict::Pending,
        value: None,
        failures: 0,
        history: Vec::new(),
    }
}

impl CheckMemory {
    pub(crate) fn new(index: usize, check: &MetricCheck) -> Self {
        Self {
            index,
            interval: seconds(check.interval_seconds),
            result: pending_result(check),
            measured_at: None,
            is_query_running: false,
            passed: 0,
            failed: 0,
        }
    }

    pub(crate) fn result(&self) -> &MetricResult {
        &self.result
    }

    /// Rule `check_queries`: a check has one query at a time. The next is due after its interval, and as soon as the bake
    /// ends.
    pub(crate) fn start_query(
        &mut self,
        bake_end: Option<SteadyTime>,
        moment: &RolloutMoment<'_>,
    ) -> Option<CheckQuery> {
        let now = moment.now;
        let is_due = self.measured_at.is_none_or(|last| {
            last + self.interval <= now || bake_end.is_some_and(|end| last < end && end <= now)
        });
        if self.is_query_running || !is_due {
            return None;
        }

        self.is_query_running = true;
        Some(CheckQuery {
            check: self.index,
            stage_number: moment.stage_number(),
            began: now,
            wall_time: moment.wall_time,
        })
    }

    pub(crate) fn record(&mut self, answer: CheckAnswer) {
        self.is_query_running = false;
        self.measured_at = Some(answer.query.began);

        match answer.verdict {
            MetricVerdict::Passing => {
                self.passed += 1;
                self.result.failures = 0;
            }
            MetricVerdict::Failing => {
                self.failed += 1;
                self.result.failures += 1;
            }
            MetricVerdict::Pending | MetricVerdict::NoData(_) => {}
        }

        let is_failing = answer.verdict == MetricVerdict::Failing;
        push_recent(
            &mut self.result.history,
            TimedValue { at: answer.query.wall_time, value: answer.value, is_failing },
        );
        self.result.query = answer.text;
        self.result.verdict = answer.verdict;
        self.result.value = answer.value;
    }

    /// Rule `failed_check`: three failures in a row abort the rollout. An answer without data does not interrupt them.
    pub(super) fn failure(&self) -> Option<AbortReason> {
        (self.result.failures >= CHECK_FAILURES_MAX)
            .then(|| AbortReason::FailedCheck { check: self.result.name.clone(), value: self.result.value })
    }

    /// Rule `check_after_bake`: a stage passes only if the check has passed with a query that began after the bake, and
    /// has failed less than a third of the time.
    pub(super) fn obstacle(&self, bake_end: SteadyTime, now: SteadyTime) -> Option<Obstacle> {
        let total = self.passed + self.failed;
        let fails_often = self.passed > 0 && self.failed * MEASUREMENTS_PER_FAILURE >= total;
        let is_current = now < bake_end || self.measured_at.is_some_and(|at| at >= bake_end);

        let obstacle = match &self.result.verdict {
            MetricVerdict::Passing | MetricVerdict::Failing if fails_often => {
                CheckObstacle::FailsOften { failed: self.failed, total }
            }
            MetricVerdict::Passing if is_current => return None,
            MetricVerdict::Passing | MetricVerdict::Pending => CheckObstacle::NoResult,
            MetricVerdict::Failing => CheckObstacle::Failing,
            MetricVerdict::NoData(cause) => CheckObstacle::NoData(cause.clone()),
        };
        Some(Obstacle::Check(self.result.name.clone(), obstacle))
    }

    /// When the check can have failed often enough, if it is failing now.
    pub(super) fn earliest_abort(&self, bake_end: Option<SteadyTime>) -> Option<SteadyTime> {
        let last = self.measured_at.filter(|_| self.result.verdict == MetricVerdict::Failing)?;

        let next_query = |after: SteadyTime| {
            (after + self.interval).min(bake_end.filter(|end| after < *end).unwrap_or(SteadyTime::NEVER))
        };
        Some((self.result.failures..CHECK_FAILURES_MAX).fold(last, |query, _| next_query(query)))
    }
}
