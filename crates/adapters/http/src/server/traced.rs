//! The span of each request, as part of the client's trace.

use crate::edge::AccessRecord;
use http::{HeaderName, HeaderValue, Request, Response};
use tracing::Span;

/// The header of W3C Trace Context.
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");
/// The response header of W3C Trace Context Level 2.
const TRACERESPONSE: HeaderName = HeaderName::from_static("traceresponse");

/// The path prefixes of the API and the drop-in endpoints. Probes and metrics scrapes are not traced.
const TRACED: [&str; 4] = ["/api/", "/compat/", "/ofrep/", "/v1/"];

/// How the spans of requests are made.
#[derive(Clone, Copy, Debug)]
pub struct RequestSpans {
    /// Begins a span, given the method and the client's `traceparent`.
    pub begin: fn(&str, Option<&str>) -> Span,
    /// Completes a span, given the method, the route, the request id and the status.
    pub answered: fn(&Span, &str, &str, &str, u16),
    /// The `traceparent` of a span; `None` if the span is not exported.
    pub traceparent: fn(&Span) -> Option<String>,
}

impl RequestSpans {
    /// Begins the span of a request. If the span is exported, its ids overwrite the request's `traceparent` header. The
    /// access log and the audit then record the id of the exported trace.
    pub(super) fn open<B>(self, request: &mut Request<B>) -> Span {
        if !TRACED.iter().any(|prefix| request.uri().path().starts_with(prefix)) {
            return Span::none();
        }
        let parent = request.headers().get(TRACEPARENT).and_then(|value| value.to_str().ok());
        let span = (self.begin)(request.method().as_str(), parent);
        if let Some(own) = self.header(&span) {
            request.headers_mut().insert(TRACEPARENT, own);
        }
        span
    }

    /// Completes the span with the response.
    pub(super) fn complete<B>(self, span: &Span, record: &AccessRecord, response: &mut Response<B>) {
        if let Some(own) = self.header(span) {
            response.headers_mut().insert(TRACERESPONSE, own);
        }
        let status = response.status();
        if let Some(request) = record.request() {
            (self.answered)(span, request.method(), request.route(), request.request_id(), status.as_u16());
        }
    }

    /// The ids of the span as a header; `None` if the span is not exported.
    fn header(self, span: &Span) -> Option<HeaderValue> {
        HeaderValue::try_from((self.traceparent)(span)?).ok()
    }
}
