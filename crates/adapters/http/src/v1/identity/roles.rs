//! Built-in and custom roles.

use crate::convert::role::{built_in_role_body, custom_role_body, put_role_request};
use crate::extract::{Caller, CreateOnly, JsonBody, KeepHeader, RolePath};
use crate::openapi::{BODY, COMMON, IDENTITY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{AccessRoleBody, AccessRolePut, List};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(list_roles)).routes(routes!(get_role, put_role, delete_role))
}

refusals! {
    ListRefusals: COMMON, IDENTITY;
    ReadRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::RoleNotFound];
    PutRefusals: COMMON, IDENTITY, BODY, &[Code::InvalidName, Code::Taken, Code::QuotaExceeded, Code::BeyondOwnRights,
        Code::AlreadyExists];
    DeleteRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::RoleNotFound, Code::BeyondOwnRights,
        Code::LastAdministrator];
}

/// List roles
///
/// The built-in roles from weakest to strongest, then the custom roles, sorted by name.
#[utoipa::path(get, path = "/api/v1/roles", tag = "users",
    responses((status = 200, description = "The roles", body = List<AccessRoleBody>), ListRefusals))]
async fn list_roles(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let roles = &api.app.identity()?.roles;
    let built_in = roles.built_in(&ctx).await?.into_iter().map(built_in_role_body);
    let custom = roles.list(&ctx).await?;
    let items = built_in.chain(custom.iter().map(custom_role_body)).collect();
    Ok(Reply::json(StatusCode::OK, &List::<AccessRoleBody>::whole(items))?.done())
}

/// Read a role
#[utoipa::path(get, path = "/api/v1/roles/{role}", tag = "users", params(RolePath),
    responses((status = 200, description = "The role", body = AccessRoleBody), ReadRefusals))]
async fn get_role(State(api): State<Api>, Caller(ctx): Caller, path: RolePath) -> Result<Response, Problem> {
    let role = api.app.identity()?.roles.get(&ctx, &path.role).await?;
    Ok(Reply::json(StatusCode::OK, &custom_role_body(&role))?.done())
}

/// Create or update a role
///
/// The new permissions apply immediately, on every node, to all users and groups with the role.
#[utoipa::path(put, path = "/api/v1/roles/{role}", tag = "users", params(RolePath,
        ("If-None-Match" = Option<String>, Header, pattern = "^[*]$", example = "*",
            description = "`*`: the name must not be in use"),
        ("Guardian-Keep" = Option<String>, Header, nullable = false, example = "description",
            pattern = "^((description)(, ?|$))*$",
            description = "The members of the body that keep their stored values, separated by commas")),
    request_body = AccessRolePut,
    responses((status = 200, description = "The role", body = AccessRoleBody), PutRefusals))]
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

/// Delete a role
///
/// Also revokes it from all users and groups.
#[utoipa::path(delete, path = "/api/v1/roles/{role}", tag = "users", params(RolePath),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
async fn delete_role(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: RolePath,
) -> Result<Response, Problem> {
    api.app.identity()?.roles.delete(&ctx, &path.role).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
