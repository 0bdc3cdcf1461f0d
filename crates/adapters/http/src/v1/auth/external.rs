//! Sign-in through an identity provider.

use super::sign_in::signed_in;
use crate::extract::{Anonymous, CallbackQuery, ModeQuery, ProviderPath, Query, RedirectQuery};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::{console, cookie};
use application::identity::{FinishExternal, SignInResult};
use axum::Router;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use domain::Digest;
use guardian_api::{List, ProviderBody, ProviderRedirectBody};
use http::{HeaderMap, StatusCode};
use secrecy::ExposeSecret;

/// Prefixes of the state cookie's value: `BROWSER` if the session will use cookies, `CONSOLE` if the callback also
/// redirects to the console, otherwise `PLAIN`.
const CONSOLE: &str = "console.";
const BROWSER: &str = "cookie.";
const PLAIN: &str = "plain.";

pub(super) fn routes() -> Router<Api> {
    routes![list_providers, begin_provider_sign_in, finish_provider_sign_in]
}

async fn list_providers(State(api): State<Api>) -> Result<Response, Problem> {
    let names = api.app.identity()?.external.providers();
    let items = names.iter().map(|name| ProviderBody { name: name.to_string() }).collect();
    Ok(Reply::json(StatusCode::OK, &List::<ProviderBody>::whole(items))?.done())
}

async fn begin_provider_sign_in(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    path: ProviderPath,
    Query(mode): Query<ModeQuery>,
    Query(end): Query<RedirectQuery>,
) -> Result<Response, Problem> {
    let out = api.app.identity()?.external.begin(&caller, &path.provider).await?;
    let how = match (end.redirect, mode.browser()) {
        (true, _) => CONSOLE,
        (false, true) => BROWSER,
        (false, false) => PLAIN,
    };
    let mut response = Reply::json(StatusCode::OK, &ProviderRedirectBody { location: out.location })?.done();
    cookie::remember(response.headers_mut(), &format!("{how}{}", state_digest(out.state.expose_secret())));
    Ok(response)
}

async fn finish_provider_sign_in(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    path: ProviderPath,
    Query(query): Query<CallbackQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let external = &api.app.identity()?.external;
    let refused = async |why: &str| {
        external.audit_refused_return(&caller, Some(&path.provider), why).await;
        Problem::new(Code::ProviderRefused, why)
    };

    // The cookie ties the callback to the browser that began the sign-in. Otherwise a link could sign a user in to
    // somebody else's account.
    let state_cookie = cookie::get(&headers, cookie::STATE).unwrap_or_default();
    let Some(state) = query.state else { return Err(refused("the state parameter is missing").await) };
    let digest = state_digest(state.expose_secret());
    let Some(mode) =
        state_cookie.strip_suffix(&digest).filter(|mode| [CONSOLE, BROWSER, PLAIN].contains(mode))
    else {
        return Err(refused("the sign-in was started in another browser, or too long ago").await);
    };

    let finish = async || {
        let Some(code) = query.code else {
            return Err(refused("the identity provider returned no code").await);
        };
        let provider = path.provider.clone();
        let request = FinishExternal { provider, state, code, device: String::new() };
        Ok(external.finish(&caller, request).await?)
    };
    let result = finish().await;

    let mut response = if mode == CONSOLE {
        to_console(result)
    } else {
        result.and_then(|signed| signed_in(&signed, mode == BROWSER)).into_response()
    };
    // The state cookie is valid for one attempt.
    cookie::forget(response.headers_mut());
    Ok(response)
}

/// Redirects to the console. The fragment has the challenge or the refusal, so that no server logs it.
fn to_console(result: Result<SignInResult, Problem>) -> Response {
    match result {
        Ok(SignInResult::Session(signed)) => {
            let mut response = console::redirect("sign-in", &[("done", "")]);
            cookie::give(response.headers_mut(), &signed);
            response
        }
        Ok(SignInResult::Challenge(second)) => {
            console::redirect("sign-in", &[("challenge", second.challenge.expose_secret())])
        }
        Err(problem) => {
            let mut response = console::redirect("sign-in", &[("error", problem.detail())]);
            response.extensions_mut().insert(console::RedirectedRefusal(problem));
            response
        }
    }
}

/// The digest of `state`; the cookie stores it.
fn state_digest(state: &str) -> String {
    Digest::of(&[b"guardian sign-in\0", state.as_bytes()]).to_string()
}
