//! Transactions, and rollbacks of environments.

use super::outcome::{make, respond};
use super::rollback::RollbackQuery;
use crate::convert::transaction::{check_prefix, steps, transaction_answer};
use crate::extract::{
    BatchQuery, ChangeContext, EnvironmentPath, JsonBody, ProjectPath, PruneQuery, Query, TransactionBytes,
};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::{RestoreEnvironment, Transact};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::Revision;
use guardian_api::{EnvironmentRollbackBody, TransactionBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![transact, rollback_environment]
}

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
