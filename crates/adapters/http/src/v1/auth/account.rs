//! Operations of users on their own accounts.

use super::sign_in::signed_out;
use crate::convert::account::{
    change_password_request, key_me_body, me_body, reset_password_request, session_body,
};
use crate::cookie;
use crate::extract::{Anonymous, Caller, ExceptCurrentQuery, JsonBody, Query, SessionPath, by_cookie};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::Actor;
use guardian_api::{CallerBody, List, RevokedSessionsBody, SessionBody};
use http::{HeaderMap, StatusCode};

pub(super) fn routes() -> Router<Api> {
    routes![me, list_own_sessions, revoke_own_sessions, revoke_own_session, change_password, reset_password]
}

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

async fn list_own_sessions(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let sessions = api.app.identity()?.account.sessions(&ctx).await?;
    let items = sessions.iter().map(|session| session_body(session, ctx.session.as_ref())).collect();
    Ok(Reply::json(StatusCode::OK, &List::<SessionBody>::whole(items))?.done())
}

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

async fn change_password(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = change_password_request(bytes.parse().await?);
    api.app.identity()?.account.change_password(&ctx, request).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

async fn reset_password(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = reset_password_request(bytes.parse().await?);
    api.app.identity()?.account.reset_password(&caller, request).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
