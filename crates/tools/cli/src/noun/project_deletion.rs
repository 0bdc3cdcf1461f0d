//! `guardian project delete`. The server deletes no project that has configs, so those go first.

use super::dependants::DeletionTarget;
use super::whole;
use crate::change::ChangeArgs;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{counted, note};
use crate::prompt::confirm;
use clap::Args;
use guardian_client::api::{
    Code, ConfigItem, EnvironmentBody, ExpectedVersion, NoBody, TransactionBody, TransactionOperationBody,
    TransactionOperationKind, operations,
};
use guardian_client::{Call, ProjectClient};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;

/// Maximum number of operations in a transaction.
const OPERATIONS_MAX: usize = 2000;

#[derive(Args, Debug)]
pub struct DeleteArgs {
    /// Name of the project
    name: String,
    /// Delete its configs first. The command names what depends on the project, and asks
    #[arg(long)]
    with_configs: bool,
    /// Do not ask for confirmation
    #[arg(short, long, requires = "with_configs")]
    yes: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

pub(super) async fn run(invocation: &Invocation, args: DeleteArgs) -> Result {
    let DeleteArgs { name, change, .. } = &args;
    let project = invocation.client()?.project(name);
    let target = DeletionTarget { project: &project, environment: None };
    let call = project.request(operations::delete_project());
    if args.with_configs && !Box::pin(delete_configs(invocation, &target, &call, &args)).await? {
        return Ok(());
    }

    let done = |_: &NoBody| Confirmation::new(name, format!("Deleted the project {name}."));
    let deleted = Box::pin(target.explained(change, invocation.change(call, change, done))).await;
    deleted.map_err(|failure| match failure.code {
        Some(Code::ProjectNotEmpty) => failure.advise("to delete its configs too, add --with-configs"),
        _ => with_advice_for_one_user(failure),
    })
}

/// Checks the whole deletion, and then deletes the configs. Returns whether they are gone.
async fn delete_configs(
    invocation: &Invocation,
    target: &DeletionTarget<'_>,
    last_step: &Call<NoBody>,
    DeleteArgs { name, yes, change, .. }: &DeleteArgs,
) -> Result<bool> {
    // The server checks the permission before the configs, but the policies only after them.
    let is_for_later =
        |code| matches!(code, Some(Code::ProjectNotEmpty | Code::ApprovalRequired | Code::Frozen));
    match last_step.another().query("dry_run", true).send().await {
        Err(error) if !is_for_later(error.code()) => return Err(error.into()),
        _ => {}
    }

    let demands = target.demands().await?;
    let is_held = demands.is_frozen || (demands.needs_approval && !change.review.proposes());
    if is_held && change.review.emergency.is_none() && !change.dry_run {
        let held = Failure::new(exit::CONFLICT, "a policy holds the deletion, so nothing was deleted");
        return Err(demands.lines.into_iter().fold(held, Failure::detail).advise(
            "to ask for approvals, add --propose --wait. To pass a freeze, or if nobody else can approve, add --emergency REASON",
        ));
    }

    let transactions = deletions(target.project).await?;
    let configs = counted(&transactions.iter().map(Vec::len).sum::<usize>(), "config");
    target.lines().await.iter().for_each(|line| note(line));
    if !change.dry_run {
        confirm(&format!("Delete the project {name} with {configs} and all history, for good?"), *yes)?;
    }

    for operations in transactions {
        let body = TransactionBody { operations, message: change.message.clone() };
        let call = target.project.request(operations::transact(&body));
        // The body has the message already.
        let step = ChangeArgs { message: None, ..change.clone() };
        let is_made = invocation.make(call, &step).await.map_err(with_advice_for_one_user)?.is_some();
        if !is_made && !change.review.wait && !change.dry_run {
            note("Repeat the command once that request is applied.");
            return Ok(false);
        }
    }
    Ok(!change.dry_run)
}

/// The deletions of all layers, as transactions. The layers of a key go together, because one alone may break its schema.
async fn deletions(project: &ProjectClient) -> Result<Vec<Vec<TransactionOperationBody>>> {
    let mut by_key: BTreeMap<String, Vec<TransactionOperationBody>> = BTreeMap::new();
    for EnvironmentBody { name, .. } in
        whole(project.request(operations::list_environments())).pages().all().await?
    {
        let layers =
            whole(project.environment(&name).request(operations::list_configs())).query("layer", "own");
        for ConfigItem { meta, .. } in layers.pages().all().await? {
            let operation = TransactionOperationBody::new(
                TransactionOperationKind::Delete,
                &name,
                &meta.key,
                ExpectedVersion::Number(meta.version),
            );
            by_key.entry(meta.key).or_default().push(operation);
        }
    }

    let mut transactions: Vec<Vec<TransactionOperationBody>> = Vec::new();
    for layers in by_key.into_values() {
        match transactions.last_mut().filter(|last| last.len() + layers.len() <= OPERATIONS_MAX) {
            Some(last) => last.extend(layers),
            None => transactions.push(layers),
        }
    }
    Ok(transactions)
}

/// Proposing is of no use to somebody who works alone.
pub(super) fn with_advice_for_one_user(failure: Failure) -> Failure {
    if failure.code != Some(Code::ApprovalRequired) {
        return failure;
    }
    failure.advise(
        "to ask for approval, repeat the command with --propose; add --wait to wait for it. If nobody else can approve, \
         use --emergency REASON",
    )
}
