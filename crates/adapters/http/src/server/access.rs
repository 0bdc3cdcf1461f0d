//! The access log. A request's line is written when its response is sent or aborted. The log can be limited to a sample
//! of the requests.

use crate::edge::AccessRecord;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// nginx's status for a client that disconnected before the response.
const CLIENT_CLOSED_REQUEST: u16 = 499;
/// Requests with this status or a higher one are logged regardless of the sampling, except 503 `overloaded`.
const ALWAYS_FROM: u16 = 500;
/// The problem code with which an overloaded node refuses requests. Logging every refusal would add to the load.
const REFUSED: &str = "overloaded";
/// One in this many refused requests is logged.
const REFUSED_EVERY: u64 = 100;

/// Writes the access log.
#[derive(Debug)]
pub struct AccessLog {
    /// One in this many requests is logged; 0 disables the log.
    every: u64,
    node: String,
    requests: AtomicU64,
    refusals: AtomicU64,
}

impl AccessLog {
    pub fn new(every: u64, node: String) -> Self {
        Self { every, node, requests: AtomicU64::new(0), refusals: AtomicU64::new(0) }
    }

    /// Whether a request with this status and problem code is logged.
    fn takes(&self, status: u16, code: &str) -> bool {
        if code == REFUSED {
            let number = self.refusals.fetch_add(1, Ordering::Relaxed);
            return self.every > 0 && number.is_multiple_of(self.every.max(REFUSED_EVERY));
        }
        let number = self.requests.fetch_add(1, Ordering::Relaxed);
        self.every > 0 && (number.is_multiple_of(self.every) || status >= ALWAYS_FROM)
    }

    /// Writes the line of a request. `bytes` is the number of body bytes handed to the connection.
    pub(super) fn write(&self, record: &AccessRecord, bytes: u64, duration: Duration) {
        let Some(request) = record.request() else { return };
        let answered = record.response();
        let status = answered.map_or(CLIENT_CLOSED_REQUEST, |answered| answered.status);
        let code = answered.map_or("", |answered| answered.code);
        if !self.takes(status, code) {
            return;
        }
        tracing::info!(
            target: "access",
            request_id = request.request_id(),
            trace_id = request.trace_id(),
            principal = request.principal(),
            client = request.client().map(tracing::field::display),
            method = request.method(),
            route = request.route(),
            status,
            code,
            duration_ms = duration.as_secs_f64() * 1000.0,
            bytes,
            node = self.node,
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sampled_requests_and_all_failures_are_logged() {
        let lines = |every, status, code| {
            let log = AccessLog::new(every, "a".to_owned());
            (0..1000).filter(|_| log.takes(status, code)).count()
        };
        assert_eq!((lines(1, 200, ""), lines(10, 200, ""), lines(0, 200, "")), (1000, 100, 0));
        assert_eq!((lines(10, 503, "no_leader"), lines(0, 503, "no_leader")), (1000, 0));
        assert_eq!((lines(1, 503, REFUSED), lines(500, 503, REFUSED)), (10, 2));
    }

    #[test]
    fn the_first_refusal_is_logged_whatever_came_before() {
        let log = AccessLog::new(1, "a".to_owned());
        assert_eq!(
            [log.takes(200, ""), log.takes(503, REFUSED), log.takes(503, REFUSED)],
            [true, true, false]
        );
    }
}
