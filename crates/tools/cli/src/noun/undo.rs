//! `guardian change undo` and `guardian change retry`: what follows a request that has ended.

use super::change_request::{ApplyArgs, IdArg};
use super::rollout::note_still_running;
use super::state_advice::advised;
use crate::automatic::{AutomaticRollout, is_due};
use crate::change::{ChangeArgs, ReviewArgs, WithRollout};
use crate::invocation::Invocation;
use crate::readers::{ChangedConfigs, revision_of};
use crate::staging::{IgnoreArgs, RolloutTerms};
use clap::Args;
use guardian_client::api::ChangeRequestBody;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::{exit, warnings};

/// `guardian change undo`.
#[derive(Args, Debug)]
pub struct UndoArgs {
    #[command(flatten)]
    request: IdArg,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

/// `guardian change retry`.
#[derive(Args, Debug)]
pub struct RetryArgs {
    #[command(flatten)]
    start: ApplyArgs,
    #[command(flatten)]
    ignored: IgnoreArgs,
}

pub async fn undo(invocation: &Invocation, args: &UndoArgs) -> Result {
    let id = args.request.id;
    let made = invocation.make(args.request.post(invocation, "undo")?, &args.change).await;
    let Some(answer) = advised(invocation, id, "undo", made).await? else { return Ok(()) };
    let mut request: ChangeRequestBody = answer.json()?;
    let printed = invocation.out.value(&request, &id.to_string(), || format!("Undid change request {id}."));
    // The undo has changed the same configs, at its own revision.
    request.applied_revision = revision_of(&answer);
    let review = &args.change.review;
    let Some(changed) = ChangedConfigs::of_request(&request).filter(|_| review.wait) else {
        note_still_running(invocation, &request);
        return printed;
    };
    invocation.await_readers(review, &changed, printed).await
}

pub async fn retry(invocation: &Invocation, args: &RetryArgs) -> Result {
    let rollout = RolloutTerms { wait_timeout: args.start.limit.duration(), ..RolloutTerms::default() };
    let review = ReviewArgs { wait: args.start.wait, rollout, ..ReviewArgs::default() };
    invocation.when_unlocked(&review, async || Box::pin(attempt_retry(invocation, args, &review)).await).await
}

async fn attempt_retry(invocation: &Invocation, args: &RetryArgs, review: &ReviewArgs) -> Result {
    let old = args.start.request;
    let IgnoreArgs { ignore, ignore_route } = &args.ignored;
    let send = async |is_dry_run: bool| {
        let call = old.post(invocation, "retry")?.query_if("dry_run", is_dry_run.then_some(true));
        let call = ignore.iter().fold(call, |call, name| call.query("ignore", name));
        let call = ignore_route.iter().fold(call, |call, name| call.query("ignore_route", name));
        let made = call.json::<ChangeRequestBody>().await.map_err(Failure::from);
        advised(invocation, old.id, "retry", made).await
    };
    let tried = warnings::silently(send(true)).await?;
    if !(tried.ready && is_due(&tried.impact)) {
        return invocation.proposed(send(false).await?, review).await;
    }

    let rollout = AutomaticRollout::new(invocation, review)?;
    let applied = if let Some(id) = tried.locked_by {
        let mut lock =
            Failure::new(exit::CONFLICT, format!("the rollout of change request {id} locks this change"));
        lock.locked_by = Some(id);
        rollout.join(lock, Some(&tried.impact)).await?
    } else {
        rollout.run(send(false).await?).await?
    };
    let id = applied.id.to_string();
    invocation.out.value(&applied, &id, || format!("Retried change request {} as {id}.", old.id))
}
