//! Role grants in a project, in an organisation, and on the platform.

use crate::convert::member::{granted_body, put_member_request, role_member_body};
use crate::extract::{
    Caller, JsonBody, OrganisationMemberPath, OrganisationPath, PageQuery, PlatformMemberPath,
    ProjectMemberPath, ProjectPath, Query,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::subject::{subject, subject_text};
use application::RequestContext;
use application::ports::identity::RoleScope;
use axum::Router;
use axum::extract::OriginalUri;
use axum::extract::State;
use axum::response::Response;
use guardian_api::RoleMemberBody;
use http::StatusCode;
use http::Uri;

pub(super) fn routes() -> Router<Api> {
    routes![
        list_project_members,
        get_project_member,
        put_project_member,
        remove_project_member,
        list_organisation_members,
        get_organisation_member,
        put_organisation_member,
        remove_organisation_member,
        list_platform_members,
        get_platform_member,
        put_platform_member,
        remove_platform_member
    ]
}

async fn list_project_members(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectPath,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    list(&api, &ctx, &RoleScope::Project(path.project), &uri, &page).await
}

async fn get_project_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectMemberPath,
) -> Result<Response, Problem> {
    let member =
        api.app.identity()?.members.get(&ctx, &RoleScope::Project(path.project), &path.subject).await?;
    Ok(Reply::json(StatusCode::OK, &role_member_body(&member))?.done())
}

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

async fn remove_project_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectMemberPath,
) -> Result<Response, Problem> {
    api.app.identity()?.members.delete(&ctx, &RoleScope::Project(path.project), &path.subject).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

async fn list_organisation_members(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationPath,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    list(&api, &ctx, &RoleScope::Organisation(path.organisation), &uri, &page).await
}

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

async fn list_platform_members(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    list(&api, &ctx, &RoleScope::Platform, &uri, &page).await
}

async fn get_platform_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: PlatformMemberPath,
) -> Result<Response, Problem> {
    let member = api.app.identity()?.members.get(&ctx, &RoleScope::Platform, &path.subject).await?;
    Ok(Reply::json(StatusCode::OK, &role_member_body(&member))?.done())
}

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
