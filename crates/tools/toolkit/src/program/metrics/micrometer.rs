//! Reads the metrics of Micrometer, as Spring Boot names them. They have statuses, routes and durations.

use super::context::{IncludedRequests, ScrapeContext};
use super::durations::HistogramGrowth;
use super::open::WaitingRequests;
use super::scrape::{MetricsScrape, ScrapedSeries, WantedMetrics};
use crate::program::reading::{ResultGroup, WorkReading};
use reqwest::Url;
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) const WANTED: WantedMetrics = WantedMetrics { prefix: PREFIX, counters: COUNTERS, gauges: GAUGES };
pub(super) const PREFIX: &str = "jvm_";
const REQUESTS: &str = "http_server_requests_seconds_count";
const COUNTERS: &[&str] =
    &[REQUESTS, "http_server_requests_seconds_sum", "http_server_requests_seconds_bucket"];
const OLDEST_OPEN: &str = "http_server_requests_active_seconds_max";
/// After the first, the names that different versions have for the number of open requests.
const GAUGES: &[&str] = &[
    OLDEST_OPEN,
    "http_server_requests_active_seconds_active_count",
    "http_server_requests_active_seconds_count",
    "http_server_requests_active_seconds_gcount",
];

/// The endpoints for probes and scrapers, whoever calls them.
const ACTUATOR: &str = "/actuator/";

#[derive(Debug, Default)]
pub(super) struct MicrometerRequests {
    waiting: WaitingRequests,
}

/// Other labels, such as the exception, make no difference.
#[derive(Debug, Eq, Ord, PartialEq, PartialOrd)]
struct RequestLabels<'a> {
    method: &'a str,
    uri: &'a str,
    /// A word in its place means that the caller has left.
    status: Option<u16>,
}

impl MicrometerRequests {
    pub(super) fn read(&mut self, context: ScrapeContext<'_>, reading: &mut WorkReading) -> IncludedRequests {
        let ScrapeContext { scrape, metrics_url, health_url, now, .. } = context;
        let mut requests: BTreeMap<_, HistogramGrowth> = BTreeMap::new();
        for series in scrape.series.iter().filter(|series| COUNTERS.contains(&series.name)) {
            let status = series.label("status").parse().ok();
            let labels = RequestLabels { method: series.label("method"), uri: series.label("uri"), status };
            requests.entry(labels).or_default().add(series);
        }

        // A management port counts no requests, so neither this scrape nor a check on it is among the results.
        let is_counted = |url: &Url| requests.keys().any(|labels| labels.is_of(url));
        let is_scrape_open = is_counted(metrics_url);
        let has_other_pattern = |url: &Url| !is_counted(url) && !url.path().contains(ACTUATOR);
        let probes = context.included(!is_scrape_open).probes && health_url.is_some_and(has_other_pattern);

        let mut results = Vec::new();
        let mut other_ends = 0;
        for (labels, times) in &requests {
            let is_own = labels.is_of(metrics_url) || health_url.is_some_and(|url| labels.is_of(url));
            let is_upgrade = labels.status.is_some_and(|status| status < 200);
            if is_own || is_upgrade || labels.uri.starts_with(ACTUATOR) {
                other_ends += times.count;
            } else {
                results.extend(times.groups(&labels.kind()));
            }
        }

        // This scrape is left out of the open requests, so the end of the last one is left out too.
        let gauges = scrape.series.iter().filter(|series| GAUGES[1..].contains(&series.name));
        let waiting = gauges.map(ScrapedSeries::total).sum::<u64>().saturating_sub(is_scrape_open.into());
        self.waiting.note_ends(other_ends.saturating_sub(is_scrape_open.into()));
        self.waiting.advance(waiting, results, now, reading);

        let ages =
            scrape.named(OLDEST_OPEN).filter_map(|series| Duration::try_from_secs_f64(series.value).ok());
        reading.oldest_open = ages.max().filter(|_| waiting > 0).unwrap_or_default();
        IncludedRequests { scrapes: false, probes }
    }
}

impl RequestLabels<'_> {
    /// Whether these are the requests for `url`, whose path may begin with the context path of the application. Real
    /// callers ask for `/` too.
    fn is_of(&self, url: &Url) -> bool {
        self.uri.len() > 1 && self.uri.starts_with('/') && url.path().ends_with(self.uri)
    }

    /// A word such as `NOT_FOUND` is no pattern, and neither is the one that catches every path.
    fn kind(&self) -> ResultGroup {
        let has_pattern = self.uri.starts_with('/') && self.uri != "/**";
        let route = has_pattern.then(|| (self.method.to_owned(), self.uri.to_owned()));
        ResultGroup { status: self.status, route, ..ResultGroup::default() }
    }
}

pub(super) fn has_requests(scrape: &MetricsScrape) -> bool {
    scrape.has(REQUESTS) || scrape.has(OLDEST_OPEN)
}
