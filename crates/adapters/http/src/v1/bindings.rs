//! Binds many configs to a schema.

use super::outcome::{make, respond};
use crate::convert::config::bindings;
use crate::convert::transaction::transaction_answer;
use crate::extract::{BatchQuery, ChangeContext, EnvironmentPath, JsonBody, Query};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::BindConfigs;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::BindingsBody;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![bind_configs]
}

async fn bind_configs(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnvironmentPath,
    Query(batch): Query<BatchQuery>,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let body: BindingsBody = bytes.parse().await?;
    let message = change.message(body.message.as_deref())?;
    let (filter, binding) = bindings(body)?;
    let request = BindConfigs { environment: path.id(), filter, binding, portion: batch.portion()?, message };
    let outcome =
        make!(api, project, change.with(&bytes), |ctx| api.app.transactions.bind(&ctx, request.clone()));
    respond(outcome, |changed| {
        let answer = transaction_answer(changed.revision.0, &changed.item);
        Ok(Reply::changed(StatusCode::OK, &answer, changed)?.done())
    })
}
