//! `guardian change undo` and `guardian change retry`: what follows a request that has ended.

use super::change_request::IdArg;
use super::rollout::note_still_running;
use crate::change::{ChangeArgs, ReviewArgs, WithRollout};
use crate::invocation::Invocation;
use crate::readers::{ChangedConfigs, revision_of};
use crate::staging::{RolloutTerms, WaitLimitArg};
use clap::Args;
use guardian_client::api::{ChangeRequestBody, Code};
use guardian_toolkit::failure::{Failure, Result};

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
#[command(mut_arg("wait_timeout", |limit| limit.requires("wait")))]
pub struct RetryArgs {
    #[command(flatten)]
    request: IdArg,
    /// Wait for the approvals, and follow the rollout
    #[arg(long)]
    wait: bool,
    #[command(flatten)]
    limit: WaitLimitArg,
}

pub async fn undo(invocation: &Invocation, args: &UndoArgs) -> Result {
    let id = args.request.id;
    let made = invocation.make(args.request.post(invocation, "undo")?, &args.change).await;
    let Some(answer) = made.map_err(|failure| advised(failure, id))? else { return Ok(()) };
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
    let rollout = RolloutTerms { wait_timeout: args.limit.duration(), ..RolloutTerms::default() };
    let review = ReviewArgs { wait: args.wait, rollout, ..ReviewArgs::default() };
    let attempt = async || {
        let made = args.request.post(invocation, "retry")?.json().await;
        invocation.proposed(made.map_err(|error| advised(error.into(), args.request.id))?, &review).await
    };
    invocation.when_unlocked(&review, attempt).await
}

fn advised(failure: Failure, id: u64) -> Failure {
    match failure.code {
        Some(Code::ChangeStale) => failure
            .advise(format!("see what it changed with `guardian change show {id}`, and make a new change")),
        Some(Code::RolloutState | Code::ChangeClosed) => {
            failure.advise(format!("see its state: guardian change show {id}"))
        }
        _ => failure,
    }
}
