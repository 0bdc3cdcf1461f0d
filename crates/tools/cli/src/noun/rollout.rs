//! `guardian rollout`: shows and steers the rollouts of configs. A rollout has the id of its change request.

use super::change_request::{ActionArgs, IdArg, act, print_status, state, targets};
use super::whole;
use crate::invocation::Invocation;
use crate::output::{
    ListTable, RolloutView, actor_name, ago, inert, is_in_progress, note, request_status, rollout_page,
};
use crate::proposal::{RequestWait, brief_request};
use crate::staging::{WaitLimitArg, warn_of_gaps};
use clap::{Args, Subcommand};
use futures_util::{StreamExt as _, TryStreamExt as _};
use guardian_client::api::{ChangeRequestBody, operations};
use guardian_toolkit::failure::Result;
use std::future::ready;

/// `guardian rollout`.
#[derive(Debug, Subcommand)]
pub enum RolloutVerb {
    /// List the rollouts and guards in progress, with what each waits for. With --env, those that reach that environment
    #[command(after_help = "Example: guardian rollout list --all")]
    List(RolloutListArgs),
    /// Show the stages of a rollout, what it waits for or why it stopped, and the evidence that does not pass
    ///
    /// `guardian change show` also has the plan, the diffs, and the values of all measures, signals and checks.
    #[command(visible_alias = "get", after_help = "Example: guardian rollout show 7")]
    Show(IdArg),
    /// Follow a rollout and its guard to the end, without starting it
    ///
    /// The exit status is that of `guardian change wait`.
    #[command(after_help = "Example: guardian rollout wait 7")]
    Wait(FollowArgs),
    #[command(flatten)]
    Steer(SteeringVerb),
}

/// The verbs that `guardian rollout` and `guardian change` share.
#[derive(Debug, Subcommand)]
pub enum SteeringVerb {
    /// Keep a rollout in its stage. A failure still aborts it
    #[command(after_help = "Example: guardian change pause 7 -m 'looking at the latency'")]
    Pause(ActionArgs),
    /// Continue a paused rollout
    #[command(after_help = "Example: guardian change resume 7")]
    Resume(ActionArgs),
    /// Release a manual stage after its bake time
    #[command(after_help = "Example: guardian change advance 7")]
    Advance(ActionArgs),
    /// End a rollout, and return its cohort to the stable configs
    #[command(after_help = "Example: guardian change abort 7 -m 'the latency has doubled'")]
    Abort(AbortArgs),
}

/// `guardian rollout list`.
#[derive(Args, Debug)]
pub struct RolloutListArgs {
    /// Also list the rollouts that have ended
    #[arg(long)]
    all: bool,
    /// Maximum number of rollouts
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: usize,
}

/// `guardian rollout abort`.
#[derive(Args, Debug)]
pub struct AbortArgs {
    #[command(flatten)]
    action: ActionArgs,
    /// Let all instances restart at once, instead of a few at a time. Also works after an abort or an undo
    #[arg(long)]
    now: bool,
}

/// A request to follow.
#[derive(Args, Debug)]
pub struct FollowArgs {
    #[command(flatten)]
    pub request: IdArg,
    #[command(flatten)]
    pub limit: WaitLimitArg,
}

pub async fn run(invocation: &Invocation, command: RolloutVerb) -> Result {
    match command {
        RolloutVerb::List(args) => list(invocation, args).await,
        RolloutVerb::Show(IdArg { id }) => {
            let whole = invocation.project()?.change_request(id).await?;
            let request = ChangeRequestBody { effects: None, comments: None, checks: None, ..whole };
            let link = invocation.target.console_url(&request.console_path)?;
            let text = rollout_page(&request, &targets(&request), &link, &invocation.hints);
            invocation.out.value(&request, &id.to_string(), || text)
        }
        RolloutVerb::Wait(args) => wait(invocation, args, false).await,
        RolloutVerb::Steer(command) => steer(invocation, command).await,
    }
}

pub async fn steer(invocation: &Invocation, command: SteeringVerb) -> Result {
    match command {
        SteeringVerb::Pause(args) => act(invocation, args, operations::pause_change).await,
        SteeringVerb::Resume(args) => act(invocation, args, operations::resume_change).await,
        SteeringVerb::Advance(args) => {
            let request = args.send(invocation, operations::advance_change, false).await?;
            print_status(invocation, &request, "Released the stage. ")
        }
        SteeringVerb::Abort(AbortArgs { action, now }) => {
            let request = action.send(invocation, operations::abort_change, now).await?;
            print_status(invocation, &request, "")?;
            note_still_running(invocation, &request);
            Ok(())
        }
    }
}

/// After an abort or an undo, names the instances that have not returned yet.
pub fn note_still_running(invocation: &Invocation, request: &ChangeRequestBody) {
    if let Some(line) = RolloutView::of(request, &invocation.hints).and_then(RolloutView::still_running) {
        note(&line);
        invocation.hint(&format!("To see them return: guardian change show {}", request.id));
    }
}

/// Follows a request to its end. With `applies`, also applies it once it is ready.
pub async fn wait(invocation: &Invocation, args: FollowArgs, applies: bool) -> Result {
    let project = invocation.project()?;
    let request = brief_request(&project, args.request.id).await?;
    if request.state == "open" && !request.stale {
        note(&format!("Change request {} {}.", request.id, request_status(&request)));
    }
    warn_of_gaps(&invocation.hints, &project, &request).await;
    let mut wait = RequestWait::new(invocation, project, request, args.limit.duration());
    wait.applies = applies;
    wait.run().await
}

async fn list(invocation: &Invocation, args: RolloutListArgs) -> Result {
    let project = invocation.project()?;
    let call = whole(project.request(operations::list_changes()));
    let requests = call.query_if("environment", invocation.target.explicit_environment()).pages();
    let is_listed =
        |request: &ChangeRequestBody| ready(is_in_progress(request) || args.all && request.stage.is_some());
    let mut rollouts: Vec<_> = requests.try_filter(is_listed).take(args.limit).try_collect().await?;
    // The items of a list have no progress.
    for request in rollouts.iter_mut().filter(|request| is_in_progress(request)) {
        *request = brief_request(&project, request.id).await?;
    }
    let what = if args.all { "rollouts" } else { "rollouts in progress" };
    let table = ListTable::new(what, "ID", |request: &ChangeRequestBody| request.id.to_string())
        .column("STATE", state)
        .column("CHANGES", targets)
        .minor_column("BY", |request| actor_name(&request.names, &request.created_by))
        .minor_column("WHEN", |request| ago(&request.created_at))
        .column("DETAIL", |request| match &request.rollout {
            Some(rollout) => inert(&rollout.detail),
            None => format!("It {}.", request_status(request)),
        });
    invocation.out.list(&rollouts, &table)
}
