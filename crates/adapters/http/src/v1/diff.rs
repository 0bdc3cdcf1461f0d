//! The difference between two versions of a config.

use crate::convert::patch::diff_body;
use crate::extract::{Caller, ConfigPath, DiffQuery, Query, ReadQuery};
use crate::openapi::{COMMON, IN_ENVIRONMENT, READ, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use crate::tenant_limits::Tenant;
use application::difference;
use axum::extract::State;
use axum::response::Response;
use guardian_api::DiffBody;
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(diff_config))
}

refusals! {
    CompareRefusals: COMMON, READ, IN_ENVIRONMENT, &[Code::ConfigNotFound, Code::VersionNotFound];
}

/// Compare two versions of a config
///
/// Compares the newest version with the one before, unless `from_version` and `to_version` say otherwise. Works for
/// deleted configs. A missing document is `null` in the patch; `from_exists` and `to_exists` distinguish it from the
/// document `null`.
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments/{environment}/configs/{key}/diff",
    tag = "configs", params(ConfigPath, DiffQuery, ReadQuery),
    responses((status = 200, description = "The differences", body = DiffBody), CompareRefusals))]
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
