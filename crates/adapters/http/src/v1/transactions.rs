//! Transactions, and rollbacks of environments.

use super::outcome::{make, respond};
use super::rollback::RollbackQuery;
use crate::convert::transaction::{check_prefix, steps, transaction_answer};
use crate::extract::{
    BatchQuery, ChangeContext, EnvironmentPath, JsonBody, ProjectPath, PruneQuery, Query, TransactionBytes,
};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::{RestoreEnvironment, Transact};
use axum::extract::State;
use axum::response::Response;
use domain::Revision;
use guardian_api::{EnvironmentRollbackBody, TransactionAnswer, TransactionBody};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(transact)).routes(routes!(rollback_environment))
}

refusals! {
    TransactionRefusals: COMMON, CHANGE, BODY, IN_ENVIRONMENT, LAYERS, &[Code::ConfigNotFound,
        Code::VersionConflict, Code::ConfigRepeated, Code::QuotaExceeded, Code::UnknownSchema];
    RollbackRefusals: COMMON, CHANGE, BODY, IN_ENVIRONMENT, LAYERS, &[Code::FutureRevision, Code::HistoryPruned,
        Code::NewerSecret, Code::QuotaExceeded, Code::TooManyChanges, Code::UnknownSchema, Code::VersionConflict];
}

/// Execute a transaction
///
/// Applies all operations at one revision, or none. In a refusal, `operation` is the failed operation's index. With
/// `validation_failed`, each of the `errors` has the index of its operation. The documents can have up to 8 MiB, and
/// the body 10 MiB.
#[utoipa::path(post, path = "/api/v1/projects/{project}/transactions", tag = "configs", params(ProjectPath, PruneQuery),
    request_body = TransactionBody,
    responses((status = 200, description = "The result of each operation", body = TransactionAnswer),
        TransactionRefusals))]
async fn transact(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    Query(prune): Query<PruneQuery>,
    bytes: TransactionBytes,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let converted = bytes
        .convert(move |body: TransactionBody| Ok((steps(body.operations, &path.project)?, body.message)));
    let (steps, message) = converted.await?;

    let request = Transact { steps, message: change.message(message.as_deref())? };
    let ctx = prune.added_to(change.with(&bytes));
    let outcome = make!(api, project, ctx, |ctx| api.app.transactions.transact(&ctx, request.clone()));
    respond(outcome, |changed| {
        let answer = transaction_answer(changed.revision.0, &changed.item);
        Ok(Reply::changed(StatusCode::OK, &answer, changed)?.done())
    })
}

/// Roll back an environment
///
/// In one transaction, returns all configs to their state at a revision. Configs that were created since then are
/// deleted, and those that were changed or deleted are restored. Kills and newer secrets stay. Each document must
/// satisfy the current schema. At most 2,000 configs and 8 MiB may change; see `batch` for more. Use `dry_run=true` to see the
/// effects first, and `expected_revision` to make exactly those changes.
#[utoipa::path(post, path = "/api/v1/projects/{project}/environments/{environment}/rollback", tag = "configs",
    params(EnvironmentPath, BatchQuery, RollbackQuery), request_body = EnvironmentRollbackBody,
    responses((status = 200, description = "The result of each operation", body = TransactionAnswer),
        RollbackRefusals))]
async fn rollback_environment(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnvironmentPath,
    Query(batch): Query<BatchQuery>,
    Query(query): Query<RollbackQuery>,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let body: EnvironmentRollbackBody = bytes.parse().await?;
    check_prefix(body.prefix.as_deref())?;

    let request = RestoreEnvironment {
        id: path.id(),
        to_revision: Revision(body.to_revision),
        prefix: body.prefix.unwrap_or_default(),
        expected: body.expected_revision.map(Revision),
        portion: batch.portion()?,
        secrets: query.secrets(),
        message: change.message(body.message.as_deref())?,
    };

    let outcome =
        make!(api, project, change.with(&bytes), |ctx| api.app.transactions.restore(&ctx, request.clone()));
    respond(outcome, |changed| {
        let answer = transaction_answer(changed.revision.0, &changed.item);
        Ok(Reply::changed(StatusCode::OK, &answer, changed)?.done())
    })
}
