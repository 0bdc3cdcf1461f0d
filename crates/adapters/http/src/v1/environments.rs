//! Environments of a project.

use super::outcome::{gone, make, respond};
use crate::convert::environment::{environment_body, environment_update, new_environment};
use crate::extract::{
    Caller, ChangeContext, EnvironmentPath, EnvironmentPrecondition, InheritedQuery, JsonBody, PageQuery,
    ProjectPath, Query, ReadQuery,
};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, IN_PROJECT, LIST, PRECONDITION, READ, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{EnvironmentId, EnvironmentName};
use guardian_api::{EnvironmentBody, EnvironmentChange, List, NewEnvironment};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(list_environments, create_environment)).routes(routes!(
        get_environment,
        update_environment,
        delete_environment
    ))
}

refusals! {
    ListRefusals: COMMON, READ, LIST, IN_PROJECT;
    CreateRefusals: COMMON, CHANGE, BODY, IN_PROJECT, LINK, &[Code::EnvironmentExists, Code::QuotaExceeded];
    UpdateRefusals: COMMON, CHANGE, BODY, PRECONDITION, IN_ENVIRONMENT, LINK, &[Code::QuotaExceeded];
    ReadRefusals: COMMON, READ, IN_ENVIRONMENT;
    DeleteRefusals: COMMON, CHANGE, IN_ENVIRONMENT, &[Code::EnvironmentIsBase, Code::EnvironmentNotEmpty,
        Code::Inherited];
}

/// Refusals of changes to a base.
const LINK: &[Code] = &[
    Code::BaseCycle,
    Code::BaseRequired,
    Code::ChangeBreaksDocuments,
    Code::Contended,
    Code::DocumentTooLarge,
    Code::MergeNeedsObject,
    Code::SchemaCheckTooExpensive,
    Code::SchemaChecksBusy,
    Code::UnknownBase,
];

/// List environments
///
/// The environments that the caller may read, sorted by name.
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments", tag = "projects",
    params(ProjectPath, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of environments", body = List<EnvironmentBody>), ListRefusals))]
async fn list_environments(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (request, freshness) =
        list.request(&page, read.freshness(), |text| EnvironmentName::parse(text).ok())?;
    let page = api.app.projects.environments(&ctx, &path.project, request, freshness).await?;
    let items: Vec<_> = page.items.iter().map(environment_body).collect();
    let next = page.next.as_ref().map(EnvironmentName::as_str);
    list.answer(items, next, page.revision, freshness, page.stale_for_ms)
}

/// Create an environment
///
/// With a `base`, the environment inherits the configs of that environment. Inherited documents are validated as if
/// they were written here. An environment with the name of production gets an automatic policy, unless it is `unprotected`.
#[utoipa::path(post, path = "/api/v1/projects/{project}/environments", tag = "projects", params(ProjectPath),
    request_body = NewEnvironment,
    responses((status = 201, description = "The environment", body = EnvironmentBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"),
            ("Location" = String, description = "The URL of the new resource"))), CreateRefusals))]
async fn create_environment(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let new = new_environment(&bytes.parse::<NewEnvironment>().await?, path.project)?;
    let outcome = make!(api, project, change.with(&bytes), |ctx| api
        .app
        .projects
        .create_environment(&ctx, new.clone()));
    respond(outcome, |changed| {
        let EnvironmentId { project, name } = &changed.item.id;
        Ok(Reply::changed(StatusCode::CREATED, &environment_body(&changed.item), changed)?
            .etag(changed.item.version)
            .location(format!("/api/v1/projects/{project}/environments/{name}"))
            .done())
    })
}

/// Read an environment
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments/{environment}", tag = "projects",
    params(EnvironmentPath, ReadQuery),
    responses((status = 200, description = "The environment", body = EnvironmentBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"))), ReadRefusals))]
async fn get_environment(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: EnvironmentPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let environment = api.app.projects.environment(&ctx, &path.id(), freshness).await?;
    let reply = Reply::json(StatusCode::OK, &environment_body(&environment.item))?;
    Ok(reply
        .etag(environment.item.version)
        .seen(environment.revision, freshness, environment.stale_for_ms)
        .done())
}

/// Change an environment
///
/// Changes the base, `abstract` or the description. Validates the effective documents here and in all inheriting
/// environments; the change is refused if a valid document would become invalid. Watches of these environments start
/// again with a snapshot. `If-Match` is the `ETag` of the environment.
#[utoipa::path(patch, path = "/api/v1/projects/{project}/environments/{environment}", tag = "projects",
    params(EnvironmentPath,
        ("If-Match" = String, Header, pattern = "entity tag", example = "*",
            description = "The expected version in quotes, or `*` for any version")),
    request_body = EnvironmentChange,
    responses((status = 200, description = "The environment after the change", body = EnvironmentBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"))), UpdateRefusals))]
async fn update_environment(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnvironmentPath,
    EnvironmentPrecondition(expected): EnvironmentPrecondition,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let request = environment_update(&bytes.parse::<EnvironmentChange>().await?, path.id(), expected)?;
    let outcome = make!(api, project, change.with(&bytes), |ctx| api
        .app
        .projects
        .update_environment(&ctx, request.clone()));
    respond(outcome, |changed| {
        let reply = Reply::changed(StatusCode::OK, &environment_body(&changed.item), changed)?;
        Ok(reply.etag(changed.item.version).done())
    })
}

/// Delete an environment
///
/// The environment must have no configs of its own and must not be a base. If it inherits configs, it is deleted only
/// with `inherited=true`.
#[utoipa::path(delete, path = "/api/v1/projects/{project}/environments/{environment}", tag = "projects",
    params(EnvironmentPath, InheritedQuery),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
async fn delete_environment(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnvironmentPath,
    Query(query): Query<InheritedQuery>,
) -> Result<Response, Problem> {
    let id = path.id();
    let outcome = make!(api, id.project, change.alone(), |ctx| api.app.projects.delete_environment(
        &ctx,
        id.clone(),
        query.inherited
    ));
    respond(outcome, gone)
}
