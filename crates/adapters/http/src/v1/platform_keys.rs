//! API keys of the platform.

use super::api_keys;
use crate::extract::{
    Caller, ChangeContext, CreatedByQuery, JsonBody, OverlapQuery, PageQuery, PlatformKeyPath, Query,
    ReadQuery,
};
use crate::problem::Problem;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::KeyRef;

const PATH: &str = "/api/v1/api-keys";

pub(super) fn routes() -> Router<Api> {
    routes![
        list_platform_api_keys,
        create_platform_api_key,
        get_platform_api_key,
        revoke_platform_api_key,
        rotate_platform_api_key,
        add_platform_api_key_permissions
    ]
}

async fn list_platform_api_keys(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(maker): Query<CreatedByQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    api_keys::list(&api, &ctx, PATH, None, &maker, &page, read.freshness()).await
}

async fn create_platform_api_key(
    State(api): State<Api>,
    change: ChangeContext,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    api_keys::create(&api, change, None, PATH, bytes).await
}

async fn get_platform_api_key(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: PlatformKeyPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    api_keys::read_one(&api, &ctx, None, &path.platform_key, read.freshness()).await
}

async fn rotate_platform_api_key(
    State(api): State<Api>,
    change: ChangeContext,
    Query(overlap): Query<OverlapQuery>,
    path: PlatformKeyPath,
) -> Result<Response, Problem> {
    api_keys::rotate(&api, change, KeyRef { project: None, id: path.platform_key }, overlap.overlap_ms())
        .await
}

async fn add_platform_api_key_permissions(
    State(api): State<Api>,
    change: ChangeContext,
    path: PlatformKeyPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    api_keys::extend(&api, change, KeyRef { project: None, id: path.platform_key }, bytes).await
}

async fn revoke_platform_api_key(
    State(api): State<Api>,
    change: ChangeContext,
    path: PlatformKeyPath,
) -> Result<Response, Problem> {
    api_keys::revoke(&api, change, KeyRef { project: None, id: path.platform_key }).await
}
