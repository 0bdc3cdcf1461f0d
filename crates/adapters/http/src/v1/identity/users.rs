//! Administration of users.

use crate::convert::account::session_body;
use crate::convert::user::{
    change_user_request, changed_user_body, create_user_request, made_keys_body, reset_body, revokes_keys,
    user_body,
};
use crate::extract::{Caller, JsonBody, PageQuery, Query, RevokeKeysQuery, UserPath, UserSessionPath};
use crate::openapi::{BODY, COMMON, IDENTITY, LIST, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use crate::v1::optional::optional;
use axum::extract::OriginalUri;
use axum::extract::State;
use axum::response::Response;
use domain::UserId;
use guardian_api::{
    List, NewUserBody, PasswordResetTokenBody, RevokedSessionsBody, SessionBody, UpdatedUserBody,
    UserApiKeysBody, UserBody, UserChangeBody, UserLockBody,
};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_users, create_user))
        .routes(routes!(get_user, update_user, deactivate_user))
        .routes(routes!(list_locked_users))
        .routes(routes!(lock_user))
        .routes(routes!(confirm_user))
        .routes(routes!(list_user_api_keys))
        .routes(routes!(list_sessions, revoke_sessions))
        .routes(routes!(revoke_session))
        .routes(routes!(reset_user_password))
        .routes(routes!(remove_user_second_factor))
}

refusals! {
    ListRefusals: COMMON, IDENTITY, LIST;
    CreateRefusals: COMMON, IDENTITY, BODY, &[Code::Taken, Code::QuotaExceeded, Code::BeyondOwnRights];
    ReadRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::UserNotFound];
    ChangeRefusals: COMMON, IDENTITY, BODY, &[Code::InvalidName, Code::UserNotFound, Code::Taken,
        Code::LastAdministrator, Code::BeyondOwnRights];
    LockRefusals: COMMON, IDENTITY, &[Code::InvalidBody, Code::InvalidName, Code::UserNotFound,
        Code::BeyondOwnRights];
    ConfirmRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::UserNotFound, Code::BeyondOwnRights];
    DeleteRefusals: COMMON, IDENTITY, &[Code::InvalidBody, Code::InvalidName, Code::UserNotFound,
        Code::SessionNotFound, Code::SecondFactorNotFound, Code::LastAdministrator, Code::BeyondOwnRights];
}

/// List users
///
/// Sorted by id.
#[utoipa::path(get, path = "/api/v1/users", tag = "users", params(PageQuery),
    responses((status = 200, description = "A page of users", body = List<UserBody>), ListRefusals))]
async fn list_users(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (size, after) = list.plain(&page, |text| UserId::parse(text).ok())?;
    let found = api.app.identity()?.users.list(&ctx, after.as_ref(), size).await?;
    let items: Vec<UserBody> = found.items.iter().map(user_body).collect();
    list.plain_answer(items, found.next.as_ref().map(UserId::as_str))
}

/// List locked users
///
/// The active users whom an administrator has locked, or whose rights or sessions changed after the copy that the
/// identity database was restored from. They cannot sign in until they are confirmed. Sorted by id.
#[utoipa::path(get, path = "/api/v1/locked-users", tag = "users", params(PageQuery),
    responses((status = 200, description = "A page of users", body = List<UserBody>), ListRefusals))]
async fn list_locked_users(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (size, after) = list.plain(&page, |text| UserId::parse(text).ok())?;
    let found = api.app.identity()?.users.locked(&ctx, after.as_ref(), size).await?;
    let items: Vec<UserBody> = found.items.iter().map(user_body).collect();
    list.plain_answer(items, found.next.as_ref().map(UserId::as_str))
}

/// Lock a user
///
/// Refuses the user's tokens and sign-ins until the user is confirmed, and withdraws the user's change requests and
/// approvals. It works while the identity database is unavailable, and needs every permission.
#[utoipa::path(post, path = "/api/v1/users/{user}/lock", tag = "users", params(UserPath),
    responses((status = 200, description = "The user is locked", body = UserLockBody), LockRefusals))]
async fn lock_user(State(api): State<Api>, Caller(ctx): Caller, path: UserPath) -> Result<Response, Problem> {
    let users = &api.app.identity()?.users;
    let verified = match optional(&api, users.get(&ctx, &path.user)).await {
        Some(Err(unknown @ application::Error::NotFound { .. })) => return Err(unknown.into()),
        found => matches!(found, Some(Ok(_))),
    };
    users.lock(&ctx, &path.user).await?;
    Ok(Reply::json(StatusCode::OK, &UserLockBody { verified })?.done())
}

/// Confirm a locked user
///
/// Removes the lock: the status, roles and credentials that the identity database has for the user apply. Does nothing
/// if the user is not locked. Removing an administrator's lock needs every permission, and ends the user's sessions.
#[utoipa::path(post, path = "/api/v1/users/{user}/confirm", tag = "users", params(UserPath),
    responses((status = 204, description = "The user is not locked"), ConfirmRefusals))]
async fn confirm_user(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.users.confirm(&ctx, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// Create a user
#[utoipa::path(post, path = "/api/v1/users", tag = "users",
    request_body = NewUserBody,
    responses((status = 201, description = "The user", body = UserBody,
        headers(("Location" = String, description = "The URL of the new resource"))), CreateRefusals))]
async fn create_user(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let request = create_user_request(bytes.parse().await?)?;
    let user = api.app.identity()?.users.create(&ctx, request).await?;
    let reply = Reply::json(StatusCode::CREATED, &user_body(&user))?;
    Ok(reply.location(format!("/api/v1/users/{}", user.id)).done())
}

/// Read a user
#[utoipa::path(get, path = "/api/v1/users/{user}", tag = "users", params(UserPath),
    responses((status = 200, description = "The user", body = UserBody), ReadRefusals))]
async fn get_user(State(api): State<Api>, Caller(ctx): Caller, path: UserPath) -> Result<Response, Problem> {
    let user = api.app.identity()?.users.get(&ctx, &path.user).await?;
    Ok(Reply::json(StatusCode::OK, &user_body(&user))?.done())
}

/// Update a user
///
/// Deactivation takes effect immediately on every node. API keys, join tokens and trust rules that the user created
/// stay valid unless `revoke_api_keys` is set; the response to a deactivation lists them.
#[utoipa::path(patch, path = "/api/v1/users/{user}", tag = "users", params(UserPath),
    request_body = UserChangeBody,
    responses((status = 200, description = "The user", body = UpdatedUserBody), ChangeRefusals))]
async fn update_user(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body = bytes.parse::<UserChangeBody>().await?;
    let revoke = revokes_keys(&body)?;
    let request = change_user_request(&body)?;
    let changed = api.app.identity()?.users.change(&ctx, &path.user, request, revoke).await?;
    Ok(Reply::json(StatusCode::OK, &changed_user_body(&changed))?.done())
}

/// Deactivate a user
///
/// The record stays, because the history refers to it. API keys, join tokens and trust rules that the user created
/// stay valid unless `revoke_api_keys` is `true`; the response lists them.
#[utoipa::path(delete, path = "/api/v1/users/{user}", tag = "users", params(UserPath, RevokeKeysQuery),
    responses((status = 200, description = "The user", body = UpdatedUserBody), DeleteRefusals))]
async fn deactivate_user(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
    Query(query): Query<RevokeKeysQuery>,
) -> Result<Response, Problem> {
    let changed = api.app.identity()?.users.deactivate(&ctx, &path.user, query.revoke_api_keys).await?;
    Ok(Reply::json(StatusCode::OK, &changed_user_body(&changed))?.done())
}

/// List the API keys that a user created
///
/// Covers all projects, and keys created through other keys. Deactivating the user does not revoke them. Only keys that
/// the caller may read are listed; `more` counts the others.
#[utoipa::path(get, path = "/api/v1/users/{user}/api-keys", tag = "users", params(UserPath),
    responses((status = 200, description = "The API keys", body = UserApiKeysBody), ReadRefusals))]
async fn list_user_api_keys(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let found = api.app.identity()?.users.created_keys(&ctx, &path.user).await?;
    Ok(Reply::json(StatusCode::OK, &made_keys_body(&found))?.done())
}

/// List the sessions of a user
///
/// Newest first.
#[utoipa::path(get, path = "/api/v1/users/{user}/sessions", tag = "users", params(UserPath),
    responses((status = 200, description = "The sessions", body = List<SessionBody>), ReadRefusals))]
async fn list_sessions(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let sessions = api.app.identity()?.users.sessions(&ctx, &path.user).await?;
    let items = sessions.iter().map(|session| session_body(session, ctx.session.as_ref())).collect();
    Ok(Reply::json(StatusCode::OK, &List::<SessionBody>::whole(items))?.done())
}

/// Revoke all sessions of a user
///
/// Takes effect immediately on every node.
#[utoipa::path(delete, path = "/api/v1/users/{user}/sessions", tag = "users", params(UserPath),
    responses((status = 200, description = "The number of revoked sessions", body = RevokedSessionsBody),
        DeleteRefusals))]
async fn revoke_sessions(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let revoked = api.app.identity()?.users.revoke_sessions(&ctx, &path.user, None).await?;
    Ok(Reply::json(StatusCode::OK, &RevokedSessionsBody { revoked })?.done())
}

/// Revoke one session of a user
#[utoipa::path(delete, path = "/api/v1/users/{user}/sessions/{session}", tag = "users", params(UserSessionPath),
    responses((status = 204, description = "The session is revoked"), DeleteRefusals))]
async fn revoke_session(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserSessionPath,
) -> Result<Response, Problem> {
    api.app.identity()?.users.revoke_sessions(&ctx, &path.user, Some(&path.session)).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// Create a password reset for a user
///
/// Only this response contains the token, with which the user sets a new password.
#[utoipa::path(post, path = "/api/v1/users/{user}/password-reset", tag = "users", params(UserPath),
    responses((status = 201, description = "The reset token", body = PasswordResetTokenBody), DeleteRefusals))]
async fn reset_user_password(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let reset = api.app.identity()?.users.reset_password(&ctx, &path.user).await?;
    Ok(Reply::json(StatusCode::CREATED, &reset_body(&reset))?.done())
}

/// Remove the second factor of a user
///
/// For a user who lost the device.
#[utoipa::path(delete, path = "/api/v1/users/{user}/second-factor", tag = "users", params(UserPath),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
async fn remove_user_second_factor(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.factors.remove_of(&ctx, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
