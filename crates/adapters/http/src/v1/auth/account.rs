//! Operations of users on their own accounts.

use super::sign_in::signed_out;
use crate::convert::account::{
    change_password_request, key_me_body, me_body, reset_password_request, session_body,
};
use crate::cookie;
use crate::extract::{Anonymous, Caller, ExceptCurrentQuery, JsonBody, Query, SessionPath, by_cookie};
use crate::openapi::{ANONYMOUS, BODY, COMMON, IDENTITY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use domain::Actor;
use guardian_api::{CallerBody, List, PasswordBody, PasswordResetBody, RevokedSessionsBody, SessionBody};
use http::{HeaderMap, StatusCode};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(me))
        .routes(routes!(list_own_sessions, revoke_own_sessions))
        .routes(routes!(revoke_own_session))
        .routes(routes!(change_password))
        .routes(routes!(reset_password))
}

refusals! {
    ReadRefusals: COMMON, IDENTITY, &[Code::UserNotFound];
    RevokeRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::SessionNotFound];
    ChangeRefusals: COMMON, IDENTITY, BODY, &[Code::SignInFailed, Code::TooManyAttempts];
    ResetRefusals: ANONYMOUS, BODY, &[Code::SignInFailed, Code::SessionOver, Code::Unauthenticated];
}

/// Read the caller
///
/// The user with their grants, or the API key with its permissions, scope and expiry.
#[utoipa::path(get, path = "/api/v1/auth/me", tag = "auth",
    responses((status = 200, description = "The user or the API key", body = CallerBody), ReadRefusals))]
async fn me(State(api): State<Api>, Caller(ctx): Caller, headers: HeaderMap) -> Result<Response, Problem> {
    if let Actor::ApiKey(_) = &ctx.actor {
        let own = api.app.access.own(&ctx).await?;
        return Ok(
            Reply::json(StatusCode::OK, &CallerBody::Key(Box::new(key_me_body(&own.item, &ctx))))?.done()
        );
    }
    let me = api.app.identity()?.account.me(&ctx).await?;
    let refresh = cookie::get(&headers, cookie::REFRESH).filter(|_| by_cookie(&headers));
    let body = CallerBody::User(Box::new(me_body(&me, refresh.map(cookie::csrf_token))));
    Ok(Reply::json(StatusCode::OK, &body)?.done())
}

/// List the caller's sessions
///
/// Newest first.
#[utoipa::path(get, path = "/api/v1/auth/sessions", tag = "auth",
    responses((status = 200, description = "The sessions", body = List<SessionBody>), ReadRefusals))]
async fn list_own_sessions(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let sessions = api.app.identity()?.account.sessions(&ctx).await?;
    let items = sessions.iter().map(|session| session_body(session, ctx.session.as_ref())).collect();
    Ok(Reply::json(StatusCode::OK, &List::<SessionBody>::whole(items))?.done())
}

/// Revoke all sessions of the caller
///
/// Every node refuses previously issued access tokens.
#[utoipa::path(delete, path = "/api/v1/auth/sessions", tag = "auth", params(ExceptCurrentQuery),
    responses((status = 200, description = "The number of revoked sessions", body = RevokedSessionsBody),
        RevokeRefusals))]
async fn revoke_own_sessions(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(query): Query<ExceptCurrentQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let revoked = api.app.identity()?.account.end_all(&ctx, query.except_current).await?;
    let response = Reply::json(StatusCode::OK, &RevokedSessionsBody { revoked })?.done();
    let own = !query.except_current && by_cookie(&headers);
    Ok(if own { signed_out(response) } else { response })
}

/// Revoke one session of the caller
#[utoipa::path(delete, path = "/api/v1/auth/sessions/{session}", tag = "auth", params(SessionPath),
    responses((status = 204, description = "The session is revoked"), RevokeRefusals))]
async fn revoke_own_session(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: SessionPath,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    api.app.identity()?.account.revoke_session(&ctx, &path.session).await?;
    let response = Reply::empty(StatusCode::NO_CONTENT).done();
    let own = ctx.session.as_ref() == Some(&path.session) && by_cookie(&headers);
    Ok(if own { signed_out(response) } else { response })
}

/// Change the caller's password
///
/// Revokes all other sessions of the user. The current session must be refreshed.
#[utoipa::path(post, path = "/api/v1/auth/password", tag = "auth", request_body = PasswordBody,
    responses((status = 204, description = "The password is changed"), ChangeRefusals))]
async fn change_password(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = change_password_request(bytes.parse().await?);
    api.app.identity()?.account.change_password(&ctx, request).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// Set a password with a reset token
///
/// An administrator issues the token; it works once. Revokes all sessions of the user.
#[utoipa::path(post, path = "/api/v1/auth/password/reset", tag = "auth", security(()),
    extensions(("x-handling" = json!("token"))), request_body = PasswordResetBody,
    responses((status = 204, description = "The password is set"), ResetRefusals))]
async fn reset_password(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = reset_password_request(bytes.parse().await?);
    api.app.identity()?.account.reset_password(&caller, request).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
