//! The search for a user's id by address. The address is no part of the path, because the audit records paths.

use crate::extract::{Caller, Query, UserIdQuery};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::UserIdBody;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![get_user_id]
}

async fn get_user_id(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(query): Query<UserIdQuery>,
) -> Result<Response, Problem> {
    let id = api.app.identity()?.emails.user_id(&ctx, query.project.as_ref(), &query.email).await?;
    Ok(Reply::json(StatusCode::OK, &UserIdBody { id: id.to_string() })?.done())
}
