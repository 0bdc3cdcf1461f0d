//! The difference between two versions of a config.

use crate::convert::patch::diff_body;
use crate::extract::{Caller, ConfigPath, DiffQuery, Query, ReadQuery};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::tenant_limits::Tenant;
use application::difference;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![diff_config]
}

async fn diff_config(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ConfigPath,
    Query(which): Query<DiffQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let threads = api.document_threads.of(&Tenant::in_project(&ctx, &path.project));
    let freshness = read.freshness();
    let seen =
        api.app.configs.versions(&ctx, &path.id(), which.from_version, which.to_version, freshness).await?;
    let revision = seen.revision;
    let stale_for_ms = seen.stale_for_ms;
    let contents = seen.item.from_content.iter().chain(&seen.item.to_content);
    let bytes = contents.map(|content| content.as_str().len()).sum();
    let comparing = threads.detached(bytes, move || {
        let found = difference(&seen.item)?;
        Reply::json(StatusCode::OK, &diff_body(&seen.item, &found))
    });
    let reply = comparing.await??;
    Ok(reply.seen(revision, freshness, stale_for_ms).done())
}
