//! Transactions of many changes.

use super::change::PlannedChange;
use super::plan::Plan;
use crate::change_call::is_automatic;
use guardian_client::api::{
    Code, DocumentFailureBody, ImpactBody, ProblemBody, TransactionAnswer, TransactionBody, operations,
};
use guardian_client::{ApiResponse, Call, Error, ProjectClient, ProposalOptions};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::warnings;

/// Maximum size of the documents in a transaction.
const DOCUMENT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Maximum number of operations in a transaction.
const OPERATIONS_MAX: usize = 2000;
/// Maximum size of the operations. The body may have 10 MiB, including the message.
const BODY_BYTES_MAX: usize = 10 * 1024 * 1024 - 4096;

/// Splits the changes into transactions that the server accepts.
pub fn batches(configs: &[PlannedChange]) -> Vec<&[PlannedChange]> {
    let mut batches = Vec::new();
    let mut rest = configs;
    while !rest.is_empty() {
        let mut documents = 0;
        let mut body = 0;
        let fitting = rest.iter().take(OPERATIONS_MAX).take_while(|config| {
            documents += config.document_bytes();
            body += config.bytes();
            documents <= DOCUMENT_BYTES_MAX && body <= BODY_BYTES_MAX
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

/// The call that sends a batch as one transaction.
pub fn transaction(
    project: &ProjectClient,
    batch: &[PlannedChange],
    message: Option<&str>,
) -> Call<TransactionAnswer> {
    project.request(operations::transact(&body(batch, message))).query("prune", true)
}

impl Plan {
    /// Makes a dry run of a batch, and returns its impact. The failure names the file.
    pub(super) async fn try_batch(
        &self,
        project: &ProjectClient,
        batch: &[PlannedChange],
    ) -> Result<Option<ImpactBody>> {
        let answer =
            check_call(self.allowing(transaction(project, batch, None)).query("dry_run", true)).await;
        answer.and_then(|answer| answer.impact()).map_err(|error| failure(error, batch))
    }
}

/// Sends a call that changes nothing. Prints the warnings of its impact, which has more of them than the headers.
pub async fn check_call<Response>(call: Call<Response>) -> std::result::Result<ApiResponse, Error> {
    let response = warnings::silently(Box::pin(send_or_propose(call))).await?;
    if let Some(impact) = response.impact()? {
        for warning in &impact.warning_details {
            warnings::print(&warning.code, &warning.message);
        }
    }
    Ok(response)
}

/// Checks the change as a proposal if the caller may not make it, or if `apply` would wait for its lock.
async fn send_or_propose<Response>(call: Call<Response>) -> std::result::Result<ApiResponse, Error> {
    let proposal = call.another().as_proposal(&ProposalOptions::default());
    match call.send().await {
        Err(refusal) if refusal.code() == Some(Code::Forbidden) => {
            proposal.send().await.map_err(|error| match error.code() {
                Some(Code::Forbidden) => refusal,
                _ => error,
            })
        }
        Err(refusal) if refusal.code() == Some(Code::RolloutInProgress) => {
            proposal.send().await.ok().filter(is_automatic).ok_or(refusal)
        }
        answer => answer,
    }
}

pub fn body(batch: &[PlannedChange], message: Option<&str>) -> TransactionBody {
    let operations = batch.iter().map(PlannedChange::operation).collect();
    TransactionBody { operations, message: message.map(str::to_owned) }
}

/// The failure of a batch, with the file of the operation that was refused.
pub fn failure(mut error: Error, batch: &[PlannedChange]) -> Failure {
    if let Error::Refused(problem) = &mut error {
        name_configs(problem, batch);
    }
    let at = error.problem().and_then(|problem| problem.operation).and_then(|at| usize::try_from(at).ok());
    let is_rename = error.problem().is_some_and(|problem| problem.allow.as_deref() == Some("new_buckets"));
    let mut failure = Failure::from(error);
    if is_rename {
        failure = failure
            .advise("give the file its old name; or to rename the flag anyway, add --allow-new-buckets");
    }
    match at.and_then(|at| batch.get(at)) {
        Some(config) => failure.during(config.place()),
        None => failure,
    }
}

/// Puts the names of configs in a refusal that only has the numbers of operations.
fn name_configs(problem: &mut ProblemBody, batch: &[PlannedChange]) {
    let config = |operation: Option<u64>| batch.get(usize::try_from(operation?).ok()?);
    let errors = problem.errors.as_deref().unwrap_or_default();
    let failures = errors.chunk_by(|a, b| a.operation == b.operation).map(|errors| {
        let PlannedChange { environment, key, .. } = config(errors.first()?.operation)?;
        Some(DocumentFailureBody {
            environment: environment.clone(),
            key: key.clone(),
            version: 0,
            layers: None,
            errors: errors.to_vec(),
        })
    });
    if let Some(failures) = failures.collect::<Option<Vec<_>>>().filter(|failures| failures.len() > 1) {
        problem.failures = Some(failures);
        problem.errors = None;
        problem.operation = None;
    } else if let Some(config) = config(problem.operation) {
        problem.environment.get_or_insert_with(|| config.environment.clone());
        problem.key.get_or_insert_with(|| config.key.clone());
    }
}
