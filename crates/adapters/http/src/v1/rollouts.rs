//! What users do to a rollout, during and after it. Its start and its progress are those of its change request.

use super::changes::reply;
use super::outcome::{make, proposed};
use crate::convert::change_request::change_location;
use crate::extract::{AbortQuery, ChangeContext, ChangePath, Query, RetryQuery};
use crate::problem::Problem;
use crate::routes::routes;
use crate::state::Api;
use application::WriteOutcome;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        pause_change,
        resume_change,
        advance_change,
        abort_change,
        undo_change,
        retry_change,
        confirm_change
    ]
}

async fn pause_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.rollouts.pause(&ctx, &path.id()).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

async fn resume_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.rollouts.resume(&ctx, &path.id()).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

async fn advance_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.rollouts.advance(&ctx, &path.id()).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

async fn abort_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
    Query(pace): Query<AbortQuery>,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = if pace.now {
        api.app.rollouts.abort_at_once(&ctx, &path.id()).await?
    } else {
        api.app.rollouts.abort(&ctx, &path.id()).await?
    };
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

async fn undo_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let id = path.id();
    let request =
        api.app.changes.get(&ctx, &id, application::ports::Freshness::LINEARIZABLE).await?.item.request;
    if request.is_rolling() && request.ends().is_none() {
        return Ok(reply(&api, &ctx, StatusCode::OK, api.app.rollouts.abort(&ctx, &id).await?).await?.done());
    }
    match make!(api, id.project, ctx.clone(), |ctx| api.app.changes.undo(&ctx, &id)) {
        WriteOutcome::Changed(changed) => Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done()),
        WriteOutcome::Proposed(request) => proposed(&request),
    }
}

async fn retry_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
    Query(query): Query<RetryQuery>,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.changes.retry(&ctx, &path.id(), query.intended()).await?;
    let location = change_location(&changed.item);
    Ok(reply(&api, &ctx, StatusCode::CREATED, changed).await?.location(location).done())
}

async fn confirm_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.changes.confirm(&ctx, &path.id()).await?;
    let location = change_location(&changed.item);
    Ok(reply(&api, &ctx, StatusCode::CREATED, changed).await?.location(location).done())
}
