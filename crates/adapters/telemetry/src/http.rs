//! Metrics of HTTP requests. Every label has a bounded set of values, whatever clients send.

use crate::register::{MetricsResult, Registry, counters, gauge, histograms};
use parking_lot::RwLock;
use prometheus::{Histogram, HistogramVec, IntCounter, IntCounterVec, IntGauge};
use std::collections::HashMap;

/// The route label of a request that matches no route template.
pub const UNMATCHED_ROUTE: &str = "unmatched";
/// Maximum number of route labels; further templates count as unmatched.
pub const ROUTES_MAX: usize = 256;

/// The values of the method label; unknown methods count as `OTHER`.
const METHODS: &[&str] = &["DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT", OTHER_METHOD];
const OTHER_METHOD: &str = "OTHER";
const DURATION_BUCKETS_SECONDS: [f64; 14] =
    [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0];

/// The series of the requests with one method, route and status.
#[derive(Debug)]
struct RequestSeries {
    method: &'static str,
    /// The status code; 0 if invalid.
    status: u16,
    requests: IntCounter,
    duration: Histogram,
}

#[derive(Debug)]
pub(crate) struct Http {
    requests: IntCounterVec,
    refusals: IntCounterVec,
    duration: HistogramVec,
    in_flight: IntGauge,
    /// The series by route, so that a request needs no lookup by labels.
    routes: RwLock<HashMap<String, Vec<RequestSeries>>>,
}

impl Http {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        Ok(Self {
            requests: counters(
                registry,
                "guardian_http_requests_total",
                "HTTP requests with a response, by method, route template and status.",
                &[("method", METHODS), ("route", &[]), ("status", &[])],
            )?,
            refusals: counters(
                registry,
                "guardian_http_refusals_total",
                "Refused HTTP requests, by the code of the problem, and by the name of the limit if one was reached.",
                &[("code", &[]), ("limit", &[])],
            )?,
            duration: histograms(
                registry,
                "guardian_http_request_duration_seconds",
                "Time from receiving the request headers to sending the response headers, in seconds.",
                &DURATION_BUCKETS_SECONDS,
                &[("method", METHODS), ("route", &[])],
            )?,
            in_flight: gauge(registry, "guardian_http_requests_in_flight", "HTTP requests in progress.")?,
            routes: RwLock::default(),
        })
    }

    pub(crate) fn started(&self) {
        self.in_flight.inc();
    }

    pub(crate) fn finished(&self, method: &str, route: &str, status: u16, seconds: f64) {
        self.in_flight.dec();
        let method = METHODS.iter().find(|known| **known == method).copied().unwrap_or(OTHER_METHOD);
        let status = if (100..600).contains(&status) { status } else { 0 };
        let route = if route.starts_with('/') { route } else { UNMATCHED_ROUTE };
        let routes = self.routes.read();
        let counted = routes.get(route).is_some_and(|series| count(series, method, status, seconds));
        drop(routes);
        if !counted {
            self.first(method, route, status, seconds);
        }
    }

    /// Counts a request whose series may not exist yet.
    fn first(&self, method: &'static str, route: &str, status: u16, seconds: f64) {
        let mut routes = self.routes.write();
        let is_known = routes.len() < ROUTES_MAX || routes.contains_key(route);
        let route = if is_known { route } else { UNMATCHED_ROUTE };
        let series = routes.entry(route.to_owned()).or_default();
        if !count(series, method, status, seconds) {
            let label = if status == 0 { "other".to_owned() } else { status.to_string() };
            let requests = self.requests.with_label_values(&[method, route, &label]);
            let duration = self.duration.with_label_values(&[method, route]);
            series.push(RequestSeries { method, status, requests, duration });
            count(series, method, status, seconds);
        }
    }

    pub(crate) fn refused(&self, code: &'static str, limit: &str) {
        self.refusals.with_label_values(&[code, limit]).inc();
    }
}

/// Counts a request if its series exists. Returns whether the series exists.
fn count(series: &[RequestSeries], method: &str, status: u16, seconds: f64) -> bool {
    let found = series.iter().find(|known| known.status == status && known.method == method);
    if let Some(found) = found {
        found.requests.inc();
        found.duration.observe(seconds);
    }
    found.is_some()
}
