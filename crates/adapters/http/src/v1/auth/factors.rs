//! Second factors: enrolment and removal.

use crate::convert::auth::{enrolment_body, recovery_body};
use crate::extract::{Caller, JsonBody};
use crate::openapi::{BODY, COMMON, IDENTITY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{
    EnrolmentBody, EnrolmentRequestBody, PasswordProofBody, RecoveryCodesBody, SecondFactorCodeBody,
};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(enrol_second_factor))
        .routes(routes!(confirm_second_factor))
        .routes(routes!(remove_second_factor))
        .routes(routes!(replace_recovery_codes))
}

refusals! {
    BeginRefusals: COMMON, IDENTITY, BODY, &[Code::TooManyAttempts, Code::Taken];
    ChangeRefusals: COMMON, IDENTITY, BODY,
        &[Code::SecondFactorFailed, Code::SecondFactorNotFound, Code::SignInFailed, Code::TooManyAttempts, Code::Taken];
}

/// Start the enrolment of a second factor
///
/// Only this response contains the secret.
#[utoipa::path(post, path = "/api/v1/auth/second-factor/enrolment", tag = "auth", request_body = EnrolmentRequestBody,
    responses((status = 201, description = "The secret for the device", body = EnrolmentBody), BeginRefusals))]
async fn enrol_second_factor(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: EnrolmentRequestBody = bytes.parse().await?;
    let enrolment =
        api.app.identity()?.factors.begin(&ctx, body.password.as_ref().map(AsRef::as_ref)).await?;
    Ok(Reply::json(StatusCode::CREATED, &enrolment_body(&enrolment))?.done())
}

/// Confirm a second factor
///
/// Proves that the device has the secret. From then on, sign-ins need the second factor. Revokes all other
/// sessions of the user.
#[utoipa::path(post, path = "/api/v1/auth/second-factor/confirmation", tag = "auth", request_body = SecondFactorCodeBody,
    responses((status = 200, description = "The recovery codes", body = RecoveryCodesBody), ChangeRefusals))]
async fn confirm_second_factor(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: SecondFactorCodeBody = bytes.parse().await?;
    let confirmed = api.app.identity()?.factors.confirm(&ctx, body.code.as_ref()).await?;
    Ok(Reply::json(StatusCode::OK, &recovery_body(&confirmed))?.done())
}

/// Remove the caller's second factor
#[utoipa::path(post, path = "/api/v1/auth/second-factor/removal", tag = "auth", request_body = PasswordProofBody,
    responses((status = 204, description = "Deleted"), ChangeRefusals))]
async fn remove_second_factor(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: PasswordProofBody = bytes.parse().await?;
    api.app.identity()?.factors.remove(&ctx, body.password.as_ref()).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// Replace the recovery codes
///
/// The previous codes become invalid.
#[utoipa::path(post, path = "/api/v1/auth/second-factor/recovery-codes", tag = "auth",
    request_body = PasswordProofBody,
    responses((status = 200, description = "The recovery codes", body = RecoveryCodesBody), ChangeRefusals))]
async fn replace_recovery_codes(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: PasswordProofBody = bytes.parse().await?;
    let confirmed = api.app.identity()?.factors.regenerate(&ctx, body.password.as_ref()).await?;
    Ok(Reply::json(StatusCode::OK, &recovery_body(&confirmed))?.done())
}
