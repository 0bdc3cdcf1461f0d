//! The export and the erasure of a user's data.

use crate::convert::audit::audit_record_body;
use crate::convert::user::{changed_user_body, made_keys_body, user_body};
use crate::extract::{Caller, PageQuery, Query, RevokeKeysQuery, UserPath};
use crate::openapi::{COMMON, IDENTITY, LIST, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use crate::times::rfc3339;
use application::RequestContext;
use axum::extract::State;
use axum::response::Response;
use domain::{Revision, UserId};
use guardian_api::{PersonalDataBody, PersonalFactBody, UpdatedUserBody};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(export_own_data)).routes(routes!(export_user_data, erase_user))
}

refusals! {
    OwnRefusals: COMMON, IDENTITY, LIST, &[Code::SecondFactorRequired];
    ExportRefusals: COMMON, IDENTITY, LIST, &[Code::InvalidName, Code::UserNotFound];
    EraseRefusals: COMMON, IDENTITY, &[Code::InvalidBody, Code::InvalidName, Code::UserNotFound, Code::Taken,
        Code::LastAdministrator, Code::BeyondOwnRights];
}

/// Export the caller's personal data
///
/// Only `audit` differs between the pages.
#[utoipa::path(get, path = "/api/v1/auth/personal-data", tag = "auth", params(PageQuery),
    responses((status = 200, description = "The data", body = PersonalDataBody), OwnRefusals))]
async fn export_own_data(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    export(&api, &ctx, None, &page).await
}

/// Export the personal data of a user
///
/// Needs the permissions to read users and the audit of the platform. Only `audit` differs between the pages.
#[utoipa::path(get, path = "/api/v1/users/{user}/personal-data", tag = "users", params(UserPath, PageQuery),
    responses((status = 200, description = "The data", body = PersonalDataBody), ExportRefusals))]
async fn export_user_data(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    export(&api, &ctx, Some(&path.user), &page).await
}

async fn export(
    api: &Api,
    ctx: &RequestContext,
    user: Option<&UserId>,
    page: &PageQuery,
) -> Result<Response, Problem> {
    let list = Listing::new("personal-data", user.map_or("", UserId::as_str));
    let (size, before) = list.plain(page, |text| text.parse().ok())?;
    let found = api.app.identity()?.users.export(ctx, user, before, size).await?;
    let stored = found.facts.into_iter().map(|fact| PersonalFactBody {
        kind: fact.kind,
        value: fact.value,
        recorded_at: fact.at.map(rfc3339),
    });
    let next = found.audit.next.map(|number| number.to_string());
    let body = PersonalDataBody {
        user: user_body(&found.user),
        stored: stored.collect(),
        api_keys: made_keys_body(&found.keys),
        audit: found.audit.items.iter().map(audit_record_body).collect(),
        next_page_token: list.token(next.as_deref(), Revision(0))?,
    };
    Ok(Reply::json(StatusCode::OK, &body)?.done())
}

/// Erase the personal data of a user
///
/// Permanently removes the name, addresses, credentials and roles. The id stays, and the audit stays verifiable. API
/// keys, join tokens and trust rules that the user created stay valid unless `revoke_api_keys` is `true`; the
/// response lists them.
#[utoipa::path(delete, path = "/api/v1/users/{user}/personal-data", tag = "users", params(UserPath, RevokeKeysQuery),
    responses((status = 200, description = "What is left of the user", body = UpdatedUserBody), EraseRefusals))]
async fn erase_user(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
    Query(query): Query<RevokeKeysQuery>,
) -> Result<Response, Problem> {
    let erased = api.app.identity()?.users.erase(&ctx, &path.user, query.revoke_api_keys).await?;
    Ok(Reply::json(StatusCode::OK, &changed_user_body(&erased))?.done())
}
