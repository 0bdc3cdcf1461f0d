//! API documentation: `/openapi.yaml`, and a page that displays it without external resources.

mod page;
mod problems;

use crate::compress::{self, AcceptedEncoding, Coding, PrecompressedText};
use crate::openapi::refusals;
use crate::problem::Code;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use page::page;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

refusals! {
    InternalRefusals: &[Code::RateLimited, Code::Internal];
}

pub(crate) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(openapi)).routes(routes!(docs))
}

/// The script, the style and the data of the page; they are not API operations.
pub(crate) fn assets() -> Router<Api> {
    Router::new()
        .route("/docs/app.js", get(async || page("text/javascript; charset=utf-8", include_str!("app.js"))))
        .route("/docs/style.css", get(async || page("text/css; charset=utf-8", include_str!("style.css"))))
        .route("/docs/openapi.json", get(openapi_json))
        .route("/problems/{code}", get(problems::problem_type))
}

/// Read this document
#[utoipa::path(get, path = "/openapi.yaml", tag = "operations", security(()),
    responses((status = 200, description = "This document", body = serde_json::Value,
        content_type = "application/yaml"), InternalRefusals))]
async fn openapi(State(api): State<Api>, AcceptedEncoding(coding): AcceptedEncoding) -> Response {
    precompressed("application/yaml", &api.description.yaml, coding)
}

async fn openapi_json(State(api): State<Api>, AcceptedEncoding(coding): AcceptedEncoding) -> Response {
    precompressed("application/json", &api.description.json, coding)
}

/// Read this document as a page
#[utoipa::path(get, path = "/docs", tag = "operations", security(()),
    responses((status = 200, description = "A page", body = String, content_type = "text/html"), InternalRefusals))]
async fn docs() -> Response {
    page("text/html; charset=utf-8", include_str!("index.html"))
}

fn precompressed(content_type: &'static str, text: &PrecompressedText, accepted: Option<Coding>) -> Response {
    let (body, coding) = text.encoded(accepted);
    let mut response = page(content_type, body);
    compress::mark(response.headers_mut(), coding);
    response
}
