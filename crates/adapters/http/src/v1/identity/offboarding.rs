//! The offboarding of a user.

use crate::convert::offboarding::{offboard_request, offboarding_body};
use crate::extract::{Caller, JsonBody, UserPath};
use crate::openapi::{BODY, COMMON, IDENTITY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{OffboardingBody, OffboardingRequestBody};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(preview_offboarding)).routes(routes!(offboard_user))
}

const PLANNED: &[Code] = &[Code::InvalidName, Code::UserNotFound, Code::BeyondOwnRights];

refusals! {
    PreviewRefusals: COMMON, IDENTITY, BODY, PLANNED;
    OffboardRefusals: COMMON, IDENTITY, BODY, PLANNED, &[Code::LastAdministrator];
}

/// Preview the offboarding of a user
///
/// Lists all that the user created, rotated or can still receive, and what would stop working. Changes nothing. The
/// caller needs every permission.
#[utoipa::path(post, path = "/api/v1/users/{user}/offboarding/preview", tag = "users", params(UserPath),
    request_body = OffboardingRequestBody,
    responses((status = 200, description = "The plan", body = OffboardingBody), PreviewRefusals))]
async fn preview_offboarding(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = offboard_request(path.user, bytes.parse().await?);
    let report = api.app.offboarding()?.preview(&ctx, request).await?;
    Ok(Reply::json(StatusCode::OK, &offboarding_body(report))?.done())
}

/// Offboard a user
///
/// Deactivates the user, and revokes every item that is not handed over to the caller. An API key or a webhook that is
/// handed over gets a new secret, which only this response contains. If `complete` is `false`, access remains: remove
/// the obstacles, and repeat the request. The caller needs every permission.
#[utoipa::path(post, path = "/api/v1/users/{user}/offboarding", tag = "users", params(UserPath),
    request_body = OffboardingRequestBody,
    responses((status = 200, description = "What was done, and what remains", body = OffboardingBody), OffboardRefusals))]
async fn offboard_user(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = offboard_request(path.user, bytes.parse().await?);
    let report = api.app.offboarding()?.run(&ctx, request).await?;
    Ok(Reply::json(StatusCode::OK, &offboarding_body(report))?.done())
}
