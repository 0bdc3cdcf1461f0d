//! Counts requests that another process has served, by the same rules as the layer. It does not know where the
//! caller has learned of them.

use super::layer::{SIGNAL, SLOW_AFTER, is_probe_agent};
use super::routes::{CallTarget, FinishedCall, RunningChange};
use super::signals::{InstanceSignals, SLOW_SIGNAL};
use super::work::WorkOutcome;
use std::collections::BTreeSet;
use std::time::Duration;

/// A request that has ended in another process, as a log or a metric describes it.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
#[non_exhaustive]
pub struct ObservedRequest<'a> {
    /// `None` if the caller left before the response.
    pub status: Option<u16>,
    pub method: &'a str,
    /// The path without its query. Only its first two segments can become a route.
    pub path: Option<&'a str>,
    /// The pattern that a router has matched.
    pub pattern: Option<&'a str>,
    /// The backend of a proxy, which is the route in place of a method with a pattern or a path.
    pub backend: Option<&'a str>,
    /// A well-known probe or scraper counts only when it fails.
    pub user_agent: Option<&'a str>,
    /// Without it, a request is slow only if its caller left.
    pub duration: Option<Duration>,
    /// Whether [`InstanceSignals::count_open_requests`] has already counted it as slow.
    pub is_overdue: bool,
}

impl ObservedRequest<'_> {
    /// A request of which only the status is known.
    pub fn new(status: Option<u16>) -> Self {
        Self { status, ..Self::default() }
    }

    /// Whether a well-known probe or scraper has sent it.
    pub fn is_probe(&self) -> bool {
        self.user_agent.is_some_and(|agent| is_probe_agent(agent.as_bytes()))
    }

    /// `None` if the request says nothing about that.
    fn is_in_time(&self) -> Option<bool> {
        match (self.status, self.duration) {
            _ if self.is_overdue => None,
            (Some(_), duration) => Some(duration.is_none_or(|took| took <= SLOW_AFTER)),
            (None, Some(waited)) if waited <= SLOW_AFTER => None,
            (None, _) => Some(false),
        }
    }

    fn target(&self) -> CallTarget<'_> {
        if let Some(name) = self.backend {
            return CallTarget::Backend { name };
        }
        match self.path.or(self.pattern) {
            Some(path) if self.is_probe() => CallTarget::Probe { path },
            Some(path) => CallTarget::Request { method: self.method, path, pattern: self.pattern },
            // An unknown method has no route, and counts only under `*`.
            None => CallTarget::Request { method: "", path: "", pattern: None },
        }
    }
}

impl InstanceSignals {
    /// Counts a request of another process as work, by route, and in the signals `http` and `http_slow`, as
    /// [`Self::layer`] would have.
    pub fn count_request(&self, request: &ObservedRequest<'_>) {
        let is_probe = request.is_probe();
        let outcome = request.status.map_or(WorkOutcome::Abandoned, WorkOutcome::of_status);
        if !is_probe {
            self.work().end_observed(outcome, request.duration);
            if let Some(is_in_time) = request.is_in_time() {
                self.observe(SLOW_SIGNAL, is_in_time);
            }
        }

        let Some(status) = request.status else { return };
        let has_failed = outcome == WorkOutcome::Failed;
        if has_failed || !is_probe {
            self.observe(SIGNAL, !has_failed);
        }
        // An upgraded connection has no result.
        if status != 101 {
            let took = request.duration.filter(|_| !is_probe);
            let call = FinishedCall { target: request.target(), status, took, flags: &[] };
            self.routes().with(|table, now| table.record(call, now));
        }
    }

    /// Records how many requests are open in another process, after those that have ended were counted. `oldest` is
    /// the age of the oldest one, and `overdue` the number of those that have become slow since the last call. From the
    /// first call on, the reports have counts of work, even if all are zero.
    pub fn count_open_requests(&self, open: u64, oldest: Duration, overdue: u64) {
        self.work().set_observed_open(open, oldest);
        self.observe_many(SLOW_SIGNAL, false, overdue);
    }

    /// Tells the routes that the other process is about to get other configs, or other candidates. `candidates` has
    /// the change requests that it then runs, and `promoted` the earlier ones that have become stable. The bad results
    /// of any other earlier candidate are forgotten, so that they do not excuse the next one.
    pub fn note_change(
        &self,
        has_other_documents: bool,
        candidates: &BTreeSet<u64>,
        promoted: &BTreeSet<u64>,
    ) {
        let change = RunningChange {
            has_other_documents,
            flags: Vec::new(),
            candidates: candidates.iter().map(|request| (*request, Vec::new())).collect(),
            promoted: promoted.clone(),
        };
        self.routes().with(|table, now| table.take_change(change, now));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::InstanceOptions;
    use guardian_api::SignalCountsBody;

    fn signals() -> InstanceSignals {
        InstanceSignals::new(InstanceOptions::new("proxy"))
    }

    fn get(path: &str, status: u16) -> ObservedRequest<'_> {
        ObservedRequest { method: "GET", path: Some(path), ..ObservedRequest::new(Some(status)) }
    }

    fn listed_routes(signals: &InstanceSignals) -> BTreeSet<String> {
        let items = signals.routes().with(|table, now| table.report(now).items);
        items.into_iter().map(|item| item.name).collect()
    }

    #[test]
    fn requests_count_as_in_the_layer() {
        let signals = signals();
        let took = |ms| Some(Duration::from_millis(ms));
        for request in [
            ObservedRequest { duration: took(7), ..get("/", 200) },
            ObservedRequest { duration: took(1001), ..get("/", 502) },
            get("/", 200),
            get("/", 403),
            get("/", 429),
            ObservedRequest { duration: took(20), ..ObservedRequest::new(None) },
            ObservedRequest::new(None),
            ObservedRequest { user_agent: Some("kube-probe/1.30"), ..get("/healthz", 200) },
            ObservedRequest { user_agent: Some("kube-probe/1.30"), ..get("/healthz", 503) },
        ] {
            signals.count_request(&request);
        }

        let reading = signals.read();
        let work = reading.work.expect("work");
        assert_eq!([work.started, work.finished], [7, 5]);
        assert_eq!([work.failed, work.client_errors, work.throttled], [1, 1, 1]);
        assert_eq!(work.durations[..3], [0, 1, 0], "an unknown duration is in no bucket");
        assert_eq!(reading.signals["http"], SignalCountsBody::new(6, 2));
        assert_eq!(reading.signals["http_slow"], SignalCountsBody::new(6, 2));
    }

    #[test]
    fn a_route_has_the_durations_that_the_work_counts() {
        let signals = signals();
        let slow = |status| ObservedRequest { duration: Some(Duration::from_millis(7)), ..get("/", status) };
        let probe = ObservedRequest { user_agent: Some("kube-probe/1.30"), ..slow(200) };
        for request in [slow(200), slow(302), slow(403), slow(500), get("/", 200), probe] {
            signals.count_request(&request);
        }

        signals.routes().with(|table, _| table.ask_for_all(Some("true")));
        let items = signals.routes().with(|table, now| table.report(now).items);
        let durations =
            |name| items.iter().find(|item| item.name == name)?.counts.clone().map(|counts| counts.durations);
        assert_eq!([durations("*"), durations("probe /")], [Some(vec![0, 2]), Some(vec![])]);
    }

    #[test]
    fn an_open_request_starts_once_and_is_slow_once() {
        let signals = signals();
        signals.count_open_requests(3, Duration::from_secs(2), 1);
        assert_eq!(signals.read().work.expect("work").oldest_open_ms, 2000);
        signals.count_request(&ObservedRequest { is_overdue: true, ..ObservedRequest::new(Some(200)) });
        signals.count_open_requests(0, Duration::ZERO, 0);
        signals.count_request(&ObservedRequest::new(Some(200)));

        let reading = signals.read();
        let work = reading.work.expect("work");
        assert_eq!([work.started, work.finished, work.oldest_open_ms], [4, 2, 0]);
        assert_eq!(reading.signals["http_slow"], SignalCountsBody::new(2, 1));
    }

    #[test]
    fn a_backend_is_a_route_and_a_bare_status_has_none() {
        for (backend, expected) in [(Some("api"), vec!["*", "backend api"]), (None, vec!["*"])] {
            let signals = signals();
            for status in [200, 200, 200, 200, 200, 200, 500, 500] {
                signals.count_request(&ObservedRequest { backend, ..ObservedRequest::new(Some(status)) });
            }
            assert_eq!(Vec::from_iter(listed_routes(&signals)), expected);
        }
    }

    #[test]
    fn only_the_runs_of_a_discarded_candidate_are_forgotten() {
        for (promoted, expected) in [(vec![7], vec!["*", "GET /orders/{}"]), (vec![], vec![])] {
            let signals = signals();
            (0..20).for_each(|_| signals.count_request(&get("/orders/17/items", 200)));
            signals.note_change(true, &[7].into(), &BTreeSet::new());
            (0..5).for_each(|_| signals.count_request(&get("/orders/18", 301)));
            signals.note_change(false, &BTreeSet::new(), &promoted.into_iter().collect());
            assert_eq!(Vec::from_iter(listed_routes(&signals)), expected);
        }
    }
}
