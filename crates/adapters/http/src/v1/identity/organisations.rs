//! Organisations and their projects.

use crate::convert::group::{organisation_body, put_organisation_request};
use crate::extract::{
    Caller, CreateOnly, JsonBody, KeepHeader, OrganisationPath, OrganisationProjectPath, PageQuery, Query,
};
use crate::openapi::{BODY, COMMON, IDENTITY, LIST, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::OriginalUri;
use axum::extract::State;
use axum::response::Response;
use domain::OrganisationName;
use guardian_api::{List, OrganisationBody, OrganisationPut, OwnedProjectBody};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_organisations))
        .routes(routes!(put_organisation, delete_organisation))
        .routes(routes!(list_organisation_projects))
        .routes(routes!(add_organisation_project, remove_organisation_project))
}

refusals! {
    ListRefusals: COMMON, IDENTITY, LIST, &[Code::InvalidName, Code::OrganisationNotFound];
    PutRefusals: COMMON, IDENTITY, BODY, &[Code::InvalidName, Code::QuotaExceeded, Code::BeyondOwnRights,
        Code::AlreadyExists];
    DeleteRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::OrganisationNotFound, Code::ProjectNotFound,
        Code::BeyondOwnRights, Code::Contended];
}

/// List organisations
///
/// Sorted by name.
#[utoipa::path(get, path = "/api/v1/organisations", tag = "users", params(PageQuery),
    responses((status = 200, description = "A page of organisations", body = List<OrganisationBody>), ListRefusals))]
async fn list_organisations(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (size, after) = list.plain(&page, |text| OrganisationName::parse(text).ok())?;
    let found = api.app.identity()?.organisations.list(&ctx, after.as_ref(), size).await?;
    let items: Vec<OrganisationBody> = found.items.iter().map(organisation_body).collect();
    list.plain_answer(items, found.next.as_ref().map(OrganisationName::as_str))
}

/// Create or update an organisation
#[utoipa::path(put, path = "/api/v1/organisations/{organisation}", tag = "users", params(OrganisationPath,
        ("If-None-Match" = Option<String>, Header, pattern = "^[*]$", example = "*",
            description = "`*`: the name must not be in use"),
        ("Guardian-Keep" = Option<String>, Header, nullable = false, example = "display_name",
            pattern = "^((display_name|second_factor_required)(, ?|$))*$",
            description = "The members of the body that keep their stored values, separated by commas")),
    request_body = OrganisationPut,
    responses((status = 200, description = "The organisation", body = OrganisationBody), PutRefusals))]
async fn put_organisation(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationPath,
    keep: KeepHeader,
    CreateOnly(create_only): CreateOnly,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let mut ctx = keep.add_to(ctx, &["display_name", "second_factor_required"])?;
    ctx.create_only = create_only;
    let request = put_organisation_request(&bytes.parse().await?, path.organisation)?;
    let organisation = api.app.identity()?.organisations.put(&ctx, request).await?;
    Ok(Reply::json(StatusCode::OK, &organisation_body(&organisation))?.done())
}

/// Delete an organisation
///
/// Also revokes the roles in it. Its projects have no owner afterwards.
#[utoipa::path(delete, path = "/api/v1/organisations/{organisation}", tag = "users", params(OrganisationPath),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
async fn delete_organisation(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationPath,
) -> Result<Response, Problem> {
    api.app.identity()?.organisations.delete(&ctx, &path.organisation).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// List the projects of an organisation
///
/// Sorted by name.
#[utoipa::path(get, path = "/api/v1/organisations/{organisation}/projects", tag = "users", params(OrganisationPath),
    responses((status = 200, description = "The projects", body = List<OwnedProjectBody>), ListRefusals))]
async fn list_organisation_projects(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationPath,
) -> Result<Response, Problem> {
    let projects = api.app.identity()?.organisations.projects(&ctx, &path.organisation).await?;
    let items = projects.iter().map(|project| OwnedProjectBody { project: project.to_string() }).collect();
    Ok(Reply::json(StatusCode::OK, &List::<OwnedProjectBody>::whole(items))?.done())
}

/// Assign a project to an organisation
#[utoipa::path(put, path = "/api/v1/organisations/{organisation}/projects/{project}", tag = "users", params(OrganisationProjectPath),
    responses((status = 204, description = "Assigned"), DeleteRefusals))]
async fn add_organisation_project(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationProjectPath,
) -> Result<Response, Problem> {
    api.app.identity()?.organisations.own(&ctx, &path.project, &path.organisation).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// Remove a project from an organisation
///
/// The project has no owner afterwards.
#[utoipa::path(delete, path = "/api/v1/organisations/{organisation}/projects/{project}", tag = "users", params(OrganisationProjectPath),
    responses((status = 204, description = "Removed"), DeleteRefusals))]
async fn remove_organisation_project(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationProjectPath,
) -> Result<Response, Problem> {
    api.app.identity()?.organisations.remove_project(&ctx, &path.project, &path.organisation).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
