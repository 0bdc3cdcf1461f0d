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
use crate::openapi::{BODY, CHANGE, COMMON, IN_PROJECT, LIST, READ, SECRETS, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::ports::Freshness;
use application::{CreateSchema, SchemaDetail, UpdateSchema, compact};
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::limits::SCHEMA_BYTES_MAX;
use domain::{ConfigId, ConfigKey, EnvironmentName, ProjectName, SchemaId, SchemaName, SchemaVersion};
use guardian_api::{
    BoundConfigBody, FailureListBody, List, NewSchema, SchemaChange, SchemaItem, SchemaVersionBody,
    UpdatedSchemaBody,
};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_schemas, create_schema))
        .routes(routes!(get_schema, update_schema, delete_schema))
        .routes(routes!(get_schema_version))
        .routes(routes!(list_schema_versions))
        .routes(routes!(list_bound_configs))
        .routes(routes!(list_schema_failures))
}

refusals! {
    ListRefusals: COMMON, READ, LIST, IN_PROJECT;
    CreateRefusals: COMMON, SECRETS, CHANGE, BODY, IN_PROJECT,
        &[Code::SchemaExists, Code::QuotaExceeded, Code::SchemaTooLarge, Code::InvalidSchema,
            Code::SchemaChecksBusy, Code::HistoryPruned];
    ReadRefusals: COMMON, READ, IN_PROJECT, &[Code::SchemaNotFound];
    VersionRefusals: COMMON, READ, IN_PROJECT, &[Code::SchemaNotFound, Code::VersionNotFound];
    FailuresRefusals: COMMON, SECRETS, READ, LIST, IN_PROJECT, &[Code::SchemaNotFound, Code::SchemaChecksBusy];
    UpdateRefusals: COMMON, SECRETS, CHANGE, BODY, IN_PROJECT, &[Code::SchemaNotFound, Code::QuotaExceeded, Code::SchemaTooLarge,
        Code::InvalidSchema, Code::SchemaBreaksDocuments, Code::SchemaChecksBusy, Code::Contended, Code::InvalidPrecondition,
        Code::SchemaVersionConflict, Code::HistoryPruned];
    DeleteRefusals: COMMON, CHANGE, IN_PROJECT,
        &[Code::SchemaNotFound, Code::SchemaInUse, Code::InvalidPrecondition, Code::SchemaVersionConflict];
}

/// List schemas
///
/// The metadata of each schema's newest version, sorted by name.
#[utoipa::path(get, path = "/api/v1/projects/{project}/schemas", tag = "schemas",
    params(ProjectPath, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of schemas", body = List<SchemaItem>), ListRefusals))]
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

/// Create a schema
///
/// Keywords that check nothing, such as misspelt ones, are accepted and listed in `warnings`.
#[utoipa::path(post, path = "/api/v1/projects/{project}/schemas", tag = "schemas", params(ProjectPath),
    request_body = NewSchema,
    responses((status = 201, description = "The schema", body = SchemaVersionBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"),
            ("Location" = String, description = "The URL of the new resource"))), CreateRefusals))]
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

/// Read the newest version of a schema
#[utoipa::path(get, path = "/api/v1/projects/{project}/schemas/{schema}", tag = "schemas",
    params(SchemaPath, ReadQuery,
        ("If-None-Match" = Option<String>, Header, description = "The client's `ETag`. If it is current, the response is 304")),
    responses((status = 200, description = "The schema", body = SchemaVersionBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"))),
        (status = 304, description = "Not changed since the entity tag in `If-None-Match`"), ReadRefusals))]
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

/// Read one version of a schema
#[utoipa::path(get, path = "/api/v1/projects/{project}/schemas/{schema}/versions/{version}", tag = "schemas",
    params(SchemaVersionPath, ReadQuery,
        ("If-None-Match" = Option<String>, Header, description = "The client's `ETag`. If it is current, the response is 304")),
    responses((status = 200, description = "The schema", body = SchemaVersionBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"))),
        (status = 304, description = "Not changed since the entity tag in `If-None-Match`"), VersionRefusals))]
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

/// List the versions of a schema
///
/// The metadata of each version, newest first.
#[utoipa::path(get, path = "/api/v1/projects/{project}/schemas/{schema}/versions", tag = "schemas",
    params(SchemaPath, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of versions", body = List<SchemaItem>), FailuresRefusals))]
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

/// List the configs that are bound to a schema
///
/// Pinned or not, sorted by environment and key. Omits configs that the caller may not read.
#[utoipa::path(get, path = "/api/v1/projects/{project}/schemas/{schema}/configs", tag = "schemas",
    params(SchemaPath, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of configs", body = List<BoundConfigBody>), FailuresRefusals))]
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

/// Create a new version of a schema
///
/// With `strict`, every document that follows the schema is validated. If one fails, the response is 422
/// `schema_breaks_documents` with the first 100 failures (10,000 in a dry run). With `ratchet`, the version is
/// accepted, and failing documents stay until they are next written; a dry run lists them in `failures`. A
/// schema can change from `ratchet` to `strict` when no document fails.
#[utoipa::path(put, path = "/api/v1/projects/{project}/schemas/{schema}", tag = "schemas",
    params(SchemaPath,
        ("If-Match" = Option<String>, Header, pattern = "entity tag", example = "*",
            description = "The expected newest version in quotes, or `*` for any version")),
    request_body = SchemaChange,
    responses((status = 200, description = "The schema", body = UpdatedSchemaBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"))), UpdateRefusals))]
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

/// List the documents that fail a schema
///
/// The documents that follow the schema and do not satisfy its newest version, sorted by environment and key. A
/// page covers about 10,000 documents, so it may be short or empty and still have a `next_page_token`.
#[utoipa::path(get, path = "/api/v1/projects/{project}/schemas/{schema}/failures", tag = "schemas",
    params(SchemaPath, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of documents", body = FailureListBody,
        example = json!({"items": [{"environment": "default", "key": "checkout.limits", "version": 3,
            "errors": [{"pointer": "", "schema_pointer": "/required", "keyword": "required",
                "message": "\"max_items\" is a required property"}]}],
            "next_page_token": "", "hidden": 0, "version": 2})), FailuresRefusals))]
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

/// Delete a schema
///
/// No document may be bound to it, and no version of another schema may refer to it.
#[utoipa::path(delete, path = "/api/v1/projects/{project}/schemas/{schema}", tag = "schemas",
    params(SchemaPath,
        ("If-Match" = Option<String>, Header, pattern = "entity tag", example = "*",
            description = "The expected newest version in quotes, or `*` for any version")),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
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
