//! Data of the access log. The connection adds an [`AccessRecord`] to the request extensions; the HTTP middleware fills
//! it in. The record is logged when the last byte is sent or the client disconnects.

use crate::request_info::RequestInfo;
use axum::extract::{MatchedPath, Request};
use http::{Method, StatusCode};
use std::sync::{Arc, OnceLock};

/// Maximum length of a logged method, in bytes.
const METHOD_BYTES_MAX: usize = 16;

/// The record of one request, filled step by step.
#[derive(Clone, Debug, Default)]
pub struct AccessRecord(Arc<LoggedParts>);

#[derive(Debug, Default)]
struct LoggedParts {
    request: OnceLock<LoggedRequest>,
    response: OnceLock<LoggedResponse>,
}

/// The request. Its text form is built only if it is logged.
#[derive(Debug)]
pub struct LoggedRequest {
    info: Arc<RequestInfo>,
    method: Method,
    route: Option<MatchedPath>,
}

impl LoggedRequest {
    pub fn request_id(&self) -> &str {
        self.info.id.as_str()
    }

    /// The id of the request's trace: from its `traceparent`, or a new one.
    pub fn trace_id(&self) -> &str {
        &self.info.trace_id
    }

    /// The method, truncated to 16 bytes.
    pub fn method(&self) -> &str {
        let method = self.method.as_str();
        method.get(..METHOD_BYTES_MAX).unwrap_or(method)
    }

    /// The route template that matches the path, or `unmatched`.
    pub fn route(&self) -> &str {
        self.route.as_ref().map_or("unmatched", MatchedPath::as_str)
    }

    /// The address of the client behind any trusted proxies.
    pub fn client(&self) -> Option<&str> {
        self.info.address.as_deref()
    }

    /// The caller; `anonymous` if not authenticated.
    pub fn principal(&self) -> String {
        self.info.actor.get().map_or_else(|| "anonymous".to_owned(), ToString::to_string)
    }
}

/// The response.
#[derive(Clone, Copy, Debug)]
pub struct LoggedResponse {
    pub status: u16,
    /// The code of a problem; empty otherwise.
    pub code: &'static str,
}

impl AccessRecord {
    /// The request; `None` if it did not reach the middleware.
    pub fn request(&self) -> Option<&LoggedRequest> {
        self.0.request.get()
    }

    /// The response; `None` if the client disconnected first.
    pub fn response(&self) -> Option<LoggedResponse> {
        self.0.response.get().copied()
    }

    pub(super) fn of(request: &Request) -> Option<Self> {
        request.extensions().get::<Self>().cloned()
    }

    pub(super) fn set_request(&self, request: &Request, info: &Arc<RequestInfo>) {
        let method = request.method().clone();
        let route = request.extensions().get().cloned();
        // Cannot fail: a request passes the middleware only once.
        let _ = self.0.request.set(LoggedRequest { info: info.clone(), method, route });
    }

    pub(super) fn set_response(&self, status: StatusCode, code: Option<&'static str>) {
        // The response is also set only once.
        let _ =
            self.0.response.set(LoggedResponse { status: status.as_u16(), code: code.unwrap_or_default() });
    }
}
