//! `guardian change`: change requests and their rollouts.

mod action;
mod list;
mod state_advice;
mod submit;
mod text;
mod undo;

use super::rollout::{self, FollowArgs, SteeringVerb, wait};
use crate::invocation::Invocation;
use crate::output::{note, request_status};
use crate::prompt::{confirm, is_terminal};
use crate::proposal::{RequestWait, brief_request};
use crate::staging::warn_of_gaps;
use action::ApplyArgs;
use clap::{Args, Subcommand};
use guardian_client::Error;
use guardian_client::api::{ChangeRequestBody, Code, NewApprovalBody, NewCommentBody, operations};
use guardian_toolkit::advice;
use guardian_toolkit::failure::{Failure, Result};
use list::{ListArgs, table};
use submit::SubmitArgs;
use text::page;
use undo::{ConfirmArgs, RetryArgs, UndoArgs};

pub use action::{ActionArgs, IdArg, act};
pub use text::{print_status, state, targets};

/// `guardian change`.
#[derive(Debug, Subcommand)]
pub enum ChangeRequestVerb {
    /// List the change requests of the project, newest first. With --env, those that reach that environment
    #[command(after_help = "Example: guardian change list --state all --env prod")]
    List(ListArgs),
    /// List the requests that wait for your approval or confirmation, in all projects
    #[command(after_help = "Example: guardian change inbox")]
    Inbox,
    /// Show a request with its plan, progress, checks, diffs and comments
    #[command(visible_alias = "get", after_help = "Example: guardian change show 7")]
    Show(IdArg),
    /// Propose changes to several configs, as the operations of a transaction
    ///
    /// Other commands propose their change with --propose.
    #[command(after_help = "Example: guardian change submit @release.yaml -m 'the sale' --wait")]
    Submit(Box<SubmitArgs>),
    /// Show a request, and approve exactly what was shown
    #[command(after_help = "Example: guardian change approve 7")]
    Approve(ApproveArgs),
    /// Show the proposal of an assistant, and make it your own change
    ///
    /// It becomes a new request of yours, which starts unless it needs an approval. Under an automatic policy, the command
    /// follows the rollout. To refuse the proposal, use `guardian change reject`.
    #[command(after_help = "Example: guardian change confirm 7")]
    #[command(mut_arg("wait", |wait| wait.help("Wait for the approvals, and follow the rollout")))]
    Confirm(ConfirmArgs),
    /// Apply an approved request, or start its rollout
    #[command(after_help = "Example: guardian change apply 7")]
    #[command(mut_arg("wait_timeout", |limit| limit.requires("wait")))]
    Apply(ApplyArgs),
    /// Refuse a request
    #[command(after_help = "Example: guardian change reject 7 -m 'not before the sale'")]
    Reject(ActionArgs),
    /// Take back a request of yours
    #[command(after_help = "Example: guardian change withdraw 7")]
    Withdraw(ActionArgs),
    /// Add a comment to a request
    #[command(after_help = "Example: guardian change comment 7 'Is 20 enough for the sale?'")]
    Comment(CommentArgs),
    /// Let a request start once it is approved and has its turn, and follow it
    ///
    /// The request starts even if this command is interrupted. The exit status is 0 if the request was applied, 10 if it was rejected
    /// or withdrawn, 11 if it has expired, 12 if it is stale, and 13 if its rollout was aborted or its guard has found a
    /// failure.
    #[command(after_help = "Example: guardian change wait 7")]
    Wait(WaitArgs),
    /// Show the progress of a request until it ends, without applying it
    ///
    /// The exit status is that of `guardian change wait`.
    #[command(after_help = "Example: guardian change follow 7")]
    Follow(FollowArgs),
    #[command(flatten)]
    Steer(SteeringVerb),
    /// Take a change back: stop its rollout, or return its values to what they were
    ///
    /// During the rollout and its guard, this needs no approval, and neither does the early end of a temporary change. At
    /// other times it is an ordinary change. Later changes to other values stay. It fails if one of its own values has
    /// changed since.
    #[command(after_help = "Example: guardian change undo 7 -m 'the queue grows'")]
    Undo(Box<UndoArgs>),
    /// Submit the content of an aborted request again, and start it unless it needs an approval
    ///
    /// The new request keeps the plan, the waivers, the reason, and the times that are still ahead. Under an automatic
    /// policy, the command follows the rollout. --ignore and --ignore-route add to what the plan ignores.
    #[command(after_help = "Example: guardian change retry 7 --wait")]
    #[command(mut_arg("wait", |wait| wait.help("Wait for the approvals, and follow the rollout")))]
    Retry(RetryArgs),
}

/// `guardian change approve`.
#[derive(Args, Debug)]
pub struct ApproveArgs {
    #[command(flatten)]
    request: IdArg,
    /// The digest of the request that you have reviewed. The command then shows nothing and does not ask
    #[arg(long, value_name = "SHA256")]
    digest: Option<String>,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

/// `guardian change comment`.
#[derive(Args, Debug)]
pub struct CommentArgs {
    #[command(flatten)]
    request: IdArg,
    /// Text of the comment
    text: String,
}

/// `guardian change wait`.
#[derive(Args, Debug)]
pub struct WaitArgs {
    #[command(flatten)]
    follow: FollowArgs,
    /// Only wait until another user or the cluster has applied the request
    #[arg(long)]
    no_apply: bool,
}

pub async fn run(invocation: &Invocation, command: ChangeRequestVerb) -> Result {
    let out = &invocation.out;
    match command {
        ChangeRequestVerb::List(args) => list::list(invocation, args).await,
        ChangeRequestVerb::Inbox => {
            let call = invocation.request(operations::list_inbox())?;
            let mut requests = call.clone().pages().all().await?;
            requests.extend(call.query("select", "to_confirm").pages().all().await?);
            out.list(&requests, &table("change requests wait for your approval", true))
        }
        ChangeRequestVerb::Show(IdArg { id }) => {
            let request = invocation.project()?.change_request(id).await?;
            if out.is_text() {
                return out.long_text(&page(invocation, &request)?);
            }
            out.value(&request, &id.to_string(), String::new)
        }
        ChangeRequestVerb::Submit(args) => submit::submit(invocation, *args).await,
        ChangeRequestVerb::Approve(args) => approve(invocation, args).await,
        ChangeRequestVerb::Confirm(args) => Box::pin(undo::confirm_proposal(invocation, &args)).await,
        ChangeRequestVerb::Apply(ApplyArgs { request: IdArg { id }, wait, limit }) => {
            let project = invocation.project()?;
            // Only a request that lacks nothing but its turn waits for it.
            let waits = wait && brief_request(&project, id).await?.ready;
            let call = project
                .request(operations::apply_change(id))
                .query_if("apply", waits.then_some("when_ready"));
            let request: ChangeRequestBody = call.json().await.map_err(|error| unapplied(error, id))?;

            if request.state == "open" {
                note(&format!("Change request {id} {}.", request_status(&request)));
            }
            warn_of_gaps(&invocation.hints, &project, &request).await;

            // An aborted request goes through the wait even without --wait, because that gives it its exit status.
            if !wait && request.state != "aborted" {
                return print_status(invocation, &request, "");
            }
            RequestWait::new(invocation, project, request, limit.duration()).run().await
        }
        ChangeRequestVerb::Steer(command) => rollout::steer(invocation, command).await,
        ChangeRequestVerb::Undo(args) => undo::undo(invocation, &args).await,
        ChangeRequestVerb::Retry(args) => undo::retry(invocation, &args).await,
        ChangeRequestVerb::Reject(args) => act(invocation, args, operations::reject_change).await,
        ChangeRequestVerb::Withdraw(args) => act(invocation, args, operations::withdraw_change).await,
        ChangeRequestVerb::Comment(CommentArgs { request, text }) => {
            let call = invocation
                .project()?
                .request(operations::comment_change(request.id, &NewCommentBody::new(text)));
            let id = request.id.to_string();
            let request: ChangeRequestBody = call.json().await?;
            out.value(&request, &id, || format!("Added the comment to change request {id}."))
        }
        ChangeRequestVerb::Wait(WaitArgs { follow, no_apply }) => wait(invocation, follow, !no_apply).await,
        ChangeRequestVerb::Follow(args) => wait(invocation, args, false).await,
    }
}

async fn approve(invocation: &Invocation, args: ApproveArgs) -> Result {
    let id = args.request.id;
    let digest = if let Some(digest) = args.digest {
        digest
    } else {
        let request = invocation.project()?.change_request(id).await?;
        invocation.out.remark(&page(invocation, &request)?)?;
        confirm(&format!("Approve change request {id}?"), args.yes).map_err(|failure| {
            let command = format!("guardian change approve {id} --digest {}", request.digest);
            if is_terminal() {
                failure
            } else {
                failure.advise(format!("to approve what is shown: {command}"))
            }
        })?;
        request.digest
    };
    let call = invocation.project()?.request(operations::approve_change(id, &NewApprovalBody::new(digest)));
    let approved = call.json().await.map_err(Failure::from).map_err(|failure| match failure.code {
        Some(Code::ChangeStale) => failure.advise(advice::of_stale(id)),
        _ => failure,
    })?;
    print_status(invocation, &approved, "Approved. ")
}

/// Replaces the advice that is meant for a change which is not a request yet.
fn unapplied(error: Error, id: u64) -> Failure {
    if let Some(advice) = advice::of_locked_request(&error, id) {
        return Failure::from(error).advise(advice);
    }
    let failure = Failure::from(error);
    let wait = format!("to apply it as soon as possible: guardian change wait {id}");
    match failure.code {
        Some(Code::ApprovalRequired) => {
            failure.advise(format!("ask another user to run `guardian change approve {id}`; {wait}"))
        }
        Some(Code::Frozen) => failure.advise(wait),
        Some(Code::PlanTooLoose) => {
            failure.advise(format!("the author can propose it again with --replaces {id}"))
        }
        Some(Code::ContractViolated) => {
            failure.advise(format!("the author can propose it again with --replaces {id} --waive CONSUMER"))
        }
        Some(Code::ChangeStale) => failure.advise(advice::of_stale(id)),
        _ => failure,
    }
}
