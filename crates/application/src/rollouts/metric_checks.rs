//! The metric checks of one rollout, as the leader runs them. Queries run beside the controller.

use super::judge::Measurements;
use crate::checks::check_variables;
use crate::cohorts::{CohortStatus, pending_result};
use crate::ports::MetricSource;
use domain::limits::CHECK_QUERY_BYTES_MAX;
use domain::{ChangeRequest, CohortStanding, MetricCheck, MetricResult, MetricValue, MetricVerdict};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum length of the cause of missing data, in bytes.
const CAUSE_BYTES_MAX: usize = 300;

/// One check. A query that ends after its stage writes to a value that nobody reads.
#[derive(Clone, Debug)]
pub(super) struct RunningCheck(Arc<Mutex<CheckState>>);

#[derive(Debug)]
struct CheckState {
    measured: Measurements,
    /// The uptime at which the newest query began.
    began: Option<Duration>,
    is_running: bool,
}

impl RunningCheck {
    pub(super) fn new(check: &MetricCheck) -> Self {
        Self(Arc::new(Mutex::new(CheckState {
            measured: Measurements {
                last: pending_result(check),
                began: Duration::ZERO,
                passed: 0,
                failed: 0,
            },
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
        request: &ChangeRequest,
        check: &MetricCheck,
        status: &CohortStatus,
        now: Duration,
        bake_end: Option<Duration>,
    ) {
        let mut state = self.state();
        let interval = Duration::from_secs(check.interval_seconds.into());
        let is_due = |began: Duration| {
            began + interval <= now || bake_end.is_some_and(|end| began < end && end <= now)
        };
        if state.is_running || !state.began.is_none_or(is_due) || status.counts.applied == 0 {
            return;
        }
        state.began = Some(now);
        state.is_running = true;
        drop(state);
        // A policy or a request that an earlier release stored has not met this check.
        if let Err(cause) = check_variables(&check.query) {
            return self.record(check, &check.query, Err(cause), now);
        }
        let query = resolved(&check.query, request, status);
        let check = check.clone();
        let Some(source) = source.filter(|source| source.serves(check.server.as_str(), &request.id.project))
        else {
            let cause = format!("the leader has no server {} for this project", check.server);
            return self.record(&check, &query, Err(cause), now);
        };
        let own = self.clone();
        let asked = source.clone();
        source.detach(Box::pin(async move {
            let samples = asked.query(check.server.as_str(), &query, QUERY_TIMEOUT).await;
            own.record(&check, &query, samples, now);
        }));
    }

    fn record(&self, check: &MetricCheck, query: &str, samples: Result<Vec<f64>, String>, began: Duration) {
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
        measured.last = MetricResult { name, query, verdict, value, failures, history: Vec::new() };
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
fn resolved(query: &str, request: &ChangeRequest, status: &CohortStatus) -> String {
    let any = |names: BTreeSet<&str>| names.into_iter().collect::<Vec<_>>().join("|").replace('.', "[.]");
    let cohort = status.members.iter().filter(|one| one.standing != CohortStanding::Stable);
    query
        .replace("${project}", request.id.project.as_str())
        .replace("${change}", &request.id.number.to_string())
        .replace(
            "${environments}",
            &any(request.environments.iter().map(domain::EnvironmentName::as_str).collect()),
        )
        .replace("${instances}", &any(cohort.map(|one| one.name.as_str()).collect()))
}

/// The start of a text, at most `bytes_max` long.
pub(super) fn cut(text: &str, bytes_max: usize) -> String {
    text.char_indices().take_while(|(at, one)| at + one.len_utf8() <= bytes_max).map(|(_, one)| one).collect()
}
