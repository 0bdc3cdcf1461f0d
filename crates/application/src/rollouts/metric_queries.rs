//! Sends the queries of metric checks beside the controller, and keeps their answers for its next decision.

use crate::checks::check_variables;
use crate::cohorts::sentences::cut;
use crate::fleet::locked;
use crate::ports::MetricSource;
use domain::limits::CHECK_QUERY_BYTES_MAX;
use domain::{ChangeRequest, MetricCheck, MetricVerdict};
use parking_lot::Mutex;
use rollout_rules::{CheckAnswer, CheckQuery, FleetSurvey, RolloutMoment, SampleVerdict, judge_samples};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum length of the cause of missing data, in bytes.
const CAUSE_BYTES_MAX: usize = 300;
/// A longer list of names is shortened. Some servers accept only 16 KiB, and a query may have the list eight times.
const PLAIN_LIST_BYTES_MAX: usize = 1500;

/// The queries of one rollout. A check has one query at a time, which bounds the answers.
#[derive(Clone, Debug, Default)]
pub(super) struct MetricQueries {
    answers: Arc<Mutex<Vec<CheckAnswer>>>,
}

impl MetricQueries {
    pub(super) fn take_answers(&self) -> Vec<CheckAnswer> {
        std::mem::take(&mut locked(&self.answers))
    }

    pub(super) fn send(
        &self,
        query: CheckQuery,
        source: Option<&Arc<dyn MetricSource>>,
        survey: &FleetSurvey,
        moment: &RolloutMoment<'_>,
    ) {
        // A policy or a request that an earlier release stored may have unknown variables.
        let check = moment.plan.checks[query.check].clone();
        if let Err(cause) = check_variables(&check.query) {
            return self.record(query, &check, &check.query, Err(cause));
        }

        let text = resolved(&check.query, moment.request, survey);
        let project = &moment.request.id.project;
        let Some(source) = source.filter(|source| source.serves(check.server.as_str(), project)) else {
            let cause = format!("the leader has no server {} for this project", check.server);
            return self.record(query, &check, &text, Err(cause));
        };

        let queries = self.clone();
        let server = source.clone();
        source.detach(Box::pin(async move {
            let samples = server.query(check.server.as_str(), &text, QUERY_TIMEOUT).await;
            queries.record(query, &check, &text, samples);
        }));
    }

    fn record(&self, query: CheckQuery, check: &MetricCheck, text: &str, samples: Result<Vec<f64>, String>) {
        let no_data = |cause: &str| MetricVerdict::NoData(cut(cause, CAUSE_BYTES_MAX));
        let (verdict, value) = match samples.map(|samples| judge_samples(check, &samples)) {
            Ok((SampleVerdict::WithinBounds, value)) => (MetricVerdict::Passing, value),
            Ok((SampleVerdict::OutOfBounds, value)) => (MetricVerdict::Failing, value),
            Ok((SampleVerdict::NotANumber, value)) => (no_data("the result is NaN"), value),
            Ok((SampleVerdict::Empty, value)) => (no_data("the result is empty"), value),
            Err(cause) => (no_data(&cause), None),
        };

        locked(&self.answers).push(CheckAnswer {
            query,
            text: cut(text, CHECK_QUERY_BYTES_MAX),
            verdict,
            value,
        });
    }
}

/// The query with its variables replaced.
fn resolved(query: &str, request: &ChangeRequest, survey: &FleetSurvey) -> String {
    query
        .replace("${project}", request.id.project.as_str())
        .replace("${change}", &request.id.number.to_string())
        .replace(
            "${environments}",
            &any(request.environments.iter().map(domain::EnvironmentName::as_str).collect()),
        )
        .replace(
            "${instances}",
            &any(survey.measured_instances().map(domain::InstanceName::as_str).collect()),
        )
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
