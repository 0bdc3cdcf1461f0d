//! The span of each request, as part of the client's trace.

use adapter_http::AccessRecord;
use adapter_telemetry::{exports_traces, request_answered, request_span, traceparent};
use http::{HeaderName, HeaderValue, Request, Response};
use tracing::Span;

/// The header of W3C Trace Context.
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");
/// The response header of W3C Trace Context Level 2.
const TRACERESPONSE: HeaderName = HeaderName::from_static("traceresponse");

/// The path prefix of all API operations. Probes and metrics scrapes are not traced.
const API: &str = "/api/";

/// Begins the span of a request. If the span is exported, its ids overwrite the request's `traceparent` header. The
/// access log and the audit then record the id of the exported trace.
pub(super) fn begin<B>(request: &mut Request<B>) -> Span {
    if !exports_traces() || !request.uri().path().starts_with(API) {
        return Span::none();
    }
    let parent = request.headers().get(TRACEPARENT).and_then(|value| value.to_str().ok());
    let span = request_span(request.method().as_str(), parent);
    if let Some(own) = header(&span) {
        request.headers_mut().insert(TRACEPARENT, own);
    }
    span
}

/// Completes the span with the response.
pub(super) fn answered<B>(span: &Span, record: &AccessRecord, response: &mut Response<B>) {
    if let Some(own) = header(span) {
        response.headers_mut().insert(TRACERESPONSE, own);
    }
    let status = response.status();
    if let Some(request) = record.request() {
        request_answered(span, request.method(), request.route(), request.request_id(), status.as_u16());
    }
}

/// The ids of the span as a header; `None` if the span is not exported.
fn header(span: &Span) -> Option<HeaderValue> {
    HeaderValue::try_from(traceparent(span)?).ok()
}
