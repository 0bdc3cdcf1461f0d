//! Sign-in, refresh and sign-out.

use crate::convert::auth::{
    answer_challenge_request, bootstrap_request, login_request, register_request, signed_body, signed_in_body,
};
use crate::convert::user::user_body;
use crate::cookie;
use crate::extract::{Anonymous, Caller, JsonBody, ModeQuery, Query, RequestHead, by_cookie};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::request_info::RequestInfo;
use crate::routes::routes;
use crate::state::Api;
use application::identity::{Refresh, SessionTokens, SignInResult};
use application::{AddressRefusal, Error};
use axum::Extension;
use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use guardian_api::RefreshBody;
use http::{HeaderValue, StatusCode};
use std::sync::Arc;

pub(super) fn routes() -> Router<Api> {
    routes![bootstrap, register, login, verify_second_factor, refresh, logout, jwks]
}

async fn bootstrap(
    State(api): State<Api>,
    Extension(info): Extension<Arc<RequestInfo>>,
    Anonymous(caller): Anonymous,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    if info.client.is_outside_admin_networks(&api.ports.edge) {
        return Err(Error::from(AddressRefusal::Platform(info.client.address)).into());
    }
    let request = bootstrap_request(bytes.parse().await?)?;
    let user = api.app.identity()?.sign_in.bootstrap(&caller, request).await?;
    Ok(Reply::json(StatusCode::CREATED, &user_body(&user))?.done())
}

async fn register(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = register_request(bytes.parse().await?)?;
    let user = api.app.identity()?.sign_in.register(&caller, request).await?;
    Ok(Reply::json(StatusCode::CREATED, &user_body(&user))?.done())
}

async fn login(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    Extension(info): Extension<Arc<RequestInfo>>,
    Query(mode): Query<ModeQuery>,
    head: RequestHead,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    if mode.browser() {
        head.check_origin(true)?;
    }
    let request = login_request(bytes.parse().await?)?;
    let sign_in = &api.app.identity()?.sign_in;
    let pending = sign_in.look_up(&caller, request).await?;
    if let Some(over_limit) = info.over_limit.get()
        && !pending.is_from_recent_network()
    {
        return Err(over_limit.clone());
    }
    let signed = sign_in.check_password(&caller, pending).await?;
    signed_in(&signed, mode.browser())
}

async fn verify_second_factor(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    Query(mode): Query<ModeQuery>,
    head: RequestHead,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    if mode.browser() {
        head.check_origin(true)?;
    }
    let request = answer_challenge_request(bytes.parse().await?)?;
    let signed = api.app.identity()?.sign_in.second_factor(&caller, request).await?;
    signed_with(&signed, mode.browser())
}

async fn refresh(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    head: RequestHead,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: RefreshBody = bytes.parse().await?;
    let (token, browser) = match (body.refresh_token, cookie::get(&head.headers, cookie::REFRESH)) {
        (Some(token), _) => (token.into(), false),
        (None, Some(token)) => {
            // Do not require the CSRF token: a reloaded page may have lost it. Check the origin that the browser
            // reports instead.
            head.check_origin(false)?;
            (token.to_owned().into(), true)
        }
        (None, None) => {
            return Err(Problem::new(Code::SessionOver, "there is no refresh token; sign in again"));
        }
    };
    let refreshed = api.app.identity()?.sign_in.refresh(&caller, Refresh { token }).await;
    match refreshed.map_err(Problem::from) {
        Ok(signed) => signed_with(&signed, browser),
        Err(problem) if browser && problem.code() == Code::SessionOver => {
            Ok(signed_out(problem.into_response()))
        }
        Err(problem) => Err(problem),
    }
}

async fn logout(
    State(api): State<Api>,
    caller: Result<Caller, Problem>,
    Anonymous(anonymous): Anonymous,
    head: RequestHead,
) -> Result<Response, Problem> {
    let out = match caller {
        Ok(Caller(ctx)) => api.app.identity()?.sign_in.logout(&ctx).await.map_err(Problem::from),
        Err(problem) => Err(problem),
    };
    let refresh = cookie::get(&head.headers, cookie::REFRESH).filter(|_| by_cookie(&head.headers));
    let out = match (out, refresh) {
        (Err(problem), Some(token)) if problem.code() == Code::Unauthenticated => {
            // As with a refresh, check the origin that the browser reports.
            head.check_origin(false)?;
            let token = token.to_owned().into();
            api.app.identity()?.sign_in.logout_by_refresh(&anonymous, &token).await.map_err(Problem::from)
        }
        (out, _) => out,
    };
    match out {
        Ok(()) => Ok(signed_out(Reply::empty(StatusCode::NO_CONTENT).done())),
        // Keep the cookies. After a CSRF failure, deleting them would let another site sign the user out. After a rate
        // limit, the session is still valid.
        Err(problem) if matches!(problem.code(), Code::CsrfFailed | Code::RateLimited) => Err(problem),
        Err(problem) if refresh.is_some() => Ok(signed_out(problem.into_response())),
        Err(problem) => Err(problem),
    }
}

async fn jwks(State(api): State<Api>) -> Result<Response, Problem> {
    let keys = api.app.identity()?.sign_in.jwks();
    let kind = HeaderValue::from_static("application/json");
    Ok(Reply::body(StatusCode::OK, kind, Body::from(keys)).revalidated().done())
}

/// The response to the first step of a sign-in.
pub(super) fn signed_in(signed: &SignInResult, browser: bool) -> Result<Response, Problem> {
    let response = Reply::json(StatusCode::OK, &signed_in_body(signed, browser))?.done();
    Ok(match signed {
        SignInResult::Session(signed) if browser => with_cookies(response, signed),
        _ => response,
    })
}

pub(super) fn signed_with(signed: &SessionTokens, browser: bool) -> Result<Response, Problem> {
    let response = Reply::json(StatusCode::OK, &signed_body(signed, browser))?.done();
    Ok(if browser { with_cookies(response, signed) } else { response })
}

/// Deletes the session cookies of a browser whose session ended.
pub(super) fn signed_out(mut response: Response) -> Response {
    cookie::take(response.headers_mut());
    response
}

fn with_cookies(mut response: Response, signed: &SessionTokens) -> Response {
    cookie::give(response.headers_mut(), signed);
    response
}
