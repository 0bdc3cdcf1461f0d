//! API keys of a project, and what their operations share with those of the platform's keys.

use super::optional::optional;
use crate::convert::api_key::{
    api_key_body, create_api_key_request, created_api_key_body, leftovers_body, permissions, used,
};
use crate::convert::reduced::reduced_api_key;
use crate::extract::{
    ApiKeyPath, Caller, ChangeContext, CreatedByQuery, JsonBody, OverlapQuery, PageQuery, ProjectPath, Query,
    ReadQuery,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::ports::Freshness;
use application::{KeyLeftovers, RequestContext};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{ApiKey, ApiKeyId, KeyExtension, KeyRef, ProjectName, Timestamp};
use guardian_api::{ApiKeyGrantBody, ApiKeyRequestBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        list_api_keys,
        create_api_key,
        get_api_key,
        revoke_api_key,
        rotate_api_key,
        add_api_key_permissions
    ]
}

/// The last use of each key; `None` on a node without an identity database.
async fn last_uses(api: &Api, keys: &[ApiKey]) -> Vec<Option<Timestamp>> {
    let uses = match &api.app.identity {
        Some(identity) => optional(api, identity.key_uses.last(keys)).await,
        None => None,
    };
    uses.unwrap_or_else(|| vec![None; keys.len()])
}

async fn list_api_keys(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(maker): Query<CreatedByQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    list(&api, &ctx, uri.path(), Some(&path.project), &maker, &page, read.freshness()).await
}

async fn create_api_key(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let location = format!("/api/v1/projects/{}/api-keys", path.project);
    create(&api, change, Some(path.project), &location, bytes).await
}

async fn get_api_key(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ApiKeyPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    read_one(&api, &ctx, Some(&path.project), &path.api_key, read.freshness()).await
}

async fn rotate_api_key(
    State(api): State<Api>,
    change: ChangeContext,
    Query(overlap): Query<OverlapQuery>,
    path: ApiKeyPath,
) -> Result<Response, Problem> {
    rotate(&api, change, KeyRef { project: Some(path.project), id: path.api_key }, overlap.overlap_ms()).await
}

async fn add_api_key_permissions(
    State(api): State<Api>,
    change: ChangeContext,
    path: ApiKeyPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    extend(&api, change, KeyRef { project: Some(path.project), id: path.api_key }, bytes).await
}

async fn revoke_api_key(
    State(api): State<Api>,
    change: ChangeContext,
    path: ApiKeyPath,
) -> Result<Response, Problem> {
    revoke(&api, change, KeyRef { project: Some(path.project), id: path.api_key }).await
}

// In the following, the project `None` is the platform.

pub(super) async fn list(
    api: &Api,
    ctx: &RequestContext,
    path: &str,
    project: Option<&ProjectName>,
    maker: &CreatedByQuery,
    page: &PageQuery,
    freshness: Freshness,
) -> Result<Response, Problem> {
    let maker = maker.created_by.as_deref();
    let list = Listing::new(path, maker.unwrap_or_default());
    let (request, freshness) = list.request(page, freshness, |text| ApiKeyId::parse(text).ok())?;
    let page = api.app.access.list(ctx, project, maker, request, freshness).await?;
    let uses = last_uses(api, &page.items).await;
    let items: Vec<_> = page
        .items
        .iter()
        .zip(uses)
        .map(|(key, last_used_at)| used(api_key_body(key), last_used_at))
        .collect();
    list.answer(items, page.next.as_ref().map(ApiKeyId::as_str), page.revision, freshness, page.stale_for_ms)
}

pub(super) async fn create(
    api: &Api,
    change: ChangeContext,
    project: Option<ProjectName>,
    location: &str,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: ApiKeyRequestBody = bytes.parse().await?;
    let ApiKeyRequestBody { assistant: is_assistant, monitor: is_monitor, .. } = body;
    if is_assistant && is_monitor {
        return Err(crate::convert::invalid("monitor", "cannot be combined with assistant"));
    }
    let (ctx, request) = (change.with(&bytes), create_api_key_request(body, project)?);
    let changed = if is_assistant {
        api.app.access.create_for_assistant(&ctx, request).await?
    } else if is_monitor {
        api.app.access.create_for_monitor(&ctx, request).await?
    } else {
        api.app.access.create(&ctx, request).await?
    };
    let id = &changed.item.key.key.id;
    Ok(Reply::changed(StatusCode::CREATED, &created_api_key_body(&changed.item), &changed)?
        .location(format!("{location}/{id}"))
        .done())
}

pub(super) async fn read_one(
    api: &Api,
    ctx: &RequestContext,
    project: Option<&ProjectName>,
    id: &ApiKeyId,
    freshness: Freshness,
) -> Result<Response, Problem> {
    let key = api.app.access.get(ctx, project, id, freshness).await?;
    let last_used_at = last_uses(api, std::slice::from_ref(&key.item)).await.pop().flatten();
    let reply = Reply::json(StatusCode::OK, &used(api_key_body(&key.item), last_used_at))?;
    Ok(reply.seen(key.revision, freshness, key.stale_for_ms).done())
}

pub(super) async fn rotate(
    api: &Api,
    change: ChangeContext,
    key: KeyRef,
    overlap_ms: u64,
) -> Result<Response, Problem> {
    let changed = api.app.access.rotate(&change.alone(), key.project, key.id, overlap_ms).await?;
    let key = created_api_key_body(&changed.item);
    if !changed.item.is_readable {
        return Ok(Reply::changed(StatusCode::OK, &reduced_api_key(key), &changed)?.done());
    }
    Ok(Reply::changed(StatusCode::OK, &key, &changed)?.done())
}

pub(super) async fn revoke(api: &Api, change: ChangeContext, key: KeyRef) -> Result<Response, Problem> {
    let changed = api.app.access.revoke(&change.alone(), key.project, key.id).await?;
    if changed.item == KeyLeftovers::default() {
        return Ok(Reply::gone(&changed)?.done());
    }
    Ok(Reply::changed(StatusCode::OK, &leftovers_body(&changed.item), &changed)?.done())
}

pub(super) async fn extend(
    api: &Api,
    change: ChangeContext,
    key: KeyRef,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: ApiKeyGrantBody = bytes.parse().await?;
    let extension = KeyExtension { key, permissions: permissions(&body.permissions)? };
    Ok(Reply::gone(&api.app.access.extend(&change.with(&bytes), extension).await?)?.done())
}
