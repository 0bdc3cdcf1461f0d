//! What the reader of each format is given, and what it says about the agent's own requests.

use super::growth::ScrapeContinuity;
use super::scrape::MetricsScrape;
use reqwest::Url;
use tokio::time::Instant;

/// What a format needs to interpret a scrape.
#[derive(Clone, Copy, Debug)]
pub(super) struct ScrapeContext<'a> {
    pub(super) scrape: &'a MetricsScrape,
    pub(super) continuity: ScrapeContinuity,
    pub(super) metrics_url: &'a Url,
    pub(super) health_url: Option<&'a Url>,
    pub(super) now: Instant,
}

/// Whether the successes of the agent's own requests may be among the results of a format.
#[derive(Clone, Copy, Debug)]
pub(super) struct IncludedRequests {
    pub(super) scrapes: bool,
    pub(super) probes: bool,
}

impl ScrapeContext<'_> {
    /// For a format that has left out everything on the port of the metrics, or else nothing.
    pub(super) fn included(&self, is_port_left_out: bool) -> IncludedRequests {
        let shares_port = self.health_url.is_some_and(|url| url.origin() == self.metrics_url.origin());
        IncludedRequests { scrapes: !is_port_left_out, probes: !(is_port_left_out && shares_port) }
    }
}
