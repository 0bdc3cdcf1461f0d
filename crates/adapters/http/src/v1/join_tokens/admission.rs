//! The operations with which hosts and jobs get credentials. They carry their proof in the body.

use crate::convert::enrolment::{enrolled_instance_body, rule_name, short_lived_token_body};
use crate::extract::{Anonymous, BoundedBody, enrolments};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::request_info::RequestInfo;
use crate::routes::routes;
use crate::state::Api;
use crate::times::rfc3339;
use application::Error;
use axum::Extension;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::{InstanceName, ProjectName};
use guardian_api::{EnrolBody, InstanceAssertionBody, InstanceCertificateBody, TokenExchangeBody};
use http::StatusCode;
use std::sync::Arc;

pub(super) fn routes() -> Router<Api> {
    routes![enrol_instance, create_instance_token, create_instance_certificate, exchange_token]
}

/// A body of a caller that is not authenticated yet.
type ProofBytes = BoundedBody<{ 32 * 1024 }, 1>;

async fn enrol_instance(
    State(api): State<Api>,
    Extension(info): Extension<Arc<RequestInfo>>,
    Anonymous(caller): Anonymous,
    bytes: ProofBytes,
) -> Result<Response, Problem> {
    let body: EnrolBody = bytes.parse().await?;
    let name = InstanceName::parse(&body.instance)?;
    let enrolled = enrolments(&api)?.enrol(&caller, body.token.expose(), name, &body.public_key).await;
    let enrolled = enrolled.map_err(|error| info.credential_refused(error))?;
    Ok(Reply::json(StatusCode::OK, &enrolled_instance_body(&enrolled))?.done())
}

async fn create_instance_token(
    State(api): State<Api>,
    Extension(info): Extension<Arc<RequestInfo>>,
    bytes: ProofBytes,
) -> Result<Response, Problem> {
    let body: InstanceAssertionBody = bytes.parse().await?;
    let issued = enrolments(&api)?.token(body.assertion.expose(), info.client.address).await;
    let issued = issued.map_err(|error| info.credential_refused(error))?;
    Ok(Reply::json(StatusCode::OK, &short_lived_token_body(issued))?.done())
}

async fn create_instance_certificate(
    State(api): State<Api>,
    Extension(info): Extension<Arc<RequestInfo>>,
    bytes: ProofBytes,
) -> Result<Response, Problem> {
    let body: InstanceAssertionBody = bytes.parse().await?;
    let issued = enrolments(&api)?.certificate(body.assertion.expose(), info.client.address).await;
    let issued = issued.map_err(|error| info.credential_refused(error))?.ok_or_else(|| {
        let detail =
            "this node issues no client certificates: set http.tls.instance_certificates on every node";
        Problem::new(Code::EnrolmentUnavailable, detail)
    })?;
    let body =
        InstanceCertificateBody { certificate: issued.certificate, expires_at: rfc3339(issued.expires_at) };
    Ok(Reply::json(StatusCode::OK, &body)?.done())
}

async fn exchange_token(
    State(api): State<Api>,
    Extension(info): Extension<Arc<RequestInfo>>,
    bytes: ProofBytes,
) -> Result<Response, Problem> {
    let body: TokenExchangeBody = bytes.parse().await?;
    let project = ProjectName::parse(&body.project)?;
    let rule = rule_name("rule", &body.rule)?;
    let issued =
        enrolments(&api)?.exchange(&project, &rule, body.token.expose().trim(), info.client.address).await;
    let issued = issued.map_err(|error| match error {
        Error::ProviderUnavailable(cause) => Problem::new(Code::ProviderUnavailable, cause.to_string()),
        other => info.credential_refused(other),
    })?;
    Ok(Reply::json(StatusCode::OK, &short_lived_token_body(issued))?.done())
}
