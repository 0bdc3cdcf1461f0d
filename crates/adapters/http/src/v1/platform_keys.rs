//! API keys of the platform.

use super::api_keys;
use crate::extract::{
    Caller, ChangeContext, CreatedByQuery, JsonBody, OverlapQuery, PageQuery, PlatformKeyPath, Query,
    ReadQuery,
};
use crate::openapi::{BODY, CHANGE, COMMON, LIST, READ, refusals};
use crate::problem::{Code, Problem};
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use domain::KeyRef;
use guardian_api::{
    ApiKeyBody, ApiKeyGrantBody, ApiKeyRequestBody, CreatedApiKeyBody, KeyLeftoversBody, List,
};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

const PATH: &str = "/api/v1/api-keys";

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_platform_api_keys, create_platform_api_key))
        .routes(routes!(get_platform_api_key, revoke_platform_api_key))
        .routes(routes!(rotate_platform_api_key))
        .routes(routes!(add_platform_api_key_permissions))
}

const OF_KEY: &[Code] = &[Code::InvalidName, Code::ApiKeyNotFound];

refusals! {
    ListRefusals: COMMON, READ, LIST;
    CreateRefusals: COMMON, CHANGE, BODY,
        &[Code::InvalidName, Code::GrantExceedsOwn, Code::QuotaExceeded, Code::ApiKeyExists, Code::SecretShownOnce];
    ReadRefusals: COMMON, READ, OF_KEY;
    RotateRefusals: COMMON, CHANGE, OF_KEY, &[Code::GrantExceedsOwn, Code::SecretShownOnce];
    GrantRefusals: COMMON, CHANGE, BODY, OF_KEY, &[Code::GrantExceedsOwn];
    RevokeRefusals: COMMON, CHANGE, OF_KEY, &[Code::GrantExceedsOwn, Code::LastAdministrator];
}

/// List platform API keys
///
/// Sorted by id, without secrets.
#[utoipa::path(get, path = "/api/v1/api-keys", tag = "api-keys", params(CreatedByQuery, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of API keys", body = List<ApiKeyBody>), ListRefusals))]
async fn list_platform_api_keys(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(maker): Query<CreatedByQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    api_keys::list(&api, &ctx, PATH, None, &maker, &page, read.freshness()).await
}

/// Create a platform API key
///
/// Its permissions apply to the platform and to every project. One that cannot apply with the given `environments` or
/// `key_prefixes` is refused. Only this response contains the secret, as `key`.
#[utoipa::path(post, path = "/api/v1/api-keys", tag = "api-keys", request_body = ApiKeyRequestBody,
    responses((status = 201, description = "The API key with its secret", body = CreatedApiKeyBody,
        headers(("Location" = String, description = "The URL of the new resource"))), CreateRefusals))]
async fn create_platform_api_key(
    State(api): State<Api>,
    change: ChangeContext,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    api_keys::create(&api, change, None, PATH, bytes).await
}

/// Read a platform API key
///
/// Without its secret. The first administrator key has the id `admin`.
#[utoipa::path(get, path = "/api/v1/api-keys/{platform_key}", tag = "api-keys", params(PlatformKeyPath, ReadQuery),
    responses((status = 200, description = "The API key", body = ApiKeyBody), ReadRefusals))]
async fn get_platform_api_key(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: PlatformKeyPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    api_keys::read_one(&api, &ctx, None, &path.platform_key, read.freshness()).await
}

/// Rotate the secret of a platform API key
///
/// As for the API key of a project. After a leak, set `overlap_seconds` to 0.
#[utoipa::path(post, path = "/api/v1/api-keys/{platform_key}/rotate", tag = "api-keys",
    params(PlatformKeyPath, OverlapQuery),
    responses((status = 200, description = "The API key with its secret", body = CreatedApiKeyBody), RotateRefusals))]
async fn rotate_platform_api_key(
    State(api): State<Api>,
    change: ChangeContext,
    Query(overlap): Query<OverlapQuery>,
    path: PlatformKeyPath,
) -> Result<Response, Problem> {
    api_keys::rotate(&api, change, KeyRef { project: None, id: path.platform_key }, overlap.overlap_ms())
        .await
}

/// Add permissions to a platform API key
///
/// The caller must have all permissions that the key will have.
#[utoipa::path(post, path = "/api/v1/api-keys/{platform_key}/permissions", tag = "api-keys",
    params(PlatformKeyPath), request_body = ApiKeyGrantBody,
    responses((status = 204, description = "The API key has the permissions"), GrantRefusals))]
async fn add_platform_api_key_permissions(
    State(api): State<Api>,
    change: ChangeContext,
    path: PlatformKeyPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    api_keys::extend(&api, change, KeyRef { project: None, id: path.platform_key }, bytes).await
}

/// Revoke a platform API key
///
/// Cannot be undone. The last key that has every permission and no limit can only be rotated.
#[utoipa::path(delete, path = "/api/v1/api-keys/{platform_key}", tag = "api-keys", params(PlatformKeyPath),
    responses((status = 204, description = "Revoked"),
        (status = 200, description = "Revoked, and what it has created stays valid. Or the effects of a dry run",
            body = KeyLeftoversBody), RevokeRefusals))]
async fn revoke_platform_api_key(
    State(api): State<Api>,
    change: ChangeContext,
    path: PlatformKeyPath,
) -> Result<Response, Problem> {
    api_keys::revoke(&api, change, KeyRef { project: None, id: path.platform_key }).await
}
