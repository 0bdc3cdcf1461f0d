//! Built-in and custom roles.

use crate::convert::role::{built_in_role_body, custom_role_body, put_role_request};
use crate::extract::{Caller, CreateOnly, JsonBody, KeepHeader, RolePath};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{AccessRoleBody, List};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_roles, get_role, put_role, delete_role]
}

async fn list_roles(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let roles = &api.app.identity()?.roles;
    let built_in = roles.built_in(&ctx).await?.into_iter().map(built_in_role_body);
    let custom = roles.list(&ctx).await?;
    let items = built_in.chain(custom.iter().map(custom_role_body)).collect();
    Ok(Reply::json(StatusCode::OK, &List::<AccessRoleBody>::whole(items))?.done())
}

async fn get_role(State(api): State<Api>, Caller(ctx): Caller, path: RolePath) -> Result<Response, Problem> {
    let role = api.app.identity()?.roles.get(&ctx, &path.role).await?;
    Ok(Reply::json(StatusCode::OK, &custom_role_body(&role))?.done())
}

async fn put_role(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: RolePath,
    keep: KeepHeader,
    CreateOnly(create_only): CreateOnly,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let mut ctx = keep.add_to(ctx, &["description"])?;
    ctx.create_only = create_only;
    let request = put_role_request(bytes.parse().await?, path.role)?;
    let role = api.app.identity()?.roles.put(&ctx, request).await?;
    Ok(Reply::json(StatusCode::OK, &custom_role_body(&role))?.done())
}

async fn delete_role(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: RolePath,
) -> Result<Response, Problem> {
    api.app.identity()?.roles.delete(&ctx, &path.role).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
