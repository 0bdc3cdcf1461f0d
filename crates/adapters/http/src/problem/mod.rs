//! Problem documents (RFC 9457), the form of every refusal.
//!
//! Handlers and extractors create a [`Problem`]. The `edge` middleware renders it and logs its cause once, because only
//! `edge` always has the request id.

mod enrolment;
mod map;
mod review;
mod secret;
mod violation;

pub(crate) use guardian_api::Code;
pub(crate) use violation::failure_bodies;

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use http::header::{CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use http::{HeaderMap, HeaderValue, StatusCode};
use serde::Serialize;
use serde_json::{Map, Value};
use std::error::Error;
use std::sync::Arc;

/// A refusal.
#[derive(Clone, Debug)]
pub(crate) struct Problem {
    code: Code,
    detail: String,
    members: Map<String, Value>,
    cause: Option<Arc<dyn Error + Send + Sync>>,
    retry_after: Option<u64>,
    /// The name of the limit that was reached, for metrics. Default: the text in the JSON field `limit`.
    limit: Option<&'static str>,
}

/// The body of a problem.
#[derive(Serialize)]
struct ProblemDocument<'a> {
    r#type: String,
    title: &'static str,
    status: u16,
    detail: &'a str,
    instance: &'a str,
    code: &'static str,
    #[serde(flatten)]
    members: &'a Map<String, Value>,
}

impl Problem {
    /// A problem whose `detail` is shown to clients.
    pub(crate) fn new(code: Code, detail: impl Into<String>) -> Self {
        Self {
            code,
            detail: detail.into(),
            members: Map::new(),
            cause: None,
            retry_after: code.retry_after(),
            limit: None,
        }
    }

    /// An internal error: the cause is logged, never shown.
    pub(crate) fn internal(cause: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        let problem = Self::new(Code::Internal, "the request failed; report its request id to the operator");
        Self { cause: Some(Arc::from(cause.into())), ..problem }
    }

    /// Sets the seconds to wait before a retry.
    #[must_use]
    pub(crate) fn retry_after(self, seconds: u64) -> Self {
        Self { retry_after: Some(seconds), ..self }
    }

    /// Names the reached limit for metrics. Clients do not see it.
    #[must_use]
    pub(crate) fn at_limit(self, name: &'static str) -> Self {
        Self { limit: Some(name), ..self }
    }

    /// Sets the cause, which is logged.
    #[must_use]
    pub(crate) fn because(self, cause: Box<dyn Error + Send + Sync>) -> Self {
        Self { cause: Some(Arc::from(cause)), ..self }
    }

    /// Adds a member, unless its value is `null`.
    #[must_use]
    pub(crate) fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        let value = value.into();
        if !value.is_null() {
            self.members.insert(name.to_owned(), value);
        }
        self
    }

    /// The code, the detail and the members in `names`, for nesting in another problem.
    pub(crate) fn within(&self, names: &[&str]) -> Map<String, Value> {
        let mut members = self.members.clone();
        members.retain(|name, _| names.contains(&name.as_str()));
        members.insert("code".to_owned(), self.code.as_str().into());
        members.insert("detail".to_owned(), self.detail.clone().into());
        members
    }

    pub(crate) fn detail(&self) -> &str {
        &self.detail
    }

    pub(crate) fn code(&self) -> Code {
        self.code
    }

    /// The fixed name of the reached limit; empty if there is none.
    pub(crate) fn limit(&self) -> &str {
        self.limit.or_else(|| self.members.get("limit")?.as_str()).unwrap_or_default()
    }

    /// Whether and where the same request may succeed.
    pub(crate) fn retry(&self) -> &'static str {
        // The quota of watchers counts on each node, so another node may have room. A read-only cluster or a full disk
        // refuses the change on every node.
        let is_watcher_quota = self.code == Code::QuotaExceeded && self.limit() == "watchers";
        if matches!(self.code, Code::ReadOnly | Code::DiskFull | Code::RequestTimeout) {
            "later"
        } else if self.status().is_server_error() || is_watcher_quota {
            "next-node"
        } else if self.retry_after.is_some() {
            "later"
        } else {
            "never"
        }
    }

    pub(crate) fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    fn document<'a>(&'a self, instance: &'a str) -> ProblemDocument<'a> {
        ProblemDocument {
            r#type: format!("/problems/{}", self.code.as_str()),
            title: self.code.title(),
            status: self.status().as_u16(),
            detail: &self.detail,
            instance,
            code: self.code.as_str(),
            members: &self.members,
        }
    }

    /// The problem as a member of another body.
    pub(crate) fn body(&self, instance: &str) -> Option<guardian_api::ProblemBody> {
        serde_json::from_slice(&serde_json::to_vec(&self.document(instance)).ok()?).ok()
    }

    /// Renders the problem for the request id `instance`. `headers` may contain headers such as `Allow`.
    pub(crate) fn render(&self, instance: &str, headers: HeaderMap) -> Response {
        if let Some(cause) = &self.cause {
            tracing::error!(request_id = instance, code = self.code.as_str(), error = chain(&**cause));
        }

        let status = self.status();
        let document = self.document(instance);
        let mut response = Response::new(Body::from(serde_json::to_vec(&document).unwrap_or_default()));
        *response.status_mut() = status;
        *response.headers_mut() = headers;

        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if status == StatusCode::UNAUTHORIZED {
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        // A candidate can delete a config. The instance then learns from the 404 which change request it has read.
        if let Some(number) = self.members.get("change_request").filter(|_| self.code == Code::ConfigNotFound)
        {
            headers.insert(
                guardian_api::CHANGE_REQUESTS_HEADER,
                HeaderValue::from(number.as_u64().unwrap_or_default()),
            );
        }
        headers.insert(guardian_api::RETRY_HEADER, HeaderValue::from_static(self.retry()));
        if let Some(seconds) = self.retry_after {
            headers.insert(RETRY_AFTER, HeaderValue::from(seconds));
        }
        response
    }
}

impl From<limiter::LimiterRefusal> for Problem {
    fn from(limiter::LimiterRefusal { name, is_of_node, max }: limiter::LimiterRefusal) -> Self {
        let detail = if is_of_node {
            format!(
                "this node has reached its limit of {max} concurrent {name}; try again later, or use another node"
            )
        } else {
            format!(
                "this node runs at most {max} {name} of a project or a principal at a time; wait until one ends"
            )
        };
        Self::new(Code::Overloaded, detail).with("limit", name)
    }
}

impl IntoResponse for Problem {
    /// A response with the problem in its extensions; the edge renders it.
    fn into_response(self) -> Response {
        let mut response = self.status().into_response();
        response.extensions_mut().insert(self);
        response
    }
}

/// The error and all its causes, on one line.
fn chain(error: &(dyn Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |error: &&(dyn Error + 'static)| (*error).source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}
