//! Groups of users.

use crate::convert::group::{group_body, put_group_request};
use crate::extract::{Caller, CreateOnly, GroupPath, GroupUserPath, JsonBody, KeepHeader, PageQuery, Query};
use crate::openapi::{BODY, COMMON, IDENTITY, LIST, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::OriginalUri;
use axum::extract::State;
use axum::response::Response;
use domain::{GroupName, UserId};
use guardian_api::{GroupBody, GroupMemberBody, GroupPut, List};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_groups))
        .routes(routes!(put_group, delete_group))
        .routes(routes!(list_group_members))
        .routes(routes!(add_group_member, remove_group_member))
}

refusals! {
    ListRefusals: COMMON, IDENTITY, LIST, &[Code::InvalidName, Code::GroupNotFound];
    PutRefusals: COMMON, IDENTITY, BODY, &[Code::InvalidName, Code::GroupNotFound, Code::QuotaExceeded,
        Code::BeyondOwnRights, Code::AlreadyExists];
    DeleteRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::GroupNotFound, Code::UserNotFound,
        Code::BeyondOwnRights, Code::LastAdministrator];
}

/// List groups
///
/// Sorted by name.
#[utoipa::path(get, path = "/api/v1/groups", tag = "users", params(PageQuery),
    responses((status = 200, description = "A page of groups", body = List<GroupBody>), ListRefusals))]
async fn list_groups(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (size, after) = list.plain(&page, |text| GroupName::parse(text).ok())?;
    let found = api.app.identity()?.groups.list(&ctx, after.as_ref(), size).await?;
    let items: Vec<GroupBody> = found.items.iter().map(group_body).collect();
    list.plain_answer(items, found.next.as_ref().map(GroupName::as_str))
}

/// Create or update a group
#[utoipa::path(put, path = "/api/v1/groups/{group}", tag = "users", params(GroupPath,
        ("If-None-Match" = Option<String>, Header, pattern = "^[*]$", example = "*",
            description = "`*`: the name must not be in use"),
        ("Guardian-Keep" = Option<String>, Header, nullable = false, example = "display_name",
            pattern = "^((display_name|parent)(, ?|$))*$",
            description = "The members of the body that keep their stored values, separated by commas")),
    request_body = GroupPut,
    responses((status = 200, description = "The group", body = GroupBody), PutRefusals))]
async fn put_group(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: GroupPath,
    keep: KeepHeader,
    CreateOnly(create_only): CreateOnly,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let mut ctx = keep.add_to(ctx, &["display_name", "parent"])?;
    ctx.create_only = create_only;
    let request = put_group_request(&bytes.parse().await?, path.group)?;
    let group = api.app.identity()?.groups.put(&ctx, request).await?;
    Ok(Reply::json(StatusCode::OK, &group_body(&group))?.done())
}

/// Delete a group
///
/// Also revokes the roles of the group.
#[utoipa::path(delete, path = "/api/v1/groups/{group}", tag = "users", params(GroupPath),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
async fn delete_group(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: GroupPath,
) -> Result<Response, Problem> {
    api.app.identity()?.groups.delete(&ctx, &path.group).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// List the users of a group
///
/// Only users added directly to this group, sorted by id.
#[utoipa::path(get, path = "/api/v1/groups/{group}/members", tag = "users", params(GroupPath, PageQuery),
    responses((status = 200, description = "A page of users", body = List<GroupMemberBody>), ListRefusals))]
async fn list_group_members(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: GroupPath,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (size, after) = list.plain(&page, |text| UserId::parse(text).ok())?;
    let found = api.app.identity()?.groups.members(&ctx, &path.group, after.as_ref(), size).await?;
    let items = found.items.iter().map(|user| GroupMemberBody { user: user.to_string() }).collect();
    list.plain_answer::<GroupMemberBody>(items, found.next.as_ref().map(UserId::as_str))
}

/// Add a user to a group
#[utoipa::path(put, path = "/api/v1/groups/{group}/members/{user}", tag = "users", params(GroupUserPath),
    responses((status = 204, description = "Added"), DeleteRefusals))]
async fn add_group_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: GroupUserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.groups.add(&ctx, &path.group, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// Remove a user from a group
#[utoipa::path(delete, path = "/api/v1/groups/{group}/members/{user}", tag = "users", params(GroupUserPath),
    responses((status = 204, description = "Removed"), DeleteRefusals))]
async fn remove_group_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: GroupUserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.groups.remove(&ctx, &path.group, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
