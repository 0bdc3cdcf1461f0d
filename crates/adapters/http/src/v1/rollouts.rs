//! What users do to a rollout, during and after it. Its start and its progress are those of its change request.

use super::changes::{OF_CHANGE, reply};
use super::outcome::{make, proposed};
use crate::convert::change_request::change_location;
use crate::extract::{AbortQuery, ChangeContext, ChangePath, Query, RetryQuery};
use crate::openapi::{CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, refusals};
use crate::problem::{Code, Problem};
use crate::state::Api;
use application::WriteOutcome;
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
        .routes(routes!(undo_change))
        .routes(routes!(retry_change))
        .routes(routes!(confirm_change))
}

/// Refusals of operations that write the configs of an ended request again.
const OF_REWRITE: &[Code] = &[
    Code::RolloutState,
    Code::ChangeStale,
    Code::ConfigNotFound,
    Code::VersionConflict,
    Code::QuotaExceeded,
    Code::UnknownSchema,
];

/// Refusals of operations that submit the command of another request.
const OF_RESUBMISSION: &[Code] = &[
    Code::PlanTooLoose,
    Code::InvalidBody,
    Code::InvalidSchema,
    Code::SchemaBreaksDocuments,
    Code::SchemaInUse,
    Code::EnvironmentNotEmpty,
    Code::EnvironmentIsBase,
    Code::ProjectNotEmpty,
    Code::UnknownBase,
    Code::ChangeClosed,
];

refusals! {
    StepRefusals: COMMON, CHANGE, OF_CHANGE, &[Code::ChangeClosed, Code::RolloutState];
    ProceedRefusals: COMMON, CHANGE, OF_CHANGE, &[Code::ChangeClosed, Code::RolloutState, Code::NotApprover];
    UndoRefusals: COMMON, CHANGE, OF_CHANGE, IN_ENVIRONMENT, LAYERS, OF_REWRITE,
        &[Code::HistoryPruned];
    RetryRefusals: COMMON, CHANGE, OF_CHANGE, IN_ENVIRONMENT, LAYERS, OF_REWRITE, OF_RESUBMISSION,
        &[Code::ConfirmationRequired];
    ConfirmRefusals: COMMON, CHANGE, OF_CHANGE, IN_ENVIRONMENT, LAYERS, OF_REWRITE, OF_RESUBMISSION,
        &[Code::NotApprover];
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
/// A paused rollout goes on. If the request needs approvals, only an approver may end another's pause.
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/resume", tag = "changes", params(ChangePath),
    responses((status = 200, description = "The request", body = ChangeRequestBody), ProceedRefusals))]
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
/// Only after its bake time. The stage then ends as soon as it is healthy. If the request needs approvals, only an
/// approver may do this.
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/advance", tag = "changes", params(ChangePath),
    responses((status = 200, description = "The request", body = ChangeRequestBody), ProceedRefusals))]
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
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/abort", tag = "changes", params(ChangePath, AbortQuery),
    responses((status = 200, description = "The request", body = ChangeRequestBody), StepRefusals))]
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

/// Undo a change request
///
/// Aborts its rollout, or ends it early if it is temporary. Otherwise returns its values to what they were, as new
/// versions, unless one has changed since. During the guard, whoever could have aborted the rollout may do so at once,
/// also in a freeze. At other times it is an ordinary change.
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/undo", tag = "changes", params(ChangePath),
    responses((status = 200, description = "The request that was undone", body = ChangeRequestBody), UndoRefusals))]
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

/// Retry a change request
///
/// Makes a new request with the content, the plan and the waivers of one that was not applied, or was undone. Approvals
/// carry over only after an automatic abort, within the window of the first request.
/// `not_before` and `not_after` are kept if they are still ahead. Its values are merged with the present documents,
/// and its author's retry withdraws it if it is open. `ignore` and `ignore_route` may be
/// repeated, and add to the measures and routes that the plan ignores. With such a plan, no approval carries over.
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/retry", tag = "changes", params(ChangePath, RetryQuery),
    responses((status = 201, description = "The new request. Without `apply`, it has not started", body = ChangeRequestBody,
        headers(("Location" = String, description = "The URL of the new resource"))), RetryRefusals))]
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

/// Confirm the proposal of an assistant
///
/// Makes a new request of the caller with the same content, and withdraws the proposal. The caller must be a user who
/// could have proposed it. The new request meets the policies like any other, and neither the caller nor the creator of
/// the assistant's key can approve it.
#[utoipa::path(post, path = "/api/v1/projects/{project}/changes/{change}/confirm", tag = "changes", params(ChangePath),
    responses((status = 201, description = "The new request. Without `apply`, it has not started", body = ChangeRequestBody,
        headers(("Location" = String, description = "The URL of the new resource"))), ConfirmRefusals))]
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
