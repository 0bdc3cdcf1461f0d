//! Groups of users.

use crate::convert::group::{group_body, put_group_request};
use crate::extract::{Caller, CreateOnly, GroupPath, GroupUserPath, JsonBody, KeepHeader, PageQuery, Query};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::OriginalUri;
use axum::extract::State;
use axum::response::Response;
use domain::{GroupName, UserId};
use guardian_api::{GroupBody, GroupMemberBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_groups, put_group, delete_group, list_group_members, add_group_member, remove_group_member]
}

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

async fn delete_group(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: GroupPath,
) -> Result<Response, Problem> {
    api.app.identity()?.groups.delete(&ctx, &path.group).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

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

async fn add_group_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: GroupUserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.groups.add(&ctx, &path.group, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

async fn remove_group_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: GroupUserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.groups.remove(&ctx, &path.group, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
