//! Second factors: enrolment and removal.

use crate::convert::auth::{enrolment_body, recovery_body};
use crate::extract::{Caller, JsonBody};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{EnrolmentRequestBody, PasswordProofBody, SecondFactorCodeBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![enrol_second_factor, confirm_second_factor, remove_second_factor, replace_recovery_codes]
}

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

async fn confirm_second_factor(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: SecondFactorCodeBody = bytes.parse().await?;
    let confirmed = api.app.identity()?.factors.confirm(&ctx, body.code.as_ref()).await?;
    Ok(Reply::json(StatusCode::OK, &recovery_body(&confirmed))?.done())
}

async fn remove_second_factor(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: PasswordProofBody = bytes.parse().await?;
    api.app.identity()?.factors.remove(&ctx, body.password.as_ref()).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

async fn replace_recovery_codes(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: PasswordProofBody = bytes.parse().await?;
    let confirmed = api.app.identity()?.factors.regenerate(&ctx, body.password.as_ref()).await?;
    Ok(Reply::json(StatusCode::OK, &recovery_body(&confirmed))?.done())
}
