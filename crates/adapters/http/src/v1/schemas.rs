//! Schemas of a project and their versions.

use super::actors::authored;
use super::outcome::{gone, make, respond};
use crate::convert::config::bound_item;
use crate::convert::schema::{
    failure_list_body, schema_body, schema_item, schema_mode, updated_body, with_warnings,
};
use crate::extract::{
    Caller, ChangeContext, IfNoneMatch, JsonBody, PageQuery, ProjectPath, Query, ReadQuery, SchemaPath,
    SchemaPrecondition, SchemaVersionPath,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::ports::Freshness;
use application::{CreateSchema, SchemaDetail, UpdateSchema, compact};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::limits::SCHEMA_BYTES_MAX;
use domain::{ConfigId, ConfigKey, EnvironmentName, ProjectName, SchemaId, SchemaName, SchemaVersion};
use guardian_api::{BoundConfigBody, NewSchema, SchemaChange, SchemaItem};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        list_schemas,
        create_schema,
        get_schema,
        update_schema,
        delete_schema,
        get_schema_version,
        list_schema_versions,
        list_bound_configs,
        list_schema_failures
    ]
}

async fn list_schemas(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (request, freshness) = list.request(&page, read.freshness(), |text| SchemaName::parse(text).ok())?;
    let page = api.app.schemas.list(&ctx, &path.project, request, freshness).await?;
    let items: Vec<SchemaItem> = page.items.iter().map(schema_item).collect();
    let items = authored(&api, &ctx, &path.project, freshness, items).await;
    list.answer(
        items,
        page.next.as_ref().map(SchemaName::as_str),
        page.revision,
        freshness,
        page.stale_for_ms,
    )
}

async fn create_schema(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let converted = bytes.convert(|body: NewSchema| {
        let id = SchemaId { project: path.project, name: SchemaName::parse(&body.name)? };
        let schema = compact("schema", body.schema.as_str(), SCHEMA_BYTES_MAX)?;
        Ok(CreateSchema { id, schema, mode: body.mode.map_or_default(schema_mode) })
    });
    let request = converted.await?;
    let outcome =
        make!(api, project, change.with(&bytes), |ctx| api.app.schemas.create(&ctx, request.clone()));
    respond(outcome, |changed| {
        let detail = &changed.item;
        let SchemaId { project, name } = &detail.schema.id;
        let location = format!("/api/v1/projects/{project}/schemas/{name}");
        Ok(Reply::changed(StatusCode::CREATED, &with_warnings(schema_body(detail), detail), changed)?
            .location(location)
            .etag(detail.version.version.0)
            .done())
    })
}

async fn get_schema(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: SchemaPath,
    Query(read): Query<ReadQuery>,
    if_none_match: IfNoneMatch,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let detail = api.app.schemas.get(&ctx, &path.id(), None, freshness).await?;
    version_reply(&detail, &if_none_match, freshness)
}

async fn get_schema_version(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: SchemaVersionPath,
    Query(read): Query<ReadQuery>,
    if_none_match: IfNoneMatch,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let version = path.version;
    let detail = api.app.schemas.get(&ctx, &path.id(), Some(version), freshness).await?;
    version_reply(&detail, &if_none_match, freshness)
}

async fn list_schema_versions(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: SchemaPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let id = path.id();
    let parse = |text: &str| text.parse().ok().map(SchemaVersion);
    let (request, freshness) = list.request(&page, read.freshness(), parse)?;
    let page = api.app.schemas.versions(&ctx, &id, request, freshness).await?;
    let items: Vec<SchemaItem> = page.items.iter().map(schema_item).collect();
    let items = authored(&api, &ctx, &id.project, freshness, items).await;
    let next = page.next.map(|version| version.to_string());
    list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms)
}

async fn list_bound_configs(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: SchemaPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let id = path.id();
    let (request, freshness) = list.request(&page, read.freshness(), |text| place(&id.project, text))?;
    let page = api.app.schemas.bound(&ctx, &id, request, freshness).await?;
    let items: Vec<BoundConfigBody> = page.items.iter().map(bound_item).collect();
    let next = page.next.as_ref().map(|last| format!("{}/{}", last.environment, last.key));
    list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms)
}

async fn update_schema(
    State(api): State<Api>,
    change: ChangeContext,
    path: SchemaPath,
    SchemaPrecondition(expected): SchemaPrecondition,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let converted = bytes.convert(move |body: SchemaChange| {
        let schema = compact("schema", body.schema.as_str(), SCHEMA_BYTES_MAX)?;
        Ok(UpdateSchema { id: path.id(), schema, mode: body.mode.map(schema_mode), expected })
    });
    let request = converted.await?;
    let outcome =
        make!(api, project, change.with(&bytes), |ctx| api.app.schemas.update(&ctx, request.clone()));
    respond(outcome, |changed| {
        let detail = &changed.item.detail;
        Ok(Reply::changed(StatusCode::OK, &with_warnings(updated_body(&changed.item), detail), changed)?
            .etag(detail.version.version.0)
            .done())
    })
}

async fn list_schema_failures(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: SchemaPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let id = path.id();
    let (request, freshness) = list.request(&page, read.freshness(), |text| place(&id.project, text))?;
    let found = api.app.schemas.failures(&ctx, &id, request, freshness).await?;
    let next = found.page.next.as_ref().map(|last| format!("{}/{}", last.environment, last.key));
    let token = list.token(next.as_deref(), found.page.revision)?;
    let reply = Reply::json(StatusCode::OK, &failure_list_body(&found, token))?;
    Ok(reply.seen(found.page.revision, freshness, found.page.stale_for_ms).done())
}

/// The config that a page token names.
fn place(project: &ProjectName, text: &str) -> Option<ConfigId> {
    let (environment, key) = text.split_once('/')?;
    let environment = EnvironmentName::parse(environment).ok()?;
    Some(ConfigId { project: project.clone(), environment, key: ConfigKey::parse(key).ok()? })
}

async fn delete_schema(
    State(api): State<Api>,
    change: ChangeContext,
    path: SchemaPath,
    SchemaPrecondition(expected): SchemaPrecondition,
) -> Result<Response, Problem> {
    let id = path.id();
    let outcome =
        make!(api, id.project, change.alone(), |ctx| api.app.schemas.delete(&ctx, id.clone(), expected));
    respond(outcome, gone)
}

fn version_reply(
    detail: &SchemaDetail,
    if_none_match: &IfNoneMatch,
    freshness: Freshness,
) -> Result<Response, Problem> {
    let version = detail.version.version.0;
    let reply = if if_none_match.has(version) {
        Reply::empty(StatusCode::NOT_MODIFIED)
    } else {
        Reply::json(StatusCode::OK, &schema_body(detail))?
    };
    Ok(reply.etag(version).seen(detail.revision, freshness, detail.stale_for_ms).done())
}
