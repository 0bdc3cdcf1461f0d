//! The offboarding of a user.

use crate::convert::offboarding::{offboard_request, offboarding_body};
use crate::extract::{Caller, JsonBody, UserPath};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![preview_offboarding, offboard_user]
}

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
