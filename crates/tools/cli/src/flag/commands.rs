//! `guardian flag set`, `on`, `kill` and `disable`: their arguments, and the warnings and advice around the change.

use super::change::{ChangedFlagArgs, FlagChange};
use super::edit::{FlagEdit, FlagEditArgs};
use super::obstacles;
use crate::config::suggest;
use crate::invocation::Invocation;
use crate::key_rollout::KeyRollout;
use clap::Args;
use guardian_client::api::Code;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::{exit, warnings};

/// The warning with which the server names an environment that a change of a flag does not reach.
const CHANGE_MISSED: &str = "change_missed";

/// `guardian flag set`.
#[derive(Args, Debug)]
pub struct SetArgs {
    #[command(flatten)]
    edit: FlagEditArgs,
    #[command(flatten)]
    flag: ChangedFlagArgs,
}

/// `guardian flag kill` and `off`.
#[derive(Args, Debug)]
pub struct KillArgs {
    /// The variant that everyone gets. Default: the one named off, or else the one that is false
    #[arg(long, value_name = "NAME")]
    variant: Option<String>,
    #[command(flatten)]
    flag: ChangedFlagArgs,
}

/// Serves one variant of an existing flag to everyone.
pub async fn kill(invocation: &Invocation, KillArgs { variant, flag }: KillArgs) -> Result {
    let Err(failure) = switch(invocation, &flag, FlagEdit::kill(variant)).await else { return Ok(()) };
    match failure.code {
        Some(Code::ConfigNotFound) => kill_candidate(invocation, &flag, failure).await,
        Some(Code::ChangeBreaksDocuments) => {
            Err(failure.advise("if another environment overrides the rule, kill the flag there first"))
        }
        Some(Code::ApprovalRequired) => Err(with_quick_way(failure)),
        _ => Err(failure),
    }
}

/// A flag that only a rollout has brought has no stable document to kill, so the kill aborts that rollout.
async fn kill_candidate(invocation: &Invocation, flag: &ChangedFlagArgs, missing: Failure) -> Result {
    let key = &flag.key;
    let Some(rollout) = KeyRollout::find(invocation, key).await else { return Err(missing) };
    if !rollout.yields_to(&flag.change) {
        let id = rollout.id;
        return Err(missing.advise(format!(
            "it is only a candidate so far; to stop its rollout: guardian change undo {id}"
        )));
    }

    let result = format!("{key} existed only there, so applications use the default in their code.");
    rollout.abort(&flag.change, &format!("{key} was killed"), &result).await
}

/// Adds to the refusal of a policy how a kill gets through at once.
fn with_quick_way(refusal: Failure) -> Failure {
    const AT_ONCE: &str = "to kill the flag at once, repeat the command with --emergency REASON";
    let problem = refusal.problem.as_deref().filter(|problem| !problem.other.contains_key("automatic"));
    let of_stages =
        problem.filter(|problem| problem.other.get("approvals_needed").is_some_and(|needed| needed == 0));

    match of_stages.and_then(|problem| problem.environment.clone()) {
        Some(environment) => refusal.advise(format!(
            "{AT_ONCE}; to roll the kill out, with --propose --wait. An automatic policy lets a kill pass without \
             stages: guardian policy set {environment} --automatic --propose --wait"
        )),
        None => refusal.map_advice(|other| format!("{AT_ONCE}; {other}")),
    }
}

/// Changes an existing flag.
pub async fn switch(invocation: &Invocation, args: &ChangedFlagArgs, edit: FlagEdit) -> Result {
    let is_made = !args.change.dry_run && !args.change.review.proposes();
    if is_made && edit.begins_kill() {
        // The look at the result has the command to paste, and also follows a repeated kill, which changes nothing.
        warnings::omit(CHANGE_MISSED);
    }
    if edit.ends_kill() {
        warnings::omit("kill_ended");
    }
    let change = FlagChange { invocation, environment: invocation.environment()?, args, edit };
    let done = change.update().await.map_err(|failure| match failure.code {
        Some(Code::ConfigNotFound) => {
            failure.advise("see the flags with `guardian flag list`; `guardian flag set` creates one")
        }
        _ => failure,
    });
    suggest(&change.environment, &args.key, done).await?;
    if is_made {
        return Box::pin(obstacles::warn(invocation, &args.key, change.edit.verb())).await;
    }
    if change.edit.begins_kill() && warnings::has_printed(CHANGE_MISSED) {
        let message =
            format!("this kill of {} does not reach the environments that are named above", args.key);
        return Err(Failure::new(exit::CONFLICT, message).advise("repeat the command for each, with --env"));
    }
    Ok(())
}

/// Creates or changes a flag.
pub async fn set(invocation: &Invocation, args: SetArgs) -> Result {
    let SetArgs { edit, flag: args } = args;
    let change =
        FlagChange { invocation, environment: invocation.environment()?, args: &args, edit: edit.read()? };
    let updated = change.update().await;
    let is_missing = matches!(&updated, Err(failure) if failure.code == Some(Code::ConfigNotFound));
    if !is_missing || args.if_version.is_some() {
        return suggest(&change.environment, &args.key, updated).await;
    }
    match change.create().await {
        // Another client has created the config meanwhile.
        Err(failure) if failure.code == Some(Code::VersionConflict) => change.update().await,
        created => created,
    }
}
