//! Administration of users.

use crate::convert::account::session_body;
use crate::convert::user::{
    change_user_request, changed_user_body, create_user_request, made_keys_body, reset_body, revokes_keys,
    user_body,
};
use crate::extract::{Caller, JsonBody, PageQuery, Query, RevokeKeysQuery, UserPath, UserSessionPath};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::v1::optional::optional;
use axum::Router;
use axum::extract::OriginalUri;
use axum::extract::State;
use axum::response::Response;
use domain::UserId;
use guardian_api::{List, RevokedSessionsBody, SessionBody, UserBody, UserChangeBody, UserLockBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        list_users,
        create_user,
        get_user,
        update_user,
        deactivate_user,
        list_locked_users,
        lock_user,
        confirm_user,
        list_user_api_keys,
        list_sessions,
        revoke_sessions,
        revoke_session,
        reset_user_password,
        remove_user_second_factor
    ]
}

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

async fn lock_user(State(api): State<Api>, Caller(ctx): Caller, path: UserPath) -> Result<Response, Problem> {
    let users = &api.app.identity()?.users;
    let verified = match optional(&api, users.get(&ctx, &path.user)).await {
        Some(Err(unknown @ application::Error::NotFound { .. })) => return Err(unknown.into()),
        found => matches!(found, Some(Ok(_))),
    };
    users.lock(&ctx, &path.user).await?;
    Ok(Reply::json(StatusCode::OK, &UserLockBody { verified })?.done())
}

async fn confirm_user(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.users.confirm(&ctx, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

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

async fn get_user(State(api): State<Api>, Caller(ctx): Caller, path: UserPath) -> Result<Response, Problem> {
    let user = api.app.identity()?.users.get(&ctx, &path.user).await?;
    Ok(Reply::json(StatusCode::OK, &user_body(&user))?.done())
}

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

async fn deactivate_user(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
    Query(query): Query<RevokeKeysQuery>,
) -> Result<Response, Problem> {
    let changed = api.app.identity()?.users.deactivate(&ctx, &path.user, query.revoke_api_keys).await?;
    Ok(Reply::json(StatusCode::OK, &changed_user_body(&changed))?.done())
}

async fn list_user_api_keys(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let found = api.app.identity()?.users.created_keys(&ctx, &path.user).await?;
    Ok(Reply::json(StatusCode::OK, &made_keys_body(&found))?.done())
}

async fn list_sessions(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let sessions = api.app.identity()?.users.sessions(&ctx, &path.user).await?;
    let items = sessions.iter().map(|session| session_body(session, ctx.session.as_ref())).collect();
    Ok(Reply::json(StatusCode::OK, &List::<SessionBody>::whole(items))?.done())
}

async fn revoke_sessions(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let revoked = api.app.identity()?.users.revoke_sessions(&ctx, &path.user, None).await?;
    Ok(Reply::json(StatusCode::OK, &RevokedSessionsBody { revoked })?.done())
}

async fn revoke_session(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserSessionPath,
) -> Result<Response, Problem> {
    api.app.identity()?.users.revoke_sessions(&ctx, &path.user, Some(&path.session)).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

async fn reset_user_password(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    let reset = api.app.identity()?.users.reset_password(&ctx, &path.user).await?;
    Ok(Reply::json(StatusCode::CREATED, &reset_body(&reset))?.done())
}

async fn remove_user_second_factor(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
) -> Result<Response, Problem> {
    api.app.identity()?.factors.remove_of(&ctx, &path.user).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
