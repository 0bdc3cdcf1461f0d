//! Transactions of many changes.

use super::change::PlannedChange;
use crate::failure::{Failure, Result};
use guardian_client::api::TransactionBody;
use guardian_client::{Method, ProjectClient};

/// Maximum number of operations of a transaction.
const OPERATIONS_MAX: usize = 128;
/// Maximum size of the documents in a transaction. The server accepts bodies of 8 MiB.
const BYTES_MAX: usize = 6 * 1024 * 1024;

/// Splits the changes into transactions that the server accepts.
pub fn batches(configs: &[PlannedChange]) -> Vec<&[PlannedChange]> {
    let (mut batches, mut rest) = (Vec::new(), configs);
    while !rest.is_empty() {
        let mut bytes = 0;
        let fitting = rest.iter().take(OPERATIONS_MAX).take_while(|config| {
            bytes += config.bytes();
            bytes <= BYTES_MAX
        });
        // An oversized document is sent anyway, so that the server refuses it and gives the reason.
        let (batch, after) = rest.split_at(whole_keys(rest, fitting.count().max(1)));
        batches.push(batch);
        rest = after;
    }
    batches
}

/// The length of the next batch, at most `count`. If possible, the batch ends between two keys, so that the changes of
/// one key stay together.
fn whole_keys(configs: &[PlannedChange], count: usize) -> usize {
    let is_between = |end: &usize| {
        configs.get(*end).is_none_or(|next| configs.get(*end - 1).is_none_or(|last| last.key != next.key))
    };
    (1..=count).rev().find(is_between).unwrap_or(count)
}

/// Sends a batch as one transaction, or as a dry run. The failure names the file.
pub async fn transact(
    project: &ProjectClient,
    batch: &[PlannedChange],
    message: Option<&str>,
    dry_run: bool,
) -> Result {
    let operations = batch.iter().map(PlannedChange::operation).collect();
    let body = TransactionBody { operations, message: message.map(str::to_owned) };
    let call = project.call(Method::POST, &["transactions"]).query_if("dry_run", dry_run.then_some(true));
    let Err(error) = call.body(&body).send().await else { return Ok(()) };
    let at = error.problem().and_then(|problem| problem.operation).and_then(|at| usize::try_from(at).ok());
    let failure = Failure::from(error);
    Err(match at.and_then(|at| batch.get(at)) {
        Some(config) => failure.during(config.place()),
        None => failure,
    })
}
