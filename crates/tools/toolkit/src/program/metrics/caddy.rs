//! Reads the metrics of Caddy. They have statuses and durations, and no routes.
//!
//! Caddy counts a request in each outermost handler that it passes, so their sum would count it several times. A request
//! ends in only one of the handlers that answer, so those are added up. Any other handler counts in their place if it has
//! seen more, as one does that refuses requests itself.

use super::context::{IncludedRequests, ScrapeContext};
use super::durations::HistogramGrowth;
use super::growth::ScrapeContinuity;
use super::open::{RunningResponses, SLOW_AFTER, WaitingRequests};
use super::scrape::{MetricsScrape, WantedMetrics};
use crate::program::reading::{ResultGroup, WorkReading};
use std::collections::BTreeMap;
use std::mem::take;
use std::time::Duration;

pub(super) const WANTED: WantedMetrics = WantedMetrics { prefix: PREFIX, counters: COUNTERS, gauges: GAUGES };
pub(super) const PREFIX: &str = "caddy_";
pub(super) const IN_FLIGHT: &str = "caddy_http_requests_in_flight";
const ERRORS: &str = "caddy_http_request_errors_total";
const ADMIN_REQUESTS: &str = "caddy_admin_http_requests_total";
/// Caddy 2.6 lacks this.
const LAST_RELOAD: &str = "caddy_config_last_reload_successful";
/// The time until a response starts, as the SDKs measure it.
const RESPONSES: &str = "caddy_http_response_duration_seconds";
/// The time until a request ends, also without a response.
const REQUESTS: &str = "caddy_http_request_duration_seconds";
const COUNTERS: &[&str] = &[
    ERRORS,
    ADMIN_REQUESTS,
    "caddy_http_response_duration_seconds_bucket",
    "caddy_http_response_duration_seconds_count",
    "caddy_http_response_duration_seconds_sum",
    "caddy_http_request_duration_seconds_bucket",
    "caddy_http_request_duration_seconds_count",
];
const GAUGES: &[&str] = &[IN_FLIGHT, LAST_RELOAD];

const ANSWERING: [&str; 6] =
    ["error", "file_server", "metrics", "reverse_proxy", "static_response", "subroute"];
/// Handlers that only pass requests on, and that count each of them twice if they occur twice. Newer versions may count a
/// whole route under the name of such a handler, so they are left out only in Caddy 2.6.
const PASSING: [&str; 6] = ["encode", "headers", "map", "request_body", "rewrite", "vars"];
/// A request that ends later without a response has lost its caller. One that no handler takes ends at once.
const UNHANDLED_WITHIN: Duration = Duration::from_millis(100);
const CALLER_LEFT: u16 = 499;

#[derive(Debug, Default)]
pub(super) struct CaddyServers {
    by_name: BTreeMap<String, CaddyServer>,
}

#[derive(Debug, Default)]
struct CaddyServer {
    /// By handler.
    running: BTreeMap<String, RunningResponses>,
    waiting: WaitingRequests,
}

#[derive(Debug, Default)]
struct HandlerGrowth {
    /// By status, like `requests`.
    responses: BTreeMap<u16, HistogramGrowth>,
    requests: BTreeMap<u16, HistogramGrowth>,
    errors: u64,
    open: u64,
}

/// What one handler has seen, or several that share no request.
#[derive(Debug, Default)]
struct HandlerWork {
    results: Vec<ResultGroup>,
    errors: Vec<ResultGroup>,
    waiting: u64,
}

impl CaddyServers {
    pub(super) fn read(&mut self, context: ScrapeContext<'_>, reading: &mut WorkReading) -> IncludedRequests {
        let has_passing_twice = !context.scrape.has(LAST_RELOAD);
        let mut earlier = take(&mut self.by_name);
        reading.open = Some(0);

        for (name, mut handlers) in handlers_by_server(context.scrape) {
            handlers.retain(|handler, _| !(has_passing_twice && PASSING.contains(handler)));
            let mut server = earlier.remove(name).unwrap_or_default();
            let HandlerWork { mut results, errors, waiting } = server.work(&handlers, context.continuity);
            results.extend(errors);
            server.waiting.advance(waiting, results, context.now, reading);
            self.by_name.insert(name.to_owned(), server);
        }

        // The admin endpoint counts its requests apart. Caddy 2.6 and newer ones name its handler differently.
        let mut admin = context.scrape.named(ADMIN_REQUESTS);
        let path = context.metrics_url.path();
        context.included(admin.any(|series| series.label("path") == path && series.added() > 0))
    }
}

impl CaddyServer {
    fn work(
        &mut self,
        handlers: &BTreeMap<&str, HandlerGrowth>,
        continuity: ScrapeContinuity,
    ) -> HandlerWork {
        let mut earlier = take(&mut self.running);
        let mut most = HandlerWork::default();
        let mut others = Vec::new();

        for (&name, handler) in handlers {
            let mut running = earlier.remove(name).unwrap_or_default();
            if continuity == ScrapeContinuity::Baseline {
                running = RunningResponses::at_most(handler.open);
            }
            let work = handler.work(name, &mut running);
            self.running.insert(name.to_owned(), running);

            if ANSWERING.contains(&name) {
                most.results.extend(work.results);
                most.errors.extend(work.errors);
                most.waiting += work.waiting;
            } else {
                others.push(work);
            }
        }

        for other in others {
            if total(&other.results) > total(&most.results) {
                most.results = other.results;
            }
            if total(&other.errors) > total(&most.errors) {
                most.errors = other.errors;
            }
            most.waiting = most.waiting.max(other.waiting);
        }
        most
    }
}

impl HandlerGrowth {
    fn work(&self, name: &str, running: &mut RunningResponses) -> HandlerWork {
        // An upgrade has no result.
        let responses =
            self.responses.range(200..).flat_map(|(status, times)| times.groups(&group(0, *status)));
        let mut results: Vec<_> = responses.collect();

        // An error, such as a dead upstream, has no response in its handler. Caddy 2.6 does not record its status either.
        let mut errors = Vec::new();
        for (status, times) in self.requests.range(400..) {
            let responses = self.responses.get(status).map_or(0, |times| times.count);
            errors.push(group(
                times.count.saturating_sub(responses).min(self.errors - total(&errors)),
                *status,
            ));
        }
        let with_status = total(&errors);
        errors.push(group(self.errors - with_status, usual_error(name)));

        let started = self.responses.values().map(|times| times.count).sum();
        let ended: u64 = self.requests.values().map(|times| times.count).sum();
        results.extend(self.unanswered(running.advance(started, ended - with_status, self.open)));
        HandlerWork { results, errors, waiting: self.open - running.count() }
    }

    /// Up to `count` requests that have ended without a response or an error. Caddy gives them the status 200, also if
    /// the caller has given up on an upstream that hangs.
    fn unanswered(&self, count: u64) -> Vec<ResultGroup> {
        let Some(requests) = self.requests.get(&200) else { return Vec::new() };
        let count = count.min(requests.count);
        let longer_than = |limit| {
            let answered = self.responses.get(&200).map_or(0, |times| times.longer_than(limit));
            requests.longer_than(limit).saturating_sub(answered).min(count)
        };
        let slow = longer_than(SLOW_AFTER);
        let left = longer_than(UNHANDLED_WITHIN).max(slow);

        vec![
            group(slow, CALLER_LEFT),
            ResultGroup { duration: Some(UNHANDLED_WITHIN), ..group(left - slow, CALLER_LEFT) },
            group(count - left, 200),
        ]
    }
}

fn handlers_by_server(scrape: &MetricsScrape) -> BTreeMap<&str, BTreeMap<&str, HandlerGrowth>> {
    let mut servers: BTreeMap<_, BTreeMap<_, HandlerGrowth>> = BTreeMap::new();
    for series in scrape.series.iter().filter(|series| series.name.starts_with("caddy_http_")) {
        let handler =
            servers.entry(series.label("server")).or_default().entry(series.label("handler")).or_default();
        match (series.name, series.label("code").parse()) {
            (IN_FLIGHT, _) => handler.open += series.total(),
            (ERRORS, _) => handler.errors += series.added(),
            (name, Ok(status)) if name.starts_with(RESPONSES) => {
                handler.responses.entry(status).or_default().add(series);
            }
            (name, Ok(status)) if name.starts_with(REQUESTS) => {
                handler.requests.entry(status).or_default().add(series);
            }
            _ => {}
        }
    }
    servers
}

/// The status of a handler's errors where Caddy records none. A scanner's missing files are no failures.
fn usual_error(handler: &str) -> u16 {
    match handler {
        "authentication" => 401,
        "file_server" => 404,
        _ => 500,
    }
}

fn group(count: u64, status: u16) -> ResultGroup {
    ResultGroup { count, status: (status != CALLER_LEFT).then_some(status), ..ResultGroup::default() }
}

fn total(groups: &[ResultGroup]) -> u64 {
    groups.iter().map(|group| group.count).sum()
}
