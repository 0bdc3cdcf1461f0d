//! `guardian change`: change requests and their rollouts.

use super::first;
use super::rollout::{self, FollowArgs, SteeringVerb, wait};
use super::state_advice::advised;
use super::undo::{self, ConfirmArgs, RetryArgs, UndoArgs};
use crate::change::ReviewArgs;
use crate::config_reader::ConfigReader;
use crate::folder::server::KeyTrace;
use crate::invocation::Invocation;
use crate::output::{
    ListTable, actor_name, ago, guard_state, inert, needs_confirmation, note, request_page, request_status,
    stage_text,
};
use crate::prompt::{confirm, is_terminal};
use crate::proposal::{RequestWait, brief_request};
use crate::staging::{StagingArgs, WaitLimitArg, warn_of_gaps};
use crate::typed_document;
use clap::{Args, Subcommand};
use guardian_client::api::{ChangeRequestBody, Code, NewApprovalBody, NewChangeRequestBody, NewCommentBody};
use guardian_client::{Call, Error, Method};
use guardian_toolkit::advice;
use guardian_toolkit::document::{self, ScalarType};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;
use std::path::Path;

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

/// The id of a change request.
#[derive(Args, Clone, Copy, Debug)]
pub struct IdArg {
    /// Id of the request, as `guardian change list` shows it
    pub id: u64,
}

/// `guardian change list`.
#[derive(Args, Debug)]
pub struct ListArgs {
    /// Only requests in this state. open includes rolling
    #[arg(long, default_value = "open", value_parser = ["open", "rolling", "awaiting_restart", "closed", "applied", "aborted", "rejected", "withdrawn", "expired", "all"])]
    state: String,
    /// Maximum number of requests
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: usize,
}

/// `guardian change submit`.
#[derive(Args, Debug)]
pub struct SubmitArgs {
    /// An object with `operations`: JSON, @FILE, or - for standard input
    transaction: String,
    /// Reason for the change; recorded in the history and the audit
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
    /// Let the cluster apply the request at this time, such as 2h or 2027-01-31T02:00:00Z
    #[arg(long, value_name = "TIME", value_parser = GivenTime::scheduled)]
    at: Option<GivenTime>,
    /// Let the request expire at this time. Default: after 7 days
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future)]
    not_after: Option<GivenTime>,
    /// Withdraw this request of yours, and take over its comments, its times and its plan
    #[arg(long, value_name = "ID")]
    replaces: Option<u64>,
    /// Wait for the approvals, apply the request, and follow its rollout
    #[arg(long)]
    wait: bool,
    /// Submit the change in spite of this hazard, which its refusal has named; repeatable
    #[arg(long, value_name = "HAZARD", value_delimiter = ',')]
    allow: Vec<String>,
    #[command(flatten)]
    staging: StagingArgs,
}

/// `guardian change apply`, and a part of `guardian change retry`.
#[derive(Args, Debug)]
pub struct ApplyArgs {
    #[command(flatten)]
    pub request: IdArg,
    /// Wait for the rollout, or for the instances that read the change
    #[arg(long)]
    pub wait: bool,
    #[command(flatten)]
    pub limit: WaitLimitArg,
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

/// A request, and the reason for acting on it.
#[derive(Args, Debug)]
pub struct ActionArgs {
    #[command(flatten)]
    request: IdArg,
    /// Reason; recorded in the audit, and shown with a request that it ends
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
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

impl IdArg {
    /// A call that acts on the request.
    pub fn post(self, invocation: &Invocation, verb: &str) -> Result<Call> {
        Ok(invocation.project()?.call(Method::POST, &["changes", &self.id.to_string(), verb]))
    }
}

pub async fn run(invocation: &Invocation, command: ChangeRequestVerb) -> Result {
    let out = &invocation.out;
    match command {
        ChangeRequestVerb::List(args) => list(invocation, args).await,
        ChangeRequestVerb::Inbox => {
            let call = invocation.call(Method::GET, &["changes"])?;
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
        ChangeRequestVerb::Submit(args) => submit(invocation, *args).await,
        ChangeRequestVerb::Approve(args) => approve(invocation, args).await,
        ChangeRequestVerb::Confirm(args) => Box::pin(undo::confirm_proposal(invocation, &args)).await,
        ChangeRequestVerb::Apply(ApplyArgs { request: IdArg { id }, wait, limit }) => {
            let project = invocation.project()?;
            // Only a request that lacks nothing but its turn waits for it.
            let waits = wait && brief_request(&project, id).await?.ready;
            let call =
                IdArg { id }.post(invocation, "apply")?.query_if("apply", waits.then_some("when_ready"));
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
        ChangeRequestVerb::Reject(args) => act(invocation, args, "reject").await,
        ChangeRequestVerb::Withdraw(args) => act(invocation, args, "withdraw").await,
        ChangeRequestVerb::Comment(CommentArgs { request, text }) => {
            let call = request.post(invocation, "comments")?.body(&NewCommentBody::new(text));
            let id = request.id.to_string();
            let request: ChangeRequestBody = call.json().await?;
            out.value(&request, &id, || format!("Added the comment to change request {id}."))
        }
        ChangeRequestVerb::Wait(WaitArgs { follow, no_apply }) => wait(invocation, follow, !no_apply).await,
        ChangeRequestVerb::Follow(args) => wait(invocation, args, false).await,
    }
}

fn table(what: &'static str, has_project: bool) -> ListTable<ChangeRequestBody> {
    let table = ListTable::new(what, "ID", |request: &ChangeRequestBody| request.id.to_string());
    let table = if has_project { table.column("PROJECT", |request| request.project.clone()) } else { table };
    table
        .column("STATE", state)
        .column("CHANGES", targets)
        .minor_column("BY", |request| actor_name(&request.names, &request.created_by))
        .minor_column("WHEN", |request| ago(&request.created_at))
        .column("MESSAGE", |request| inert(&request.message))
}

async fn list(invocation: &Invocation, ListArgs { state, limit }: ListArgs) -> Result {
    let call = invocation.project()?.call(Method::GET, &["changes"]);
    let call = call.query_if("environment", invocation.target.explicit_environment());
    let what = if state == "open" { "open change requests" } else { "change requests" };
    let requests = first(call.another().query_if("state", (state != "all").then_some(&state)), limit).await?;
    invocation.out.list(&requests, &table(what, false))?;

    // These are not open, but nothing has tested them yet.
    if state == "open" && invocation.out.is_text() {
        let waiting = call.query("state", "awaiting_restart").pages::<ChangeRequestBody>().all().await;
        if let Some(waiting) = waiting.ok().filter(|waiting| !waiting.is_empty()) {
            let count = waiting.len();
            invocation.hint(&format!("Applied, and waiting for a restart: {count}. To list them: guardian change list --state awaiting_restart"));
        }
    }
    Ok(())
}

/// The state, and for an open request what it waits for.
pub fn state(request: &ChangeRequestBody) -> String {
    let given = request.approvals.len();
    let needed = request.impact.approvals_needed;
    match &request.not_before {
        _ if request.state == "rolling" => stage_text(request),
        _ if request.confirmed_as.is_some() => "confirmed".to_owned(),
        _ if request.state != "open" => match guard_state(request) {
            Some("watching") => "guarded".to_owned(),
            Some("waiting") => "awaits restart".to_owned(),
            Some("undone") => "undone".to_owned(),
            Some("failed") => "undo failed".to_owned(),
            _ => request.state.clone(),
        },
        _ if request.stale => "stale".to_owned(),
        _ if needs_confirmation(request) => "unconfirmed".to_owned(),
        _ if needed > 0 => format!("needs {needed}{}", if given > 0 { " more" } else { "" }),
        _ if request.waits_for.is_some() => "queued".to_owned(),
        _ if request.locked_by.is_some() => "locked".to_owned(),
        _ if request.ready => "ready".to_owned(),
        Some(time) => format!("due {}", ago(time)),
        None => "frozen".to_owned(),
    }
}

/// The first thing that a request changes, and the number of the others.
pub fn targets(request: &ChangeRequestBody) -> String {
    let Some(target) = request.targets.first() else { return String::new() };
    let name = match (target.kind.as_str(), &target.environment) {
        ("config", Some(environment)) => format!("{environment}/{}", target.name),
        (kind, _) => format!("{kind} {}", target.name),
    };
    if request.target_count > 1 { format!("{name} and {} more", request.target_count - 1) } else { name }
}

pub fn page(invocation: &Invocation, request: &ChangeRequestBody) -> Result<String> {
    Ok(request_page(request, &invocation.target.console_url(&request.console_path)?, &invocation.hints))
}

pub fn print_status(invocation: &Invocation, request: &ChangeRequestBody, prefix: &str) -> Result {
    let id = request.id.to_string();
    invocation.out.value(request, &id, || format!("{prefix}Change request {id} {}.", request_status(request)))
}

/// Reads the argument of `submit`. The schema of each config gives the types that YAML leaves open in its content.
async fn transaction(invocation: &Invocation, argument: &str) -> Result<NewChangeRequestBody> {
    let parse = |json: &str| -> Result<NewChangeRequestBody> {
        typed_document::parse(json, argument.strip_prefix('@').map(Path::new))
            .map_err(|error| Failure::usage(format!("the transaction is not valid: {error}")))
    };
    let file = document::convert_argument(argument, None, false)?;
    let untyped = parse(file.untyped())?;
    if file.is_settled() {
        return Ok(untyped);
    }

    let project = invocation.project()?;
    let mut reader = ConfigReader::new(&project);
    let mut configs = Vec::new();
    for operation in &untyped.operations {
        let config =
            KeyTrace::for_file(&file, &project.environment(&operation.environment), &operation.key).await?;
        let config = config.bound(&operation.schema);
        reader.load(&config).await?;
        configs.push(config);
    }
    let content = document::typed(&file, |value| {
        let in_content =
            value.pointer.strip_prefix("/operations/").and_then(|rest| rest.split_once("/content"));
        let Some((at, pointer)) = in_content else { return Some(ScalarType::Text) };
        reader.meant(configs.get(at.parse::<usize>().ok()?)?, pointer, value)
    })?;
    parse(content.as_str())
}

async fn submit(invocation: &Invocation, args: SubmitArgs) -> Result {
    let mut body = Box::pin(transaction(invocation, &args.transaction)).await?;
    let timestamp = |time: Option<GivenTime>| time.map(|time| time.timestamp().to_owned());
    body.message = args.message.or(body.message);
    body.not_before = timestamp(args.at).or(body.not_before);
    body.not_after = timestamp(args.not_after).or(body.not_after);
    body.replaces = args.replaces.or(body.replaces);
    let mut rollout = args.staging.terms(body.plan.take()).map_err(Failure::usage)?;
    body.waive.extend(rollout.waive.iter().cloned());
    invocation.target.refuse_environment("the operations")?;

    let project = invocation.project()?;
    let review = ReviewArgs { propose: true, wait: args.wait, allow: args.allow, ..ReviewArgs::default() };
    let submission = review.attach_allowed(project.call(Method::POST, &["changes"]));
    if rollout.lacks_stages() {
        let tried = submission.another().body(&body).query("dry_run", true).send().await?;
        rollout.build_on(tried.impact()?.as_ref()).map_err(Failure::usage)?;
    }
    body.plan = rollout.plan.clone();

    let review = ReviewArgs { rollout, ..review };
    let call = submission.body(&body).query_if("for_seconds", review.rollout.for_seconds);
    let call = call.query_if("apply", (args.wait && body.not_before.is_none()).then_some("when_ready"));
    invocation.proposed(call.json().await?, &review).await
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
    let call = args.request.post(invocation, "approvals")?.body(&NewApprovalBody::new(digest));
    let approved = call.json().await.map_err(Failure::from).map_err(|failure| match failure.code {
        Some(Code::ChangeStale) => failure.advise(advice::of_stale(id)),
        _ => failure,
    })?;
    print_status(invocation, &approved, "Approved. ")
}

impl ActionArgs {
    /// Acts on the request, and returns its new state. `now` is for an abort.
    pub async fn send(self, invocation: &Invocation, verb: &str, now: bool) -> Result<ChangeRequestBody> {
        let call = self.request.post(invocation, verb)?.query_if("now", now.then_some(true));
        let answer = call.query_if("message", self.message).json().await.map_err(Failure::from);
        advised(invocation, self.request.id, verb, answer).await
    }
}

pub async fn act(invocation: &Invocation, args: ActionArgs, verb: &str) -> Result {
    let request = args.send(invocation, verb, false).await?;
    print_status(invocation, &request, if verb == "advance" { "Released the stage. " } else { "" })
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
