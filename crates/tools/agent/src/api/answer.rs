//! Responses and refusals, in the format of Guardian's API.

use http_body_util::Full;
use hyper::body::Bytes;
use hyper::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderName, HeaderValue};
use hyper::{Response, StatusCode};
use serde::Serialize;
use std::time::Duration;
use uuid::Uuid;

/// A successful response.
#[derive(Debug)]
pub struct AgentResponse(Response<Full<Bytes>>);

#[derive(Debug)]
pub struct Refusal {
    status: StatusCode,
    code: &'static str,
    title: &'static str,
    detail: String,
}

impl AgentResponse {
    fn new(status: StatusCode, media_type: &'static str, body: impl Into<Bytes>) -> Self {
        let mut response = Response::new(Full::new(body.into()));
        *response.status_mut() = status;
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
        response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        Self(response)
    }

    /// A plain-text response.
    pub fn text(text: &str) -> Self {
        Self::new(StatusCode::OK, "text/plain; charset=utf-8", text.to_owned())
    }

    /// A value as JSON.
    pub fn json(value: &impl Serialize) -> Result<Self, Refusal> {
        let text = serde_json::to_vec(value).map_err(|error| Refusal::internal(error.to_string()))?;
        Ok(Self::new(StatusCode::OK, "application/json", text))
    }

    /// The JSON text of a document.
    pub fn document(text: &str) -> Self {
        Self::new(StatusCode::OK, "application/json", text.to_owned())
    }

    /// The response to a client that has the newest version.
    pub fn not_modified() -> Self {
        let mut response = Response::new(Full::default());
        *response.status_mut() = StatusCode::NOT_MODIFIED;
        Self(response)
    }

    pub fn header(mut self, name: HeaderName, value: impl TryInto<HeaderValue>) -> Self {
        if let Ok(value) = value.try_into() {
            self.0.headers_mut().insert(name, value);
        }
        self
    }

    /// Sets the headers for the revision and the age of the configs.
    pub fn seen(self, revision: u64, age: Duration) -> Self {
        let ms = u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
        self.header(HeaderName::from_static("guardian-revision"), revision)
            .header(HeaderName::from_static("guardian-consistency"), HeaderValue::from_static("stale"))
            .header(HeaderName::from_static("guardian-stale-for-ms"), ms)
    }

    pub fn into_response(self) -> Response<Full<Bytes>> {
        self.0
    }
}

impl Refusal {
    /// A refusal with a code of Guardian's API.
    pub fn new(
        status: StatusCode,
        code: &'static str,
        title: &'static str,
        detail: impl Into<String>,
    ) -> Self {
        Self { status, code, title, detail: detail.into() }
    }

    #[cfg(test)]
    pub fn status(&self) -> StatusCode {
        self.status
    }

    /// An invalid query parameter.
    pub fn parameter(name: &str, rule: &str) -> Self {
        let detail = format!("{name} {rule}");
        Self::new(StatusCode::BAD_REQUEST, "invalid_parameter", "Invalid parameter", detail)
    }

    /// The refusal to send while the configs are not available.
    pub fn unavailable(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", "Not available", detail)
    }

    /// The refusal of an operation that only nodes support.
    pub fn not_served(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_IMPLEMENTED, "not_served_by_agent", "Not served by the agent", detail)
    }

    /// An internal error of the agent.
    pub fn internal(detail: String) -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", "Internal error", detail)
    }
}

/// The fields that every problem document has.
#[derive(Serialize)]
struct ProblemFields<'a> {
    r#type: String,
    title: &'a str,
    status: u16,
    detail: &'a str,
    instance: String,
    code: &'a str,
}

impl From<Refusal> for AgentResponse {
    fn from(refusal: Refusal) -> Self {
        let Refusal { status, code, title, detail } = &refusal;
        let instance = Uuid::now_v7().to_string();
        let problem = ProblemFields {
            r#type: format!("/problems/{code}"),
            title,
            status: status.as_u16(),
            detail,
            instance,
            code,
        };
        let text = serde_json::to_vec(&problem).unwrap_or_default();
        Self::new(*status, "application/problem+json", text)
    }
}
