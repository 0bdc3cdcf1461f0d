//! OFREP 0.3.0, the protocol for the remote evaluation of flags: one flag, all flags, and a stream of change events.
//!
//! Providers read 404 as "this flag does not exist" and an empty list as "no flag exists", so no other failure looks
//! like either.

mod bulk;
mod cache;
mod evaluation;
mod events;
mod lists;
mod request;
mod work;

use crate::wire::{JSON, invalid, response};
use application::ports::Consistency;
use async_trait::async_trait;
use axum::response::Response;
use cache::FlagCache;
use domain::{ConfigKey, EnvironmentId, ProjectName};
use drop_in::{Code, DropInCall, DropInDialect, DropInError, DropInHead, DropInPlan, DropInRefusal};
use evaluation::FlagInput;
use events::SharedTags;
use http::header::{ALLOW, WWW_AUTHENTICATE};
use http::{HeaderValue, StatusCode};
use lists::FlagLists;
use request::{OfrepOperation, OfrepPath};
use serde_json::json;

/// The name of the dialect in the fleet.
const NAME: &str = "ofrep";

/// The dialect of the OFREP providers.
#[derive(Debug, Default)]
pub(crate) struct Ofrep {
    flags: FlagCache,
    lists: FlagLists,
    tags: SharedTags,
}

#[async_trait]
impl DropInDialect for Ofrep {
    fn routes(&self) -> &'static [&'static str] {
        // A wildcard, so that a mistyped base URL does not get the router's 404.
        // The provider for .NET drops the path of its base URL.
        &["/compat/ofrep/{*path}", "/ofrep/{*path}"]
    }

    fn plan(&self, head: DropInHead<'_>) -> DropInPlan {
        let Some(path) = OfrepPath::split(head.uri.path()) else { return DropInPlan::default() };
        let is_stream = path.operation == OfrepOperation::Events;
        DropInPlan {
            credential: is_stream.then(|| events::key_in_query(head.uri)).flatten(),
            project: path.project.and_then(|name| ProjectName::parse(name).ok()),
            consistency: request::consistency(head.uri).unwrap_or(Consistency::Stale),
            is_stream,
            ..DropInPlan::default()
        }
    }

    async fn respond(&self, call: DropInCall<'_>) -> Result<Response, DropInError> {
        let path = OfrepPath::split(call.head.uri.path()).ok_or_else(request::unknown_path)?;
        let method = path.operation.method();
        if call.head.method.as_str() != method {
            let detail = format!("this path accepts only {method}; change flags with the native API");
            return Err(DropInError::Refused(Code::MethodNotAllowed, detail));
        }
        let environment = path.environment(&call).await?;
        match path.operation {
            OfrepOperation::Single(key) => self.evaluate(&call, &environment, &request::key(key)?).await,
            OfrepOperation::Bulk => Box::pin(bulk::evaluate(&call, &environment, self)).await,
            OfrepOperation::Events => Box::pin(events::open(&call, environment, &self.tags)).await,
        }
    }

    fn refusal(&self, refusal: &DropInRefusal<'_>) -> Response {
        let (status, error_code) = match refusal.code {
            Code::ConfigNotFound => (StatusCode::NOT_FOUND, "FLAG_NOT_FOUND"),
            Code::InvalidJson | Code::InvalidBody | Code::BodyTooLarge => {
                (StatusCode::BAD_REQUEST, "INVALID_CONTEXT")
            }
            _ if matches!(refusal.status.as_u16(), 404 | 409..=422) => (StatusCode::BAD_REQUEST, "GENERAL"),
            _ => (refusal.status, "GENERAL"),
        };

        let operation = OfrepPath::split(refusal.path).map(|path| path.operation);
        let key = match operation {
            Some(OfrepOperation::Single(key)) => crate::wire::decoded(key).unwrap_or(key.into()),
            _ => "".into(),
        };
        // The provider for Node needs `key` in every response, and the one for Java needs `metadata`.
        let body = json!({
            "key": key,
            "errorCode": error_code,
            "errorDetails": refusal.detail,
            "code": refusal.code.as_str(),
            "metadata": {},
        });

        let mut response = response(status, JSON, body.to_string());
        if status == StatusCode::UNAUTHORIZED {
            response.headers_mut().insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if let (StatusCode::METHOD_NOT_ALLOWED, Some(operation)) = (status, operation) {
            response.headers_mut().insert(ALLOW, HeaderValue::from_static(operation.method()));
        }
        response
    }
}

impl Ofrep {
    async fn evaluate(
        &self,
        call: &DropInCall<'_>,
        environment: &EnvironmentId,
        key: &ConfigKey,
    ) -> Result<Response, DropInError> {
        let consistency = request::consistency(call.head.uri)?;
        let context = request::context(&call.body)?;

        let reading = call.reads.open(call.ctx, NAME, &environment.project, consistency).await?;
        let found = reading.flag(&environment.name, key).await?;
        let now = reading.now();
        drop(reading);
        let input = found.and_then(FlagInput::of).ok_or_else(|| {
            let detail = format!("environment {} has no flag {key}", environment.name);
            DropInError::Refused(Code::ConfigNotFound, detail)
        })?;

        let flag = if let Some(ready) = input.ready(&self.flags) {
            ready
        } else {
            let flags = self.flags.clone();
            Box::pin(call.measured_work(input.bytes(), move || input.prepare(&flags))).await?
        };

        let bytes = flag.result_bytes();
        let evaluate = move |limit| {
            let mut body = String::with_capacity(bytes);
            let written = flag.write_result(&mut body, &context, now, limit);
            let status = if written.choice.is_some() { StatusCode::OK } else { StatusCode::BAD_REQUEST };
            (response(status, JSON, body), written.work_bytes)
        };
        let response = work::within_limits(call, bytes, evaluate).await?;
        response.ok_or_else(|| invalid("the rule is too much work for a context of this size"))
    }
}
