//! Principals at a limit: refused requests, and the delay after failed sign-ins.

use crate::extract::{Caller, UserPath};
use crate::openapi::{COMMON, IDENTITY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use crate::times::rfc3339;
use application::ports::Freshness;
use axum::extract::State;
use axum::response::Response;
use domain::Actor;
use guardian_api::{LimitedListBody, LimitedPrincipalBody, SignInDelayBody};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_limited_principals))
        .routes(routes!(get_sign_in_delay, lift_sign_in_delay))
}

refusals! {
    LimitedRefusals: COMMON, &[Code::Unavailable];
    DelayRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::UserNotFound];
    LiftRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::UserNotFound, Code::BeyondOwnRights, Code::InvalidBody];
}

/// List the principals that are limited most
///
/// Counts the requests that all members have refused at a rate limit, or at a limit of the node. Works without a leader.
#[utoipa::path(get, path = "/api/v1/cluster/limited-principals", tag = "cluster",
    responses((status = 200, description = "The principals", body = LimitedListBody), LimitedRefusals))]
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

/// Read the sign-in delay of a user
///
/// Covers wrong passwords and second factors from all networks, but not the counter that a network has for all accounts.
#[utoipa::path(get, path = "/api/v1/users/{user}/sign-in-delay", tag = "users", params(UserPath),
    responses((status = 200, description = "The delay", body = SignInDelayBody), DelayRefusals))]
async fn get_sign_in_delay(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let status = api.app.identity()?.delays.get(&ctx, &path.user).await?;
    let delay_seconds = status.delay_ms.unsigned_abs().div_ceil(1000);
    Ok(Reply::json(StatusCode::OK, &SignInDelayBody { failures: status.failures, delay_seconds })?.done())
}

/// Lift the sign-in delay of a user
///
/// Resets the account's counters of failures. The caller must have all rights of the user, and must not be that user.
#[utoipa::path(delete, path = "/api/v1/users/{user}/sign-in-delay", tag = "users", params(UserPath),
    responses((status = 204, description = "The delay is lifted"), LiftRefusals))]
async fn lift_sign_in_delay(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.delays.lift(&ctx, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
