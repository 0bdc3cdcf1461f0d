//! Transactions, and rollbacks of environments.

use crate::convert::transaction::{step, transaction_answer};
use crate::extract::{ChangeContext, EnvironmentPath, JsonBody, ProjectPath, TransactionBytes};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::{RestoreEnvironment, Transact};
use axum::extract::State;
use axum::response::Response;
use domain::Revision;
use guardian_api::{EnvironmentRollback, TransactionAnswer, TransactionBody};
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
        Code::QuotaExceeded, Code::TooManyChanges, Code::UnknownSchema];
}

/// Execute a transaction
///
/// Applies all operations at one revision, or none. In a refusal, `operation` is the failed operation's index. With
/// `validation_failed`, each of the `errors` has the index of its operation. The body can have up to 8 MiB.
#[utoipa::path(post, path = "/api/v1/projects/{project}/transactions", tag = "configs", params(ProjectPath),
    request_body = TransactionBody,
    responses((status = 200, description = "The result of each operation", body = TransactionAnswer),
        TransactionRefusals))]
async fn transact(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: TransactionBytes,
) -> Result<Response, Problem> {
    let body: TransactionBody = bytes.parse()?;
    let steps = body.operations.into_iter().enumerate();
    let steps =
        steps.map(|(number, operation)| step(operation, number, &path.project)).collect::<Result<_, _>>()?;
    let request = Transact { steps, message: change.message(body.message.as_deref())? };
    let changed = api.app.transactions.transact(&change.with(&bytes), request).await?;
    let answer = transaction_answer(changed.revision.0, &changed.item);
    Ok(Reply::changed(StatusCode::OK, &answer, &changed)?.done())
}

/// Roll back an environment
///
/// In one transaction, returns all configs to their state at a revision. Configs that were created since then are
/// deleted, and those that were changed or deleted are restored. Each document must satisfy the current schema. At most
/// 128 configs may change. Use `dry_run=true` to see the effects first.
#[utoipa::path(post, path = "/api/v1/projects/{project}/environments/{environment}/rollback", tag = "configs",
    params(EnvironmentPath), request_body = EnvironmentRollback,
    responses((status = 200, description = "The result of each operation", body = TransactionAnswer),
        RollbackRefusals))]
async fn rollback_environment(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnvironmentPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: EnvironmentRollback = bytes.parse()?;
    let request = RestoreEnvironment {
        id: path.id(),
        to_revision: Revision(body.to_revision),
        message: change.message(body.message.as_deref())?,
    };
    let changed = api.app.transactions.restore(&change.with(&bytes), request).await?;
    let answer = transaction_answer(changed.revision.0, &changed.item);
    Ok(Reply::changed(StatusCode::OK, &answer, &changed)?.done())
}
