//! API documentation: `/openapi.yaml`, and a page that displays it without external resources.

mod page;
mod problems;

use crate::compress::{self, AcceptedEncoding, Coding, PrecompressedText};
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::response::Response;
use axum::routing::get;
use page::page;
use std::sync::LazyLock;

/// The committed `OpenAPI` document.
pub const OPENAPI_YAML: &str = include_str!("../../../../../openapi.yaml");

static YAML: LazyLock<PrecompressedText> = LazyLock::new(|| PrecompressedText::new(OPENAPI_YAML.into()));
/// The same document for the page, because a browser cannot read YAML.
static JSON: LazyLock<PrecompressedText> = LazyLock::new(|| {
    let document: yaml_serde::Value = yaml_serde::from_str(OPENAPI_YAML).expect("openapi.yaml is YAML");
    PrecompressedText::new(serde_json::to_string(&document).expect("its keys are strings").into())
});

pub(crate) fn routes() -> Router<Api> {
    routes![openapi, docs]
}

/// The script, the style and the data of the page; they are not API operations.
pub(crate) fn assets() -> Router<Api> {
    Router::new()
        .route("/docs/app.js", get(async || page("text/javascript; charset=utf-8", include_str!("app.js"))))
        .route("/docs/style.css", get(async || page("text/css; charset=utf-8", include_str!("style.css"))))
        .route("/docs/openapi.json", get(openapi_json))
        .route("/problems/{code}", get(problems::problem_type))
}

async fn openapi(AcceptedEncoding(coding): AcceptedEncoding) -> Response {
    precompressed("application/yaml", &YAML, coding)
}

async fn openapi_json(AcceptedEncoding(coding): AcceptedEncoding) -> Response {
    precompressed("application/json", &JSON, coding)
}

async fn docs() -> Response {
    page("text/html; charset=utf-8", include_str!("index.html"))
}

fn precompressed(content_type: &'static str, text: &PrecompressedText, accepted: Option<Coding>) -> Response {
    let (body, coding) = text.encoded(accepted);
    let mut response = page(content_type, body);
    compress::mark(response.headers_mut(), coding);
    response
}
