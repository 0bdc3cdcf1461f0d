//! The metric checks of one rollout, as the leader runs them. Queries run beside the controller.

use super::signals::HISTORY_MAX;
use super::words::cut;
use crate::checks::check_variables;
use crate::cohorts::{FleetSurvey, RolloutMoment, pending_result};
use crate::fleet::{Micros, SECOND};
use crate::ports::MetricSource;
use domain::limits::CHECK_QUERY_BYTES_MAX;
use domain::{ChangeRequest, MetricCheck, MetricResult, MetricValue, MetricVerdict, TimedValue, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum length of the cause of missing data, in bytes.
const CAUSE_BYTES_MAX: usize = 300;
/// A longer list of names is shortened. Some servers accept only 16 KiB, and a query may have the list eight times.
const PLAIN_LIST_BYTES_MAX: usize = 1500;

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

/// The query with its variables replaced.
fn resolved(query: &str, request: &ChangeRequest, survey: &FleetSurvey) -> String {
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

/// The expression that matches these names. In a long list, names that differ only after their last hyphen share their
/// beginning. Of the characters in names, only the dot means something in an expression.
fn any(names: BTreeSet<&str>) -> String {
    let is_long = names.iter().map(|name| name.len() + 1).sum::<usize>() > PLAIN_LIST_BYTES_MAX;
    let mut endings = BTreeMap::<&str, Vec<&str>>::new();
    for name in names {
        let (start, end) = name.split_at(name.rfind('-').filter(|_| is_long).map_or(name.len(), |at| at + 1));
        endings.entry(start).or_default().push(end);
    }
    let parts = endings.iter().map(|(start, ends)| match ends.as_slice() {
        [end] => format!("{start}{end}"),
        _ => format!("{start}(?:{})", ends.join("|")),
    });
    parts.collect::<Vec<_>>().join("|").replace('.', "[.]")
}

#[cfg(test)]
mod tests {
    use super::any;

    #[test]
    fn two_thousand_replicas_fit_into_a_query() {
        assert_eq!(any(["web-1", "web-2", "a.b"].into()), "a[.]b|web-1|web-2");
        let names: Vec<_> = (0..2000).map(|number| format!("checkout-api-7d9c6b5f48-{number:05}")).collect();
        let list = any(names.iter().map(String::as_str).chain(["a.b", "web-1"]).collect());
        assert!(list.starts_with("a[.]b|checkout-api-7d9c6b5f48-(?:00000|00001|"), "{list}");
        assert!(list.ends_with("|01999)|web-1") && list.len() < 13_000, "{list}");
    }
}
