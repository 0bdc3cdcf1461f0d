//! Sign-in codes: a second session for a user who has just signed in.

use super::sign_in::signed_with;
use crate::extract::{Anonymous, Caller, JsonBody, ModeQuery, Query, RequestHead};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::request_info::printable;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{CodeLoginBody, SignInCodeBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![create_sign_in_code, login_with_code]
}

async fn create_sign_in_code(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let made = api.app.identity()?.sign_in.create_code(&ctx).await?;
    let body = SignInCodeBody { code: made.code.into(), expires_in: made.expires_in_s };
    Ok(Reply::json(StatusCode::CREATED, &body)?.done())
}

async fn login_with_code(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    Query(mode): Query<ModeQuery>,
    head: RequestHead,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    if mode.browser() {
        head.check_origin(true)?;
    }
    let body: CodeLoginBody = bytes.parse().await?;
    let sign_in = &api.app.identity()?.sign_in;
    let device = printable(&body.device);
    signed_with(&sign_in.redeem_code(&caller, body.code.as_ref(), &device).await?, mode.browser())
}
