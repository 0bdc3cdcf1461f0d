//! The metric checks of one rollout, as the leader runs them. Queries run beside the controller.

use super::signals::HISTORY_MAX;
use super::words::cut;
use crate::checks::check_variables;
use crate::cohorts::{FleetSurvey, RolloutMoment, pending_result};
use crate::fleet::{Micros, SECOND};
use crate::ports::MetricSource;
use domain::limits::CHECK_QUERY_BYTES_MAX;
use domain::{ChangeRequest, MetricCheck, MetricResult, MetricValue, MetricVerdict, TimedValue, Timestamp};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum length of the cause of missing data, in bytes.
const CAUSE_BYTES_MAX: usize = 300;

/// What this leader has measured for one check in the present stage.
#[derive(Clone, Debug)]
pub(super) struct Measurements {
    pub(super) last: MetricResult,
    /// When the query of `last` began.
    pub(super) began: Micros,
    /// The results within the bounds, and outside them. One without data is neither.
    pub(super) passed: u32,
    pub(super) failed: u32,
}

/// One check. A query that ends after its stage writes to a value that nobody reads.
#[derive(Clone, Debug)]
pub(super) struct RunningCheck(Arc<Mutex<CheckState>>);

#[derive(Debug)]
struct CheckState {
    measured: Measurements,
    /// When the newest query began.
    began: Option<Micros>,
    is_running: bool,
}

impl RunningCheck {
    pub(super) fn new(check: &MetricCheck) -> Self {
        Self(Arc::new(Mutex::new(CheckState {
            measured: Measurements { last: pending_result(check), began: 0, passed: 0, failed: 0 },
            began: None,
            is_running: false,
        })))
    }

    pub(super) fn measured(&self) -> Measurements {
        self.state().measured.clone()
    }

    /// Starts a query if its interval has passed, or if the bake has ended since the last one.
    pub(super) fn poll(
        &self,
        source: Option<&Arc<dyn MetricSource>>,
        moment: &RolloutMoment<'_>,
        check: &MetricCheck,
        survey: &FleetSurvey,
        bake_end: Option<Micros>,
    ) {
        let mut state = self.state();
        let RolloutMoment { request, now, time, .. } = *moment;
        let interval = Micros::from(check.interval_seconds) * SECOND;
        let is_due =
            |began: Micros| began + interval <= now || bake_end.is_some_and(|end| began < end && end <= now);
        if state.is_running || !state.began.is_none_or(is_due) {
            return;
        }
        state.began = Some(now);
        state.is_running = true;
        drop(state);
        // A policy or a request that an earlier release stored has not met this check.
        if let Err(cause) = check_variables(&check.query) {
            return self.record(check, &check.query, Err(cause), now, time);
        }
        let query = resolved(&check.query, request, survey);
        let check = check.clone();
        let Some(source) = source.filter(|source| source.serves(check.server.as_str(), &request.id.project))
        else {
            let cause = format!("the leader has no server {} for this project", check.server);
            return self.record(&check, &query, Err(cause), now, time);
        };
        let own = self.clone();
        let asked = source.clone();
        source.detach(Box::pin(async move {
            let samples = asked.query(check.server.as_str(), &query, QUERY_TIMEOUT).await;
            own.record(&check, &query, samples, now, time);
        }));
    }

    fn record(
        &self,
        check: &MetricCheck,
        query: &str,
        samples: Result<Vec<f64>, String>,
        began: Micros,
        at: Timestamp,
    ) {
        let (verdict, value) = match samples {
            Ok(samples) => verdict(check, &samples),
            Err(cause) => (MetricVerdict::NoData(cut(&cause, CAUSE_BYTES_MAX)), None),
        };
        let mut state = self.state();
        let measured = &mut state.measured;
        measured.passed += u32::from(verdict == MetricVerdict::Passing);
        measured.failed += u32::from(verdict == MetricVerdict::Failing);
        let failures = match verdict {
            MetricVerdict::Passing => 0,
            MetricVerdict::Failing => measured.last.failures + 1,
            MetricVerdict::Pending | MetricVerdict::NoData(_) => measured.last.failures,
        };
        let name = check.name.clone();
        let query = cut(query, CHECK_QUERY_BYTES_MAX);
        let mut history = std::mem::take(&mut measured.last.history);
        history.drain(..history.len().saturating_sub(HISTORY_MAX - 1));
        history.push(TimedValue { at, value, is_failing: verdict == MetricVerdict::Failing });
        measured.last = MetricResult { name, query, verdict, value, failures, history };
        measured.began = began;
        state.is_running = false;
    }

    fn state(&self) -> MutexGuard<'_, CheckState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The verdict on all series, and the value that is worst for the bounds. One series out of bounds fails the check.
fn verdict(check: &MetricCheck, samples: &[f64]) -> (MetricVerdict, Option<MetricValue>) {
    let excess = |sample: f64| {
        let above = check.max.map_or(f64::NEG_INFINITY, |max| sample - max.get());
        above.max(check.min.map_or(f64::NEG_INFINITY, |min| min.get() - sample))
    };
    let numbers = samples.iter().copied().filter(|sample| !sample.is_nan());
    let worst = numbers.max_by(|one, other| excess(*one).total_cmp(&excess(*other)));
    let verdict = match worst {
        Some(worst) if excess(worst) > 0.0 => MetricVerdict::Failing,
        _ if samples.iter().any(|sample| sample.is_nan()) => {
            MetricVerdict::NoData("the result is NaN".to_owned())
        }
        None => MetricVerdict::NoData("the result is empty".to_owned()),
        Some(_) => MetricVerdict::Passing,
    };
    (verdict, worst.and_then(MetricValue::new))
}

/// The query with its variables replaced. Of the characters in names, only the dot means something in an expression.
fn resolved(query: &str, request: &ChangeRequest, survey: &FleetSurvey) -> String {
    let any = |names: BTreeSet<&str>| names.into_iter().collect::<Vec<_>>().join("|").replace('.', "[.]");
    let members = survey
        .groups
        .iter()
        .flat_map(|group| group.readers.iter().filter(|one| one.sickness.is_none() || group.is_only_sick));
    let cohort = members.filter(|one| one.is_member() && !one.is_gone());
    query
        .replace("${project}", request.id.project.as_str())
        .replace("${change}", &request.id.number.to_string())
        .replace(
            "${environments}",
            &any(request.environments.iter().map(domain::EnvironmentName::as_str).collect()),
        )
        .replace("${instances}", &any(cohort.map(|one| one.report().identity.name.as_str()).collect()))
}
