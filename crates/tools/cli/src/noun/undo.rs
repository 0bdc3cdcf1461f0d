//! `guardian change undo` and `guardian change retry`: what follows a request that has ended.

use super::change_request::{ApplyArgs, IdArg};
use super::rollout::note_still_running;
use super::state_advice::advised;
use crate::change::{ChangeArgs, ReviewArgs, WithRollout};
use crate::invocation::Invocation;
use crate::readers::{ChangedConfigs, revision_of};
use crate::staging::RolloutTerms;
use clap::Args;
use guardian_client::api::ChangeRequestBody;
use guardian_toolkit::failure::{Failure, Result};

/// `guardian change undo`.
#[derive(Args, Debug)]
pub struct UndoArgs {
    #[command(flatten)]
    request: IdArg,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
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

pub async fn retry(invocation: &Invocation, args: &ApplyArgs) -> Result {
    let rollout = RolloutTerms { wait_timeout: args.limit.duration(), ..RolloutTerms::default() };
    let review = ReviewArgs { wait: args.wait, rollout, ..ReviewArgs::default() };
    let attempt = async || {
        let made = args.request.post(invocation, "retry")?.json().await.map_err(Failure::from);
        invocation.proposed(advised(invocation, args.request.id, "retry", made).await?, &review).await
    };
    invocation.when_unlocked(&review, attempt).await
}
