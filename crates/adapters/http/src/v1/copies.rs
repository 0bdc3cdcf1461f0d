//! Copies and moves of a config to another key.

use super::outcome::{make, respond};
use crate::convert::transaction::transaction_answer;
use crate::extract::{ChangeContext, JsonBody, ProjectPath};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::CopyConfig;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::{ConfigKey, Revision};
use guardian_api::CopyBody;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![copy_config]
}

async fn copy_config(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let body: CopyBody = bytes.parse().await?;
    let request = CopyConfig {
        project: path.project,
        from: ConfigKey::parse(&body.from)?,
        to: ConfigKey::parse(&body.to)?,
        is_move: body.is_move,
        allows_new_buckets: body.allow_new_buckets,
        expected: body.expected_revision.map(Revision),
        message: change.message(body.message.as_deref())?,
    };

    let outcome =
        make!(api, project, change.with(&bytes), |ctx| api.app.transactions.copy(&ctx, request.clone()));
    respond(outcome, |changed| {
        let answer = transaction_answer(changed.revision.0, &changed.item);
        Ok(Reply::changed(StatusCode::OK, &answer, changed)?.done())
    })
}
