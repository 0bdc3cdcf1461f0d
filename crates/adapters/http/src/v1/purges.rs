//! Purges of deleted configs.

use super::outcome::{make, respond};
use crate::convert::purge::{policy_body, policy_ms, purge_selection};
use crate::extract::{Caller, ChangeContext, JsonBody, ProjectPath, Query, ReadQuery};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, IN_PROJECT, READ, refusals};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::state::Api;
use application::PurgeReport;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{PurgeBody, PurgePolicyBody, PurgePolicyChange, PurgeReportBody};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(purge_deleted)).routes(routes!(get_purge_policy, put_purge_policy))
}

refusals! {
    PurgeRefusals: COMMON, CHANGE, READ, BODY, IN_ENVIRONMENT;
    ReadRefusals: COMMON, READ, IN_PROJECT;
    PutRefusals: COMMON, CHANGE, BODY, IN_PROJECT;
}

/// Purge deleted configs
///
/// Permanently removes up to 1000 deleted configs with their history, and frees their share of the history quotas. The
/// state of their environments before the newest purged deletion can then no longer be listed or restored. New configs
/// there start above the purged versions.
#[utoipa::path(post, path = "/api/v1/projects/{project}/purge", tag = "projects", params(ProjectPath),
    request_body = PurgeBody,
    responses((status = 200, description = "The result", body = PurgeReportBody), PurgeRefusals))]
async fn purge_deleted(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let selection = purge_selection(bytes.parse().await?, path.project)?;
    let outcome = make!(api, project, change.with(&bytes), |ctx| api.app.purges.purge(&ctx, &selection));
    respond(outcome, |changed| {
        let PurgeReport { purged, kept, more } = changed.item;
        Ok(Reply::changed(StatusCode::OK, &PurgeReportBody { purged, kept, more }, changed)?.done())
    })
}

/// Read the purge policy
#[utoipa::path(get, path = "/api/v1/projects/{project}/purge-policy", tag = "projects",
    params(ProjectPath, ReadQuery),
    responses((status = 200, description = "The policy", body = PurgePolicyBody), ReadRefusals))]
async fn get_purge_policy(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let policy = api.app.purges.policy(&ctx, &path.project, freshness).await?;
    let reply = Reply::json(StatusCode::OK, &policy_body(policy.item))?;
    Ok(reply.seen(policy.revision, freshness, policy.stale_for_ms).done())
}

/// Set the purge policy
///
/// Configs that were deleted longer ago than the policy allows are purged within a minute.
#[utoipa::path(put, path = "/api/v1/projects/{project}/purge-policy", tag = "projects", params(ProjectPath),
    request_body = PurgePolicyChange,
    responses((status = 200, description = "The policy", body = PurgePolicyBody), PutRefusals))]
async fn put_purge_policy(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let body: PurgePolicyChange = bytes.parse().await?;
    let after_ms = policy_ms(&body)?;
    let outcome = make!(api, project, change.with(&bytes), |ctx| api.app.purges.set_policy(
        &ctx,
        project.clone(),
        after_ms
    ));
    respond(outcome, |changed| Ok(Reply::changed(StatusCode::OK, &body, changed)?.done()))
}
