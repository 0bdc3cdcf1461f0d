//! Binds many configs to a schema.

use super::outcome::{make, respond};
use crate::convert::config::bindings;
use crate::convert::transaction::transaction_answer;
use crate::extract::{BatchQuery, ChangeContext, EnvironmentPath, JsonBody, Query};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::BindConfigs;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{BindingsBody, TransactionAnswer};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(bind_configs))
}

refusals! {
    BindRefusals: COMMON, CHANGE, BODY, IN_ENVIRONMENT, LAYERS, &[Code::QuotaExceeded, Code::TooManyChanges,
        Code::UnknownSchema];
}

/// Bind configs to a schema
///
/// In one transaction, binds the configs that match `keys` or `prefixes`. Each document is validated. `null` as schema
/// removes the binding. Configs that already have the binding do not change and are not in the results. The same holds
/// for flags and segments that are not in `keys`. At most 2,000 configs and 8 MiB may change; see `batch` for more.
/// Needs read and write permission on all selected configs.
#[utoipa::path(post, path = "/api/v1/projects/{project}/environments/{environment}/bindings", tag = "configs",
    params(EnvironmentPath, BatchQuery), request_body = BindingsBody,
    responses((status = 200, description = "The result of each operation", body = TransactionAnswer), BindRefusals))]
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
