//! The search for a user's id by address. The address is no part of the path, because the audit records paths.

use crate::extract::{Caller, Query, UserIdQuery};
use crate::openapi::{COMMON, IDENTITY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use guardian_api::UserIdBody;
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(get_user_id))
}

refusals! {
    LookupRefusals: COMMON, IDENTITY, &[Code::UserNotFound];
}

/// Find the id of a user
///
/// Needs the permission to read users or members. A caller who may read and grant roles finds every user. For others,
/// an address that they may not see is unknown.
#[utoipa::path(get, path = "/api/v1/user-ids", tag = "users", params(UserIdQuery),
    responses((status = 200, description = "The id", body = UserIdBody), LookupRefusals))]
async fn get_user_id(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(query): Query<UserIdQuery>,
) -> Result<Response, Problem> {
    let id = api.app.identity()?.emails.user_id(&ctx, query.project.as_ref(), &query.email).await?;
    Ok(Reply::json(StatusCode::OK, &UserIdBody { id: id.to_string() })?.done())
}
