//! Sign-in codes: a second session for a user who has just signed in.

use super::sign_in::signed_with;
use crate::extract::{Anonymous, Caller, JsonBody, ModeQuery, Query, RequestHead};
use crate::openapi::{ANONYMOUS, BODY, COMMON, IDENTITY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::request_info::printable;
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{CodeLoginBody, SignInBody, SignInCodeBody};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(create_sign_in_code)).routes(routes!(login_with_code))
}

refusals! {
    CreateRefusals: COMMON, IDENTITY;
    LoginRefusals: ANONYMOUS, BODY, &[Code::SignInFailed, Code::UserLocked];
}

/// Create a sign-in code
///
/// For a program that cannot use a security key. The caller must have signed in within ten minutes, and not with a
/// code. The code works once, for ten minutes, while the caller's session is open. It replaces the user's previous code.
#[utoipa::path(post, path = "/api/v1/auth/codes", tag = "auth",
    responses((status = 201, description = "The code", body = SignInCodeBody), CreateRefusals))]
async fn create_sign_in_code(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let made = api.app.identity()?.sign_in.create_code(&ctx).await?;
    let body = SignInCodeBody { code: made.code.into(), expires_in: made.expires_in_s };
    Ok(Reply::json(StatusCode::CREATED, &body)?.done())
}

/// Sign in with a code
#[utoipa::path(post, path = "/api/v1/auth/codes/login", tag = "auth", security(()),
    extensions(("x-handling" = json!("token"))), params(ModeQuery), request_body = CodeLoginBody,
    responses((status = 200, description = "The session", body = SignInBody), LoginRefusals))]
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
