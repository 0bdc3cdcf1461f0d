//! Purges of deleted configs.

use super::outcome::{make, respond};
use crate::convert::purge::{policy_body, policy_ms, purge_selection};
use crate::extract::{Caller, ChangeContext, JsonBody, ProjectPath, Query, ReadQuery};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::PurgeReport;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{PurgePolicyChange, PurgeReportBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![purge_deleted, get_purge_policy, put_purge_policy]
}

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
