//! Reads the exporter that is built into `HAProxy`. It has classes of statuses and no durations. Each backend is a route.
//!
//! A frontend counts every response, and a backend repeats those that passed through it. The rest are the frontends' own,
//! such as refusals and redirects, and have no route.

use super::context::{IncludedRequests, ScrapeContext};
use super::growth::ScrapeContinuity;
use super::open::{RunningResponses, WaitingRequests};
use super::scrape::{MetricsScrape, ScrapedSeries, WantedMetrics};
use crate::program::reading::{ResultGroup, WorkReading};
use std::collections::BTreeMap;
use std::mem::take;
use std::time::Duration;

pub(super) const WANTED: WantedMetrics = WantedMetrics { prefix: PREFIX, counters: COUNTERS, gauges: GAUGES };
pub(super) const PREFIX: &str = "haproxy_";
pub(super) const FRONTEND_RESPONSES: &str = "haproxy_frontend_http_responses_total";
const FRONTEND_REQUESTS: &str = "haproxy_frontend_http_requests_total";
const INTERCEPTED: &str = "haproxy_frontend_intercepted_requests_total";
/// Counts a response at its end.
const BACKEND_RESPONSES: &str = "haproxy_backend_http_responses_total";
/// Counts a response at its start.
const SERVER_RESPONSES: &str = "haproxy_server_http_responses_total";
/// The gauge of a frontend is of no use, because it includes idle connections.
const BACKEND_OPEN: &str = "haproxy_backend_current_sessions";
const COUNTERS: &[&str] = &[FRONTEND_RESPONSES, BACKEND_RESPONSES, SERVER_RESPONSES];
/// Of the last two, only the totals are needed.
const GAUGES: &[&str] = &[BACKEND_OPEN, FRONTEND_REQUESTS, INTERCEPTED];

/// The values of the label `code`, with their statuses. An upgrade, which is `1xx`, has no result.
const CLASSES: [(&str, Option<u16>); 5] =
    [("2xx", Some(200)), ("3xx", Some(300)), ("4xx", Some(400)), ("5xx", Some(500)), ("other", None)];
/// The classes whose responses may go on for a long time.
const STREAMED: [&str; 2] = ["1xx", "2xx"];

#[derive(Debug, Default)]
pub(super) struct HaproxyBackends {
    by_name: BTreeMap<String, BackendState>,
    /// By class, the responses that the backends had in the last scrape, and the frontends did not have yet.
    ahead: BTreeMap<&'static str, u64>,
}

#[derive(Debug, Default)]
struct BackendState {
    running: RunningResponses,
    waiting: WaitingRequests,
}

#[derive(Debug, Default)]
struct BackendGrowth<'a> {
    /// By class.
    ended: BTreeMap<&'a str, u64>,
    started_streams: u64,
    open: u64,
}

/// Since the start of the process.
#[derive(Debug, Default)]
struct FrontendTotals {
    requests: u64,
    intercepted: u64,
    responses: u64,
    errors: u64,
}

impl HaproxyBackends {
    pub(super) fn read(&mut self, context: ScrapeContext<'_>, reading: &mut WorkReading) -> IncludedRequests {
        if context.continuity != ScrapeContinuity::Continued {
            *self = Self::default();
        }
        let backends = backends(context.scrape);
        let exporter = exporter(context.scrape);

        for (class, status) in CLASSES {
            // Only the successes of the exporter are left out, so that a mistake about it hides no harm.
            let left_out = exporter.filter(|_| status == Some(200));
            let frontends = context
                .scrape
                .named(FRONTEND_RESPONSES)
                .filter(|series| series.label("code") == class && Some(series.label("proxy")) != left_out);
            let all: u64 = frontends.map(ScrapedSeries::added).sum();
            let forwarded: u64 = backends.values().filter_map(|backend| backend.ended.get(class)).sum();

            // The backends are printed later, so they may have a response that the frontends show only next time.
            let ahead = self.ahead.entry(class).or_default();
            let counted = forwarded + *ahead;
            *ahead = counted.saturating_sub(all).min(forwarded);
            if all > counted {
                reading.results.push(group(all - counted, status, None));
            }
        }

        reading.open = Some(0);
        let mut earlier = take(&mut self.by_name);
        for (name, backend) in backends {
            let mut state = earlier.remove(name).unwrap_or_default();
            if context.continuity == ScrapeContinuity::Baseline {
                state.running = RunningResponses::at_most(backend.open);
            }
            let ended = |class: &str| backend.ended.get(class).copied().unwrap_or(0);
            state.running.advance(
                backend.started_streams,
                STREAMED.into_iter().map(ended).sum(),
                backend.open,
            );

            let results = CLASSES.map(|(class, status)| group(ended(class), status, Some(name)));
            state.waiting.advance(backend.open - state.running.count(), results.into(), context.now, reading);
            self.by_name.insert(name.to_owned(), state);
        }
        context.included(exporter.is_some())
    }
}

fn group(count: u64, status: Option<u16>, backend: Option<&str>) -> ResultGroup {
    let route = backend.map(|name| ("backend".to_owned(), name.to_owned()));
    // A caller that has left after an unknown time would count as slow. The gauge shows whether it was.
    let duration = status.is_none().then_some(Duration::ZERO);
    ResultGroup { count, status, route, duration, is_overdue: false }
}

/// The backends with `mode http`. The others count no responses.
fn backends(scrape: &MetricsScrape) -> BTreeMap<&str, BackendGrowth<'_>> {
    let mut backends: BTreeMap<_, BackendGrowth<'_>> = BTreeMap::new();
    for series in scrape.named(BACKEND_RESPONSES) {
        backends.entry(series.label("proxy")).or_default().ended.insert(series.label("code"), series.added());
    }

    for series in &scrape.series {
        let Some(backend) = backends.get_mut(series.label("proxy")) else { continue };
        match series.name {
            BACKEND_OPEN => backend.open = series.total(),
            SERVER_RESPONSES if STREAMED.contains(&series.label("code")) => {
                backend.started_streams += series.added();
            }
            _ => {}
        }
    }
    backends
}

/// The frontend that only serves the metrics, to whichever scraper. A change may rename it, so it is known by its counts: it
/// has forwarded nothing, and yet has an open request, which is this scrape. The only frontend is never just that.
fn exporter(scrape: &MetricsScrape) -> Option<&str> {
    let mut frontends: BTreeMap<_, FrontendTotals> = BTreeMap::new();
    for series in scrape.named(FRONTEND_RESPONSES) {
        let frontend = frontends.entry(series.label("proxy")).or_default();
        frontend.responses += series.total();
        if matches!(series.label("code"), "4xx" | "5xx") {
            frontend.errors += series.total();
        }
    }

    for series in &scrape.series {
        match (series.name, frontends.get_mut(series.label("proxy"))) {
            (FRONTEND_REQUESTS, Some(frontend)) => frontend.requests = series.total(),
            (INTERCEPTED, Some(frontend)) => frontend.intercepted = series.total(),
            _ => {}
        }
    }

    let found = frontends.iter().filter(|(_, frontend)| {
        frontend.requests > frontend.responses && frontend.requests <= frontend.intercepted + frontend.errors
    });
    let exporter = found.min_by_key(|(_, frontend)| frontend.errors).map(|(name, _)| *name);
    exporter.filter(|_| frontends.len() > 1)
}
