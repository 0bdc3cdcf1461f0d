//! Copies and moves of a config to another key.

use super::outcome::{make, respond};
use crate::convert::transaction::transaction_answer;
use crate::extract::{ChangeContext, JsonBody, ProjectPath};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::CopyConfig;
use axum::extract::State;
use axum::response::Response;
use domain::{ConfigKey, Revision};
use guardian_api::{CopyBody, TransactionAnswer};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(copy_config))
}

refusals! {
    CopyRefusals: COMMON, CHANGE, BODY, IN_ENVIRONMENT, LAYERS, &[Code::ConfigNotFound, Code::HistoryPruned,
        Code::QuotaExceeded, Code::TooManyChanges, Code::UnknownSchema, Code::VersionConflict];
}

/// Copy or move a config
///
/// Writes the config's layers in all environments under a new key, with their bindings, as one transaction. With
/// `move`, it also deletes the old key. The history stays with the old key. Requires the permission to read both keys
/// in every environment, and to change each layer. Secret values are sealed again, which requires `config:secret:read`.
#[utoipa::path(post, path = "/api/v1/projects/{project}/copies", tag = "configs",
    params(ProjectPath),
    request_body = CopyBody,
    responses((status = 200, description = "The written and the deleted layers", body = TransactionAnswer), CopyRefusals))]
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
