//! `guardian change undo`, `retry` and `confirm`: the changes that are made from an earlier request.

use super::action::Action;
use super::action::{ApplyArgs, IdArg};
use super::state_advice::advised;
use super::text::{page, print_status};
use crate::change::{ChangeArgs, ReviewArgs, WithRollout};
use crate::followed::{follow, is_due};
use crate::invocation::Invocation;
use crate::noun::rollout::note_still_running;
use crate::prompt::confirm;
use crate::readers::{ChangedConfigs, revision_of};
use crate::staging::{IgnoreArgs, RolloutTerms};
use clap::Args;
use guardian_client::Call;
use guardian_client::api::{ChangeRequestBody, Code, operations};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::warnings;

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

/// `guardian change confirm`.
#[derive(Args, Debug)]
pub struct ConfirmArgs {
    #[command(flatten)]
    start: ApplyArgs,
    /// Do not ask
    #[arg(short, long)]
    yes: bool,
}

pub async fn undo(invocation: &Invocation, args: &UndoArgs) -> Result {
    let id = args.request.id;
    let call = invocation.project()?.request(operations::undo_change(id));
    let made = invocation.make(call, &args.change).await;
    let Some(answer) = advised(invocation, id, "undo", made).await? else { return Ok(()) };
    let mut request: ChangeRequestBody = answer.json()?;
    if request.state == "aborted" {
        print_status(invocation, &request, "")?;
        note_still_running(invocation, &request);
        return Ok(());
    }
    let text = if request.ends.is_some() {
        "Ended the temporary change.".to_owned()
    } else {
        format!("Undid change request {id}.")
    };
    let printed = invocation.out.value(&request, &id.to_string(), || text);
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
    let old = args.start.request;
    let IgnoreArgs { ignore, ignore_route } = &args.ignored;
    let send = async |is_dry_run: bool| {
        let call = args
            .start
            .resubmission(invocation, operations::retry_change)?
            .query_if("dry_run", is_dry_run.then_some(true));
        let call = ignore.iter().fold(call, |call, name| call.query("ignore", name));
        let call = ignore_route.iter().fold(call, |call, name| call.query("ignore_route", name));
        let made = call.json::<ChangeRequestBody>().await.map_err(Failure::from);
        advised(invocation, old.id, "retry", made).await
    };
    resubmit(invocation, &args.start, "Retried", send).await
}

/// Shows the proposal, asks, and then goes on as with a change of the caller.
pub async fn confirm_proposal(invocation: &Invocation, args: &ConfirmArgs) -> Result {
    let proposal = args.start.request;
    let send = async |is_dry_run: bool| {
        let call = args
            .start
            .resubmission(invocation, operations::confirm_change)?
            .query_if("dry_run", is_dry_run.then_some(true));
        call.json::<ChangeRequestBody>().await.map_err(Failure::from).map_err(|failure| match failure.code {
            Some(Code::NotApprover) => failure.advise("sign in as a user: guardian login"),
            Some(Code::ChangeStale) => failure.advise("ask the assistant to propose it again"),
            _ => failure,
        })
    };

    // A refusal comes before the question.
    warnings::silently(send(true)).await?;
    let shown = invocation.project()?.change_request(proposal.id).await?;
    invocation.out.remark(&page(invocation, &shown)?)?;
    confirm(&format!("Confirm change request {} as your own change?", proposal.id), args.yes)?;

    resubmit(invocation, &args.start, "Confirmed", send).await
}

/// Makes a request with the content of another, and starts it unless it needs an approval. `send` makes the request, or
/// its dry run, and `verb` begins the last message.
async fn resubmit(
    invocation: &Invocation,
    start: &ApplyArgs,
    verb: &str,
    send: impl AsyncFn(bool) -> Result<ChangeRequestBody>,
) -> Result {
    let rollout = RolloutTerms { wait_timeout: start.limit.duration(), ..RolloutTerms::default() };
    let review = ReviewArgs { wait: start.wait, rollout, ..ReviewArgs::default() };
    let tried = warnings::silently(send(true)).await?;
    let request = send(false).await?;
    if !(tried.ready && is_due(&tried.impact)) {
        return invocation.proposed(request, &review).await;
    }

    let applied = Box::pin(follow(invocation, request, &review)).await?;
    let id = applied.id.to_string();
    invocation.out.value(&applied, &id, || format!("{verb} change request {} as {id}.", start.request.id))
}

impl ApplyArgs {
    /// The call that makes a new request from this one.
    fn resubmission(&self, invocation: &Invocation, action: Action) -> Result<Call<ChangeRequestBody>> {
        let call = invocation.project()?.request(action(self.request.id));
        Ok(call.query("apply", if self.wait { "when_ready" } else { "if_ready" }))
    }
}
