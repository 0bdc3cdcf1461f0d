//! The protocol of Spring Cloud Config's server. An application is a config, a profile is an environment, and each
//! layer is a property source. `docs/drop-in.md#spring-cloud-config` has the rules for users.

mod budget;
mod entries;
mod forms;
mod layers;
mod names;
mod placeholders;
mod profiles;
mod request;
mod sources;

use crate::wire::{JSON, TEXT, invalid, response};
use application::Error;
use application::ports::Consistency;
use async_trait::async_trait;
use axum::response::Response;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use budget::{RenderFault, WORK_BYTES_MAX, WorkBudget};
use drop_in::{
    Code, DropInCall, DropInDialect, DropInError, DropInHead, DropInPlan, DropInRefusal, LIGHT_BYTES_PER_BYTE,
};
use http::header::{ALLOW, AUTHORIZATION, WWW_AUTHENTICATE};
use http::{HeaderMap, HeaderValue, StatusCode};
use layers::SpringLayers;
use request::{SpringForm, SpringRequest};
use std::sync::Arc;

/// Applications must be able to start while the cluster has no leader.
const CONSISTENCY: Consistency = Consistency::LinearizableOrStale;
/// The header of `spring.cloud.config.token`.
const TOKEN: &str = "x-config-token";

/// The endpoints below `/compat/spring` and `/compat/steeltoe`.
#[derive(Debug)]
pub(crate) struct SpringDialect;

#[async_trait]
impl DropInDialect for SpringDialect {
    fn routes(&self) -> &'static [&'static str] {
        &[
            "/compat/spring/{project}",
            "/compat/spring/{project}/",
            "/compat/spring/{project}/{*path}",
            "/compat/steeltoe/{project}/{*path}",
        ]
    }

    fn plan(&self, head: DropInHead<'_>) -> DropInPlan {
        let credential = credential(head.headers);
        let project = request::project(head.uri).ok();
        DropInPlan { credential, project, consistency: CONSISTENCY, ..DropInPlan::default() }
    }

    async fn respond(&self, call: DropInCall<'_>) -> Result<Response, DropInError> {
        let request = SpringRequest::parse(call.head)?;
        let layers = {
            let reading = call.reads.open(call.ctx, "spring", &request.project, CONSISTENCY).await?;
            SpringLayers::read(&reading, &request).await.map_err(as_label)?
        };
        let media_type = match request.form {
            SpringForm::Environment | SpringForm::Json => JSON,
            SpringForm::Yaml | SpringForm::Properties => TEXT,
        };
        Ok(response(StatusCode::OK, media_type, render(&call, request, layers).await?))
    }

    fn refusal(&self, refusal: &DropInRefusal<'_>) -> Response {
        let advice = if refusal.code == Code::Unauthenticated {
            "; Spring sends the API key as its password"
        } else {
            ""
        };
        let body = serde_json::json!({
            "status": refusal.status.as_u16(),
            "error": refusal.status.canonical_reason(),
            "message": format!("{}{advice}", refusal.detail),
            "code": refusal.code.as_str(),
            "requestId": refusal.request_id,
        });
        let mut response = response(refusal.status, JSON, body.to_string());
        let (name, value) = match refusal.status {
            StatusCode::UNAUTHORIZED => (WWW_AUTHENTICATE, "Basic realm=\"guardian\""),
            StatusCode::METHOD_NOT_ALLOWED => (ALLOW, "GET, HEAD"),
            _ => return response,
        };
        response.headers_mut().insert(name, HeaderValue::from_static(value));
        response
    }
}

/// The password of Basic credentials, or else the token. Some clients send empty Basic credentials if they have none.
fn credential(headers: &HeaderMap) -> Option<String> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    let token = text(TOKEN).map(str::to_owned);
    let Some(authorization) = text(AUTHORIZATION.as_str()) else { return token };
    let (_, encoded) =
        authorization.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("basic"))?;
    let pair = STANDARD.decode(encoded.trim()).ok().and_then(|bytes| String::from_utf8(bytes).ok());
    let password = pair.as_deref().and_then(|pair| pair.split_once(':')).map(|(_, password)| password);
    Some(password.filter(|password| !password.is_empty()).map(str::to_owned).or(token).unwrap_or_default())
}

/// A revision in the future is an unknown label, after which a client tries its next one.
fn as_label(error: DropInError) -> DropInError {
    if let DropInError::UseCase(cause) = &error
        && let Error::FutureRevision { wanted, newest } = **cause
    {
        let detail = format!("no such label: the revision {wanted} is after the newest, {newest}");
        return DropInError::Refused(Code::VersionNotFound, detail);
    }
    error
}

/// Builds the body. Its size is not known before: names repeat their parents, and placeholders repeat values. So the
/// first attempt has a budget that suits usual documents, and only the second waits for a turn as large work. Each costs
/// the documents that it parses and the texts that it writes.
async fn render(
    call: &DropInCall<'_>,
    request: SpringRequest,
    layers: SpringLayers,
) -> Result<String, DropInError> {
    let usual = (layers.bytes, budget::usual(layers.bytes));
    let input = Arc::new((request, layers));
    for (work, room) in [usual, (WORK_BYTES_MAX, WORK_BYTES_MAX)] {
        call.host.reserve(room).await?;
        let input = input.clone();
        let attempt = move || {
            let (request, layers) = &*input;
            let mut budget = WorkBudget::new(room);
            let body = forms::body(request, layers, &mut budget);
            let written = if body.is_ok() { room - budget.left() } else { room };
            (body, layers.bytes.max(written / LIGHT_BYTES_PER_BYTE))
        };
        match call.measured_work(work, attempt).await? {
            Ok(body) => return Ok(body),
            Err(RenderFault::Invalid(detail)) => return Err(invalid(detail)),
            Err(RenderFault::TooLarge) if room < WORK_BYTES_MAX => {}
            Err(RenderFault::TooLarge) => break,
        }
    }
    Err(budget::too_large(
        "the properties, with their whole names and resolved placeholders,",
        WORK_BYTES_MAX,
    ))
}
