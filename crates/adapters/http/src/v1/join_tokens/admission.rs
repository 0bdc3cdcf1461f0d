//! The operations with which hosts and jobs get credentials. They carry their proof in the body.

use crate::convert::enrolment::{enrolled_instance_body, rule_name, short_lived_token_body};
use crate::extract::{Anonymous, BoundedBody, enrolments};
use crate::openapi::{BODY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::request_info::RequestInfo;
use crate::state::Api;
use crate::times::rfc3339;
use application::Error;
use axum::Extension;
use axum::extract::State;
use axum::response::Response;
use domain::{InstanceName, ProjectName};
use guardian_api::{
    EnrolBody, EnrolledInstanceBody, InstanceAssertionBody, InstanceCertificateBody, ShortLivedTokenBody,
    TokenExchangeBody,
};
use http::StatusCode;
use std::sync::Arc;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(enrol_instance))
        .routes(routes!(create_instance_token))
        .routes(routes!(create_instance_certificate))
        .routes(routes!(exchange_token))
}

/// A body of a caller that is not authenticated yet.
type ProofBytes = BoundedBody<{ 32 * 1024 }, 1>;

const PROOF: &[Code] =
    &[Code::Unauthenticated, Code::NetworkNotAllowed, Code::EnrolmentUnavailable, Code::Unavailable];

refusals! {
    EnrolRefusals: crate::openapi::ANONYMOUS, BODY, PROOF, &[Code::InvalidName, Code::JoinTokenSpent,
        Code::InstanceEnrolled, Code::QuotaExceeded, Code::DiskFull, Code::ReadOnly, Code::ProjectSuspended];
    AssertionRefusals: crate::openapi::ANONYMOUS, BODY, PROOF;
    ExchangeRefusals: crate::openapi::ANONYMOUS, BODY, PROOF, &[Code::InvalidName, Code::ProviderUnavailable];
}

/// Enrol an instance
///
/// Spends a use of a join token on a public key. A retry with the same id and key gets the same response. Another key
/// raises an alert if the token is spent, or if the token has enrolled this id.
#[utoipa::path(post, path = "/api/v1/auth/enrol", tag = "auth", security(()),
    extensions(("x-handling" = json!("token"))), request_body = EnrolBody,
    responses((status = 200, description = "The enrolment", body = EnrolledInstanceBody), EnrolRefusals))]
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

/// Get a token for an enrolled instance
///
/// The token lasts 15 minutes, on every node. Needs neither a leader nor the identity database.
#[utoipa::path(post, path = "/api/v1/auth/instance-token", tag = "auth", security(()),
    extensions(("x-handling" = json!("token"))), request_body = InstanceAssertionBody,
    responses((status = 200, description = "The token", body = ShortLivedTokenBody), AssertionRefusals))]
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

/// Get a client certificate for an enrolled instance
///
/// The certificate is for the enrolled key and lasts 24 hours. Needs the setting `http.tls.instance_certificates`.
#[utoipa::path(post, path = "/api/v1/auth/instance-certificate", tag = "auth", security(()),
    extensions(("x-handling" = json!("token"))), request_body = InstanceAssertionBody,
    responses((status = 200, description = "The certificate", body = InstanceCertificateBody), AssertionRefusals))]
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

/// Exchange the token of a pod or a CI job
///
/// A JWT that satisfies the trust rule gets a token for 15 minutes, with the rule's permissions.
#[utoipa::path(post, path = "/api/v1/auth/exchange", tag = "auth", security(()),
    extensions(("x-handling" = json!("token"))), request_body = TokenExchangeBody,
    responses((status = 200, description = "The token", body = ShortLivedTokenBody), ExchangeRefusals))]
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
