//! The webhook provider of the External Secrets Operator.
//!
//! The operator reads 404 as "deleted", and may then delete a Secret. So reads are linearizable, and only a config or a
//! property that does not exist gets 404. It reads 304 as "skip this value" without ever having sent a tag, so no
//! request is conditional.

mod body;
mod request;

use crate::wire::{JSON, response};
use application::ports::Consistency;
use async_trait::async_trait;
use axum::response::Response;
use drop_in::{Code, DropInCall, DropInDialect, DropInError, DropInHead, DropInPlan, DropInRefusal};
use http::header::{ALLOW, ETAG, WWW_AUTHENTICATE};
use http::{HeaderValue, Method, StatusCode};
use request::EsoRequest;
use serde_json::json;

/// The dialect of the External Secrets Operator.
#[derive(Debug)]
pub(crate) struct ExternalSecrets;

#[async_trait]
impl DropInDialect for ExternalSecrets {
    fn routes(&self) -> &'static [&'static str] {
        // Every path, so that a mistyped one does not get the router's 404.
        &["/compat/eso", "/compat/eso/", "/compat/eso/{*path}"]
    }

    fn plan(&self, head: DropInHead<'_>) -> DropInPlan {
        let project = request::project(head.uri.path());
        DropInPlan { project, consistency: Consistency::Linearizable, ..DropInPlan::default() }
    }

    async fn respond(&self, call: DropInCall<'_>) -> Result<Response, DropInError> {
        if ![Method::GET, Method::HEAD].contains(call.head.method) {
            let detail = "this endpoint only reads; change configs with the native API";
            return Err(DropInError::Refused(Code::MethodNotAllowed, detail.to_owned()));
        }
        let request = EsoRequest::parse(call.head.uri)?;
        let id = &request.config;
        let reading = call.reads.open(call.ctx, "eso", &id.project, Consistency::Linearizable).await?;
        let found = reading.config(&id.environment, &id.key, request.revision).await?;
        drop(reading);
        let found = found.and_then(|found| Some((found.config.content?, found.config.revision)));
        let (document, revision) = found.ok_or_else(|| request.missing("config"))?;
        let bytes = body::bytes_at_most(&request, document.as_str());
        call.host.reserve(bytes).await?;
        let body = call.work(bytes, move || body::write(&request, document.as_str(), revision)).await??;
        let mut response = response(StatusCode::OK, JSON, body);
        let etag = HeaderValue::try_from(format!("\"{revision}\"")).ok();
        response.headers_mut().extend(etag.map(|etag| (ETAG, etag)));
        Ok(response)
    }

    fn refusal(&self, refusal: &DropInRefusal<'_>) -> Response {
        let is_other_absence =
            refusal.status == StatusCode::NOT_FOUND && refusal.code != Code::ConfigNotFound;
        let status = if is_other_absence { StatusCode::CONFLICT } else { refusal.status };
        let body =
            json!({"code": refusal.code.as_str(), "detail": refusal.detail, "instance": refusal.request_id});
        let mut response = response(status, JSON, body.to_string());
        if status == StatusCode::UNAUTHORIZED {
            response.headers_mut().insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if status == StatusCode::METHOD_NOT_ALLOWED {
            response.headers_mut().insert(ALLOW, HeaderValue::from_static("GET, HEAD"));
        }
        response
    }
}
