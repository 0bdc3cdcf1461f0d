//! Probes and metrics for orchestrators and monitoring: without authentication, answered immediately.

use crate::extract::{Query, ReadyQuery};
use crate::ports::MetricsFormat;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use guardian_api::{Health, HealthCheck};
use http::header::ACCEPT;
use http::{HeaderMap, HeaderValue, StatusCode};

/// Aliases of the probe paths, and the routes that they map to.
pub(crate) const ALIASES: [(&str, &str); 3] =
    [("/live", "/livez"), ("/ready", "/readyz"), ("/health", "/startupz")];

pub(crate) fn routes() -> Router<Api> {
    routes![livez, readyz, startupz, metrics]
        .route(ALIASES[0].0, get(livez))
        .route(ALIASES[1].0, get(readyz))
        .route(ALIASES[2].0, get(startupz))
}

fn passed(checks: Vec<HealthCheck>) -> Result<Response, Problem> {
    let status = if checks.iter().all(|check| check.ok) { "ok" } else { "degraded" }.to_owned();
    Ok(Reply::json(StatusCode::OK, &Health { status, checks })?.done())
}

async fn livez(State(api): State<Api>) -> Result<Response, Problem> {
    match api.ports.probes.live() {
        Ok(()) => passed(Vec::new()),
        Err(reason) => Err(Problem::new(Code::NotLive, reason)),
    }
}

async fn readyz(State(api): State<Api>, Query(query): Query<ReadyQuery>) -> Result<Response, Problem> {
    let readiness = api.ports.probes.ready(query.traffic);
    let check = |(name, ok, detail): (&str, bool, String)| HealthCheck { name: name.to_owned(), ok, detail };
    let checks: Vec<HealthCheck> = readiness.checks.into_iter().map(check).collect();
    if readiness.ready {
        return passed(checks);
    }
    let failed = checks.iter().filter(|check| !check.ok).map(|check| check.detail.as_str());
    let detail = failed.collect::<Vec<_>>().join("; ");
    let checks = serde_json::to_value(&checks).map_err(Problem::internal)?;
    Err(Problem::new(Code::NotReady, detail).with("checks", checks))
}

async fn startupz(State(api): State<Api>) -> Result<Response, Problem> {
    if !api.ports.probes.started() {
        return Err(Problem::new(Code::NotStarted, "the node is still starting"));
    }
    passed(Vec::new())
}

async fn metrics(State(api): State<Api>, headers: HeaderMap) -> Response {
    let (format, kind) = if prefers_openmetrics(&headers) {
        (MetricsFormat::OpenMetrics, "application/openmetrics-text; version=1.0.0; charset=utf-8")
    } else {
        (MetricsFormat::Text, "text/plain; version=0.0.4; charset=utf-8")
    };
    let kind = HeaderValue::from_static(kind);
    Reply::body(StatusCode::OK, kind, Body::from((api.ports.metrics)(format))).done()
}

/// Whether the client accepts `OpenMetrics` explicitly, and does not prefer the text format.
fn prefers_openmetrics(headers: &HeaderMap) -> bool {
    let mut open = 0.0_f32;
    let mut text = 0.0_f32;
    let lines = headers.get_all(ACCEPT).iter().filter_map(|value| value.to_str().ok());
    for range in lines.flat_map(|line| line.split(',')) {
        let mut parts = range.split(';').map(str::trim);
        let kind = parts.next().unwrap_or_default();
        let weight = parts.find_map(|part| part.strip_prefix("q="));
        let weight = weight.map_or(1.0, |weight| weight.parse::<f32>().unwrap_or_default());
        if kind.eq_ignore_ascii_case("application/openmetrics-text") {
            open = open.max(weight);
        } else if kind.eq_ignore_ascii_case("text/plain") {
            text = text.max(weight);
        }
    }
    open > 0.0 && open >= text
}
