//! The export and the erasure of a user's data.

use crate::convert::audit::audit_record_body;
use crate::convert::user::{changed_user_body, made_keys_body, user_body};
use crate::extract::{Caller, PageQuery, Query, RevokeKeysQuery, UserPath};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::times::rfc3339;
use application::RequestContext;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::{Revision, UserId};
use guardian_api::{PersonalDataBody, PersonalFactBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![export_own_data, export_user_data, erase_user]
}

async fn export_own_data(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    export(&api, &ctx, None, &page).await
}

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

async fn erase_user(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: UserPath,
    Query(query): Query<RevokeKeysQuery>,
) -> Result<Response, Problem> {
    let erased = api.app.identity()?.users.erase(&ctx, &path.user, query.revoke_api_keys).await?;
    Ok(Reply::json(StatusCode::OK, &changed_user_body(&erased))?.done())
}
