//! What people do to a rollout in progress. Its start and its progress are those of its change request.

use super::changes::{OF_CHANGE, reply};
use crate::extract::{ChangeContext, ChangePath};
use crate::openapi::{CHANGE, COMMON, refusals};
use crate::problem::{Code, Problem};
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use guardian_api::ChangeRequestBody;
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(pause_change))
        .routes(routes!(resume_change))
        .routes(routes!(advance_change))
        .routes(routes!(abort_change))
}

refusals! {
    StepRefusals: COMMON, CHANGE, OF_CHANGE, &[Code::ChangeClosed, Code::RolloutState];
}

/// Pause a rollout
///
/// It stays in its stage. A failure still aborts it.
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/pause", tag = "changes", params(ChangePath),
    responses((status = 200, description = "The request", body = ChangeRequestBody), StepRefusals))]
async fn pause_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.rollouts.pause(&ctx, &path.id()).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

/// Resume a rollout
///
/// A paused rollout goes on.
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/resume", tag = "changes", params(ChangePath),
    responses((status = 200, description = "The request", body = ChangeRequestBody), StepRefusals))]
async fn resume_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.rollouts.resume(&ctx, &path.id()).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

/// Release a manual stage
///
/// Only after its bake time. The stage then ends as soon as it is healthy.
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/advance", tag = "changes", params(ChangePath),
    responses((status = 200, description = "The request", body = ChangeRequestBody), StepRefusals))]
async fn advance_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.rollouts.advance(&ctx, &path.id()).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

/// Abort a rollout
///
/// Every instance gets the stable configs again. Works in a freeze and on a read-only cluster. `message` is the reason.
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/abort", tag = "changes", params(ChangePath),
    responses((status = 200, description = "The request", body = ChangeRequestBody), StepRefusals))]
async fn abort_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.rollouts.abort(&ctx, &path.id()).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}
