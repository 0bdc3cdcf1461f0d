//! What the layer keeps of a request, and how it reads the status of a gRPC call.

use crate::instance::routes::{CallTarget, FAILED};
#[cfg(feature = "axum")]
use axum::extract::MatchedPath;
use http::header::{CONTENT_TYPE, USER_AGENT};
use http::uri::PathAndQuery;
use http::{HeaderMap, HeaderName, Method, Request};
use std::time::Duration;
use tokio::time::Instant;

/// How the `User-Agent` of probes and scrapers begins. Their requests would make an idle instance look busy.
const PROBES: [&str; 12] = [
    "kube-probe/",
    "Prometheus/",
    "ELB-HealthChecker/",
    "GoogleHC/",
    "Consul Health Check",
    "Envoy/HC",
    "Amazon-Route53-Health-Check-Service",
    "Blackbox Exporter/",
    "Blackbox-Exporter/",
    "vm_promscrape",
    "Datadog Agent/",
    "guardian-health/",
];
const GRPC_HEALTH_SERVICE: &str = "/grpc.health.v1.Health/";
const GRPC_HEALTH_CHECK: &str = "/grpc.health.v1.Health/Check";
static GRPC_STATUS: HeaderName = HeaderName::from_static("grpc-status");
static GRPC_TIMEOUT: HeaderName = HeaderName::from_static("grpc-timeout");
/// Covers the race between the server's timer and a caller that gives up at its deadline.
const DEADLINE_MARGIN: Duration = Duration::from_millis(20);

#[derive(Debug)]
pub(super) struct CountedHead {
    method: Method,
    path: Option<PathAndQuery>,
    #[cfg(feature = "axum")]
    pattern: Option<MatchedPath>,
    pub(super) is_probe: bool,
    pub(super) is_grpc: bool,
    deadline: Option<Instant>,
}

/// How a call has ended, as far as that is known.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum CallEnd {
    /// An HTTP status, or the one that stands for a gRPC status.
    Status(u16),
    /// The caller has left, or has taken over the connection.
    NoResult,
}

impl CountedHead {
    pub(super) fn of<B>(request: &Request<B>) -> Self {
        let is_grpc = is_grpc(request.headers());
        Self {
            method: request.method().clone(),
            path: request.uri().path_and_query().cloned(),
            #[cfg(feature = "axum")]
            pattern: request.extensions().get().cloned(),
            is_probe: is_probe(request.headers())
                || (is_grpc && request.uri().path().starts_with(GRPC_HEALTH_SERVICE)),
            is_grpc,
            deadline: grpc_timeout(request.headers())
                .filter(|_| is_grpc)
                .and_then(|timeout| Instant::now().checked_add(timeout)),
        }
    }

    pub(super) fn has_missed_deadline(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() + DEADLINE_MARGIN >= deadline)
    }

    pub(super) fn target(&self, status: u16) -> CallTarget<'_> {
        let path = self.path.as_ref().map_or("/", PathAndQuery::path);
        if self.is_probe {
            let is_health_service = self.is_grpc && path.starts_with(GRPC_HEALTH_SERVICE);
            return CallTarget::Probe { path: if is_health_service { GRPC_HEALTH_CHECK } else { path } };
        }
        if self.is_grpc {
            return CallTarget::Grpc { path };
        }

        #[cfg(feature = "axum")]
        let pattern = self.pattern.as_ref().map(MatchedPath::as_str);
        #[cfg(not(feature = "axum"))]
        let pattern = None;
        // axum matches a path whatever the method, so a scanner could otherwise use up the places for routes.
        CallTarget::Request { method: self.method.as_str(), path, pattern: pattern.filter(|_| status != 405) }
    }

    /// HTTP/2 upgrades a connection through `CONNECT`.
    pub(super) fn is_upgraded_by(&self, status: u16) -> bool {
        status == 101 || (self.method == Method::CONNECT && status < 300)
    }
}

impl CallEnd {
    /// `None` if these headers or trailers have no `grpc-status`.
    pub(super) fn of_grpc(headers: &HeaderMap) -> Option<Self> {
        Some(match headers.get(&GRPC_STATUS)?.as_bytes() {
            b"0" => Self::Status(200),
            // CANCELLED
            b"1" => Self::NoResult,
            // UNKNOWN, DEADLINE_EXCEEDED, INTERNAL, UNAVAILABLE and DATA_LOSS
            b"2" | b"4" | b"13" | b"14" | b"15" => Self::Status(FAILED),
            // RESOURCE_EXHAUSTED
            b"8" => Self::Status(429),
            // UNIMPLEMENTED
            b"12" => Self::Status(404),
            _ => Self::Status(400),
        })
    }

    pub(super) fn is_failure(self) -> bool {
        matches!(self, Self::Status(FAILED..))
    }
}

fn is_probe(headers: &HeaderMap) -> bool {
    headers.get(USER_AGENT).is_some_and(|agent| is_probe_agent(agent.as_bytes()))
}

pub(crate) fn is_probe_agent(user_agent: &[u8]) -> bool {
    PROBES.iter().any(|probe| user_agent.starts_with(probe.as_bytes()))
}

/// gRPC-Web is left out, because its trailers are in the body, where no `OK` would be seen.
fn is_grpc(headers: &HeaderMap) -> bool {
    let rest = headers.get(CONTENT_TYPE).and_then(|value| value.as_bytes().strip_prefix(b"application/grpc"));
    matches!(rest, Some([] | [b'+' | b';', ..]))
}

fn grpc_timeout(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(&GRPC_TIMEOUT)?.to_str().ok()?;
    let (number, unit) = text.split_at(text.len().checked_sub(1)?);
    let unit = match unit {
        "H" => Duration::from_hours(1),
        "M" => Duration::from_mins(1),
        "S" => Duration::from_secs(1),
        "m" => Duration::from_millis(1),
        "u" => Duration::from_micros(1),
        "n" => Duration::from_nanos(1),
        _ => return None,
    };
    unit.checked_mul(number.parse().ok()?)
}
