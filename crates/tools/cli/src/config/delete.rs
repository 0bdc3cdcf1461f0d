//! `guardian delete` and `guardian undelete`.

use super::{existing, suggest, written};
use crate::change::{ChangeArgs, WithRollout};
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use crate::output::inert;
use crate::prompt::{confirm, is_terminal};
use clap::Args;
use futures_util::StreamExt as _;
use guardian_client::api::{
    BindingField, ConfigBody, ConfigPut, Document, LayerModeBody, NoBody, RollbackBody, operations,
};
use guardian_client::{Call, CallPrecondition, EnvironmentClient};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::warnings;

/// `guardian delete`.
#[derive(Args, Debug)]
pub struct DeleteArgs {
    /// Key of the config
    #[arg(add = complete::keys())]
    key: String,
    /// Hide the config that the environment inherits from its base
    #[arg(long)]
    hide: bool,
    /// Fail unless the config has this version
    #[arg(long, value_name = "N")]
    if_version: Option<u64>,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

/// `guardian undelete`.
#[derive(Args, Debug)]
pub struct UndeleteArgs {
    /// Key of the deleted config
    #[arg(add = complete::deleted_keys())]
    key: String,
    /// The version to restore. Default: the last one before the deletion
    #[arg(long, value_name = "N")]
    version: Option<u64>,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

/// Deletes a config.
pub async fn delete(invocation: &Invocation, args: DeleteArgs) -> Result {
    let environment = invocation.environment()?;
    let key = args.key;

    if args.hide {
        let body = ConfigPut {
            content: Document::from_value(&()).map_err(|error| Failure::usage(error.to_string()))?,
            mode: Some(LayerModeBody::Hide),
            schema: BindingField::Missing,
            inherit_schema: false,
            message: None,
        };
        let call =
            environment.request(operations::put_config(&key, &body)).precondition(existing(args.if_version));
        ask_if_in_use(&call, &args.change).await?;

        let done = |_: &ConfigBody| {
            Confirmation::new(
                &key,
                invocation
                    .hints
                    .complete(&format!("{key} is hidden. To show it again: guardian delete {key}")),
            )
        };
        let hidden = invocation.change_config(&key, call, &args.change, done).await;
        return suggest(&environment, &key, hidden).await;
    }

    let call = environment.request(operations::delete_config(&key)).precondition(existing(args.if_version));
    ask_if_in_use(&call, &args.change).await?;

    let done = |_: &NoBody| {
        Confirmation::new(
            &key,
            invocation.hints.complete(&format!("{key} is deleted. To restore it: guardian undelete {key}")),
        )
    };
    suggest(&environment, &key, invocation.change_config(&key, call, &args.change, done).await).await
}

/// At a terminal, asks before a key in use is removed at once. A script is never stopped, and gets the warning afterwards.
async fn ask_if_in_use<Response>(call: &Call<Response>, change: &ChangeArgs) -> Result {
    if !is_terminal() || change.dry_run || change.review.proposes() {
        return Ok(());
    }
    // The change itself reports whatever refuses its dry run.
    let tried = warnings::silently(call.another().query("dry_run", true).send()).await;
    let impact = tried.ok().and_then(|answer| answer.impact().ok().flatten());
    let mut found = impact.iter().flat_map(|impact| &impact.warning_details);
    match found.find(|warning| warning.code == "key_in_use") {
        Some(warning) => confirm(&format!("Warning: {}. Go on?", inert(&warning.message)), false),
        None => Ok(()),
    }
}

/// Restores a deleted config.
pub async fn undelete(invocation: &Invocation, args: UndeleteArgs) -> Result {
    let environment = invocation.environment()?;
    let key = args.key;
    let to_version = match args.version {
        Some(version) => version,
        None => last_version(&environment, &key).await?,
    };
    let call = environment.request(operations::rollback_config(&key, &RollbackBody::new(to_version)));
    let call = call.precondition(deleted(&environment, &key).await);
    invocation.change_config(&key, call, &args.change, written).await
}

/// The precondition for restoring a deleted config. Normally the config must be absent. But an environment that still
/// inherits the config from its base has it with version 0, so that version is required instead.
async fn deleted(environment: &EnvironmentClient, key: &str) -> CallPrecondition {
    match environment.config(key).await {
        Ok(config) if config.meta.inherited == Some(true) => CallPrecondition::Version(0),
        Ok(_) | Err(_) => CallPrecondition::Absent,
    }
}

/// The version before the deletion.
async fn last_version(environment: &EnvironmentClient, key: &str) -> Result<u64> {
    let mut history = environment.history(key);
    match history.next().await.transpose()? {
        Some(item) if item.kind == "delete" => {}
        Some(_) => return Err(Failure::new(exit::CONFLICT, format!("{key} is not deleted"))),
        None => return Err(Failure::new(exit::NOT_FOUND, format!("{key} has no history"))),
    }
    let pruned = || Failure::new(exit::NOT_FOUND, format!("the documents of {key} were pruned"));
    history.next().await.transpose()?.map(|item| item.version).ok_or_else(pruned)
}
