//! Role grants in a project, in an organisation, and on the platform.

use crate::convert::member::{granted_body, put_member_request, role_member_body};
use crate::extract::{
    Caller, JsonBody, OrganisationMemberPath, OrganisationPath, PageQuery, PlatformMemberPath,
    ProjectMemberPath, ProjectPath, Query,
};
use crate::openapi::{BODY, COMMON, IDENTITY, IN_PROJECT, LIST, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use crate::subject::{subject, subject_text};
use application::RequestContext;
use application::ports::identity::RoleScope;
use axum::extract::OriginalUri;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{List, MemberPut, RoleMemberBody};
use http::StatusCode;
use http::Uri;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_project_members))
        .routes(routes!(get_project_member, put_project_member, remove_project_member))
        .routes(routes!(list_organisation_members))
        .routes(routes!(get_organisation_member, put_organisation_member, remove_organisation_member))
        .routes(routes!(list_platform_members))
        .routes(routes!(get_platform_member, put_platform_member, remove_platform_member))
}

/// The refusals of changes to role grants.
const CHANGED: &[Code] = &[
    Code::UserNotFound,
    Code::GroupNotFound,
    Code::RoleNotFound,
    Code::OrganisationNotFound,
    Code::BeyondOwnRights,
    Code::LastAdministrator,
    Code::QuotaExceeded,
    Code::InvalidName,
    Code::MemberNotFound,
];

refusals! {
    ProjectListRefusals: COMMON, IDENTITY, LIST, IN_PROJECT;
    ProjectRefusals: COMMON, IDENTITY, IN_PROJECT, &[Code::MemberNotFound];
    ProjectPutRefusals: COMMON, IDENTITY, BODY, IN_PROJECT, CHANGED, &[Code::ProjectSuspended];
    ProjectDeleteRefusals: COMMON, IDENTITY, IN_PROJECT, CHANGED;
    ListRefusals: COMMON, IDENTITY, LIST, &[Code::InvalidName, Code::OrganisationNotFound];
    ReadRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::OrganisationNotFound, Code::MemberNotFound];
    PutRefusals: COMMON, IDENTITY, BODY, CHANGED;
    DeleteRefusals: COMMON, IDENTITY, CHANGED;
}

/// List the role grants in a project
///
/// Grants in exactly this scope, sorted by subject.
#[utoipa::path(get, path = "/api/v1/projects/{project}/members", tag = "users", params(ProjectPath, PageQuery),
    responses((status = 200, description = "A page of role grants", body = List<RoleMemberBody>), ProjectListRefusals))]
async fn list_project_members(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectPath,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    list(&api, &ctx, &RoleScope::Project(path.project), &uri, &page).await
}

/// Read the role of a subject in a project
#[utoipa::path(get, path = "/api/v1/projects/{project}/members/{subject}", tag = "users", params(ProjectMemberPath),
    responses((status = 200, description = "The role", body = RoleMemberBody), ProjectRefusals))]
async fn get_project_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectMemberPath,
) -> Result<Response, Problem> {
    let member =
        api.app.identity()?.members.get(&ctx, &RoleScope::Project(path.project), &path.subject).await?;
    Ok(Reply::json(StatusCode::OK, &role_member_body(&member))?.done())
}

/// Grant a role in a project
///
/// Replaces the subject's previous role in this scope, and keeps those of its limits that the body does not name. Takes
/// effect immediately on every node: older access tokens are refused, and a refresh issues a token with the new
/// permissions.
#[utoipa::path(put, path = "/api/v1/projects/{project}/members/{subject}", tag = "users", params(ProjectMemberPath),
    request_body = MemberPut,
    responses((status = 200, description = "The role", body = RoleMemberBody), ProjectPutRefusals))]
async fn put_project_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectMemberPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = put_member_request(bytes.parse().await?, RoleScope::Project(path.project), path.subject)?;
    let binding = api.app.identity()?.members.put(&ctx, request).await?;
    Ok(Reply::json(StatusCode::OK, &granted_body(&binding))?.done())
}

/// Revoke the role of a subject in a project
///
/// Takes effect immediately on every node.
#[utoipa::path(delete, path = "/api/v1/projects/{project}/members/{subject}", tag = "users", params(ProjectMemberPath),
    responses((status = 204, description = "Deleted"), ProjectDeleteRefusals))]
async fn remove_project_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectMemberPath,
) -> Result<Response, Problem> {
    api.app.identity()?.members.delete(&ctx, &RoleScope::Project(path.project), &path.subject).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// List the role grants in an organisation
///
/// Grants in exactly this scope, sorted by subject.
#[utoipa::path(get, path = "/api/v1/organisations/{organisation}/members", tag = "users", params(OrganisationPath, PageQuery),
    responses((status = 200, description = "A page of role grants", body = List<RoleMemberBody>), ListRefusals))]
async fn list_organisation_members(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationPath,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    list(&api, &ctx, &RoleScope::Organisation(path.organisation), &uri, &page).await
}

/// Read the role of a subject in an organisation
#[utoipa::path(get, path = "/api/v1/organisations/{organisation}/members/{subject}", tag = "users", params(OrganisationMemberPath),
    responses((status = 200, description = "The role", body = RoleMemberBody), ReadRefusals))]
async fn get_organisation_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationMemberPath,
) -> Result<Response, Problem> {
    let member = api
        .app
        .identity()?
        .members
        .get(&ctx, &RoleScope::Organisation(path.organisation), &path.subject)
        .await?;
    Ok(Reply::json(StatusCode::OK, &role_member_body(&member))?.done())
}

/// Grant a role in an organisation
///
/// Replaces the subject's previous role in this scope, and keeps those of its limits that the body does not name. Takes
/// effect immediately on every node: older access tokens are refused, and a refresh issues a token with the new
/// permissions.
#[utoipa::path(put, path = "/api/v1/organisations/{organisation}/members/{subject}", tag = "users", params(OrganisationMemberPath),
    request_body = MemberPut,
    responses((status = 200, description = "The role", body = RoleMemberBody), PutRefusals))]
async fn put_organisation_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationMemberPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request =
        put_member_request(bytes.parse().await?, RoleScope::Organisation(path.organisation), path.subject)?;
    let binding = api.app.identity()?.members.put(&ctx, request).await?;
    Ok(Reply::json(StatusCode::OK, &granted_body(&binding))?.done())
}

/// Revoke the role of a subject in an organisation
///
/// Takes effect immediately on every node.
#[utoipa::path(delete, path = "/api/v1/organisations/{organisation}/members/{subject}", tag = "users", params(OrganisationMemberPath),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
async fn remove_organisation_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationMemberPath,
) -> Result<Response, Problem> {
    api.app
        .identity()?
        .members
        .delete(&ctx, &RoleScope::Organisation(path.organisation), &path.subject)
        .await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// List the role grants on the platform
///
/// Grants in exactly this scope, sorted by subject.
#[utoipa::path(get, path = "/api/v1/members", tag = "users", params(PageQuery),
    responses((status = 200, description = "A page of role grants", body = List<RoleMemberBody>), ListRefusals))]
async fn list_platform_members(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    list(&api, &ctx, &RoleScope::Platform, &uri, &page).await
}

/// Read the role of a subject on the platform
#[utoipa::path(get, path = "/api/v1/members/{subject}", tag = "users", params(PlatformMemberPath),
    responses((status = 200, description = "The role", body = RoleMemberBody), ReadRefusals))]
async fn get_platform_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: PlatformMemberPath,
) -> Result<Response, Problem> {
    let member = api.app.identity()?.members.get(&ctx, &RoleScope::Platform, &path.subject).await?;
    Ok(Reply::json(StatusCode::OK, &role_member_body(&member))?.done())
}

/// Grant a role on the platform
///
/// Replaces the subject's previous role in this scope, and keeps those of its limits that the body does not name. Takes
/// effect immediately on every node: older access tokens are refused, and a refresh issues a token with the new
/// permissions.
#[utoipa::path(put, path = "/api/v1/members/{subject}", tag = "users", params(PlatformMemberPath),
    request_body = MemberPut,
    responses((status = 200, description = "The role", body = RoleMemberBody), PutRefusals))]
async fn put_platform_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: PlatformMemberPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = put_member_request(bytes.parse().await?, RoleScope::Platform, path.subject)?;
    let binding = api.app.identity()?.members.put(&ctx, request).await?;
    Ok(Reply::json(StatusCode::OK, &granted_body(&binding))?.done())
}

/// Revoke the role of a subject on the platform
///
/// Takes effect immediately on every node.
#[utoipa::path(delete, path = "/api/v1/members/{subject}", tag = "users", params(PlatformMemberPath),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
async fn remove_platform_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: PlatformMemberPath,
) -> Result<Response, Problem> {
    api.app.identity()?.members.delete(&ctx, &RoleScope::Platform, &path.subject).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

async fn list(
    api: &Api,
    ctx: &RequestContext,
    scope: &RoleScope,
    uri: &Uri,
    page: &PageQuery,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (size, after) = list.plain(page, |text| subject(text).ok())?;
    let found = api.app.identity()?.members.list(ctx, scope, after.as_ref(), size).await?;
    let items: Vec<RoleMemberBody> = found.items.iter().map(role_member_body).collect();
    list.plain_answer(items, found.next.as_ref().map(subject_text).as_deref())
}
