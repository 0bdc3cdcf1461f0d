//! The response with a file of the documentation.

use crate::reply::Reply;
use axum::body::Body;
use axum::response::Response;
use http::header::CONTENT_SECURITY_POLICY;
use http::{HeaderValue, StatusCode};

/// Permits only this page's own script, style and data.
const POLICY: HeaderValue = HeaderValue::from_static(
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; base-uri 'none'; \
     form-action 'none'; frame-ancestors 'none'",
);

pub(super) fn page(content_type: &'static str, body: impl Into<Body>) -> Response {
    let kind = HeaderValue::from_static(content_type);
    let mut response = Reply::body(StatusCode::OK, kind, body.into()).public().done();
    response.headers_mut().insert(CONTENT_SECURITY_POLICY, POLICY);
    response
}
