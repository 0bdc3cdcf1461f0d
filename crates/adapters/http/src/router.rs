//! The router with all routes.

use crate::edge::{EdgeLayer, GuardLayer};
use crate::operation::Operations;
use crate::ports::HttpPorts;
use crate::problem::{Code, Problem};
use crate::state::{Api, ApiState};
use crate::{console, dialects, docs, prefix, probes, v1};
use application::Application;
use axum::Router;
use http::{HeaderName, HeaderValue, Method};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tower::util::option_layer;
use tower_http::cors::CorsLayer;

/// How long a browser may cache the response to a preflight request.
const PREFLIGHT_MAX_AGE: Duration = Duration::from_mins(10);

// Built once, because a simulation creates many routers. `router` fills them: an initializer here would make the
// unit tests of this crate compile all handlers.
static ROUTES: OnceLock<(Router<Api>, Operations)> = OnceLock::new();

/// The complete HTTP service, with its own limits, timeouts and panic handling. Needs no outer layer.
pub fn router(app: Application, ports: HttpPorts) -> Router {
    let (routes, operations) = ROUTES.get_or_init(|| {
        let routes = v1::routes().merge(probes::routes()).merge(docs::routes());
        (routes, Operations::declared(&probes::ALIASES))
    });

    let cors = cors(&ports.edge.cors_origins);
    let site = ports.edge.site.clone();
    let api: Api = Arc::new(ApiState::new(app, ports, operations));

    let service = routes
        .clone()
        .merge(docs::assets())
        .merge(dialects::routes(&api.ports.edge.dialects))
        .merge(site.console.map_or_default(console::routes))
        .fallback(async || Problem::new(Code::RouteNotFound, "see /openapi.yaml for the available paths"))
        .method_not_allowed_fallback(async || {
            Problem::new(Code::MethodNotAllowed, "the Allow header lists the methods of this path")
        })
        // From the outermost to the innermost. Each call of `layer` would add allocations to every request.
        .layer((EdgeLayer(api.clone()), option_layer(cors), GuardLayer(api.clone())))
        .with_state(api);
    prefix::below(site.prefix, service)
}

/// The CORS layer for these origins; `None` without origins.
fn cors(origins: &[String]) -> Option<CorsLayer> {
    let origins: Vec<HeaderValue> = origins.iter().filter_map(|origin| origin.parse().ok()).collect();
    if origins.is_empty() {
        return None;
    }

    let exposed = [
        "etag",
        "location",
        "retry-after",
        "x-request-id",
        "guardian-cluster-id",
        "guardian-revision",
        "guardian-retry",
        "guardian-heartbeat-ms",
        "guardian-report-after-ms",
        "ratelimit",
        "ratelimit-policy",
    ];
    let sent = [
        "authorization",
        "content-type",
        "idempotency-key",
        "if-match",
        "if-none-match",
        "last-event-id",
        "x-api-key",
        "x-csrf-token",
        "x-request-id",
    ];
    let methods = [Method::GET, Method::HEAD, Method::POST, Method::PUT, Method::PATCH, Method::DELETE];

    Some(
        CorsLayer::new()
            .allow_origin(origins)
            .allow_methods(methods)
            .allow_headers(sent.map(HeaderName::from_static))
            .expose_headers(exposed.map(HeaderName::from_static))
            .max_age(PREFLIGHT_MAX_AGE),
    )
}
