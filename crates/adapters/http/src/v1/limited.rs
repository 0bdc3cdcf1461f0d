//! Principals at a limit: refused requests, and the delay after failed sign-ins.

use crate::extract::{Caller, UserPath};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::times::rfc3339;
use application::ports::Freshness;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::Actor;
use guardian_api::{LimitedListBody, LimitedPrincipalBody, SignInDelayBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_limited_principals, get_sign_in_delay, lift_sign_in_delay]
}

async fn list_limited_principals(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let (report, view) = api.app.cluster.limited(&ctx).await?;
    let items = report.principals.into_iter().map(|limited| LimitedPrincipalBody {
        principal: limited.actor.to_string(),
        project: match &limited.actor {
            Actor::ApiKey(key) => key.project.as_ref().map(ToString::to_string),
            Actor::System | Actor::User(_) => None,
        },
        limit: limited.limit,
        refused: limited.refused,
        last_refused_at: rfc3339(limited.last_refused_at),
    });
    let body =
        LimitedListBody { items: items.collect(), unreported_members: report.unreported_members as u64 };
    let reply = Reply::json(StatusCode::OK, &body)?;
    Ok(reply.seen(view.state.revision(), Freshness::STALE, view.stale_for_ms).done())
}

async fn get_sign_in_delay(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let status = api.app.identity()?.delays.get(&ctx, &path.user).await?;
    let delay_seconds = status.delay_ms.unsigned_abs().div_ceil(1000);
    Ok(Reply::json(StatusCode::OK, &SignInDelayBody { failures: status.failures, delay_seconds })?.done())
}

async fn lift_sign_in_delay(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.delays.lift(&ctx, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
