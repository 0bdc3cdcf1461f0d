//! `guardian policy`: the protection of environments.
//!
//! The API replaces a policy as a whole. So each change reads the policy, and writes on the condition that it is still
//! the same.

use super::policy_exception::{self, ExceptionVerb};
use super::policy_weekly::{self, WeeklyFreezeVerb};
use super::whole;
use crate::change::ChangeArgs;
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{ListTable, actor_name, ago, counted, inert, note, parse_time, plan_facts, stages_text};
use crate::prompt;
use crate::staging::MinPlanArgs;
use clap::{Args, Subcommand};
use guardian_client::api::{
    Code, FreezeBody, NoBody, PolicyBody, PolicyPut, RoleMemberBody, RolloutPlanBody,
};
use guardian_client::{Call, CallPrecondition, Method};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;
use time::OffsetDateTime;

/// `guardian policy`.
#[derive(Debug, Subcommand)]
pub enum PolicyVerb {
    /// List the protected environments of the project
    #[command(after_help = "Example: guardian policy list")]
    List,
    /// Show the policy of an environment
    #[command(visible_alias = "get", after_help = "Example: guardian policy show prod")]
    Show(ProtectedArg),
    /// Protect an environment, or change its policy
    ///
    /// Omitted settings are unchanged. A change that loosens the policy must itself pass the policy.
    #[command(
        after_help = "Examples:\n  guardian policy set prod --approvals 1 --approver ann@example.org\n  guardian policy set prod --approvals 0 --min-stages 5% --min-bake 5m --automatic"
    )]
    Set(SetArgs),
    /// Other approvals and another minimum plan for some configs
    #[command(subcommand)]
    Exception(ExceptionVerb),
    /// Add a time in which an environment accepts only emergency changes
    #[command(
        after_help = "Example: guardian policy freeze prod --from 2026-11-27 --until 2026-12-01 --reason 'the sale'"
    )]
    Freeze(FreezeArgs),
    /// Lift a freeze. One that is in force needs --emergency
    #[command(after_help = "Example: guardian policy unfreeze prod --covering 2026-11-27 --propose")]
    Unfreeze(UnfreezeArgs),
    /// Freezes that repeat every week
    #[command(subcommand)]
    WeeklyFreeze(WeeklyFreezeVerb),
    /// Remove the protection of an environment
    #[command(after_help = "Example: guardian policy delete prod --propose")]
    Delete(DeleteArgs),
}

/// The environment of a policy.
#[derive(Args, Debug)]
pub struct ProtectedArg {
    /// Environment. Default: that of --env
    #[arg(value_name = "ENVIRONMENT", add = complete::environments())]
    name: Option<String>,
}

/// `guardian policy set`.
#[derive(Args, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option")]
pub struct SetArgs {
    #[command(flatten)]
    protected: ProtectedArg,
    /// Number of users who must approve a change. With 0, only freezes and the minimum plan apply. Default for a new policy: 1
    #[arg(long, value_name = "N")]
    approvals: Option<u32>,
    /// Id or e-mail address of a user whose approval counts. May be repeated; replaces the list
    #[arg(long = "approver", value_name = "USER")]
    approvers: Vec<String>,
    /// Count every user with the permission to approve
    #[arg(long, conflicts_with = "approvers")]
    any_approver: bool,
    /// Let commands start the rollout of a change that needs no approval, and let kills and rollbacks skip the stages.
    /// A new policy has this; it loosens an existing one
    #[arg(long)]
    automatic: bool,
    /// Decline or take back --automatic
    #[arg(long, conflicts_with = "automatic")]
    no_automatic: bool,
    /// Take a change only after this environment, if the change reaches both. May be repeated; replaces the list
    #[arg(long, value_name = "NAME", add = complete::environments())]
    after: Vec<String>,
    /// Take back --after
    #[arg(long, conflicts_with = "after")]
    no_after: bool,
    #[command(flatten)]
    plan: MinPlanArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// `guardian policy freeze`.
#[derive(Args, Debug)]
pub struct FreezeArgs {
    #[command(flatten)]
    protected: ProtectedArg,
    /// Start of the freeze
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future, default_value = "now")]
    from: GivenTime,
    /// End of the freeze, such as 2h or 2026-12-01T08:00:00Z
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future)]
    until: GivenTime,
    /// Shown to those whose changes are refused
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    change: ChangeArgs,
}

/// `guardian policy unfreeze`.
#[derive(Args, Debug)]
pub struct UnfreezeArgs {
    #[command(flatten)]
    protected: ProtectedArg,
    /// Lift the freezes that include this time
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future, default_value = "now")]
    covering: GivenTime,
    /// Lift all freezes, except the weekly ones
    #[arg(long, conflicts_with = "covering")]
    all: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

/// `guardian policy delete`.
#[derive(Args, Debug)]
pub struct DeleteArgs {
    #[command(flatten)]
    protected: ProtectedArg,
    #[command(flatten)]
    change: ChangeArgs,
}

impl ProtectedArg {
    pub(super) fn of(name: String) -> Self {
        Self { name: Some(name) }
    }

    pub(super) fn name<'a>(&'a self, invocation: &'a Invocation) -> Result<&'a str> {
        match (self.name.as_deref(), invocation.target.explicit_environment()) {
            (Some(name), Some(other)) if name != other => {
                Err(Failure::usage(format!("the command names two environments: {name} and {other}"))
                    .advise("omit --env"))
            }
            (Some(name), _) => Ok(name),
            (None, _) => Ok(invocation.target.environment_name()),
        }
    }

    fn call(&self, invocation: &Invocation, method: Method) -> Result<Call> {
        Ok(invocation.project()?.environment(self.name(invocation)?).call(method, &["policy"]))
    }

    /// Replaces the policy with what `edit` makes of it. A new policy begins with `approvals`; without them, the policy
    /// must exist.
    pub(super) async fn rewrite(
        &self,
        invocation: &Invocation,
        change: &ChangeArgs,
        approvals: Option<u32>,
        edit: impl FnOnce(&mut PolicyPut) -> Result,
    ) -> Result {
        self.draft(invocation, change, approvals, |policy, _| edit(policy))
            .await?
            .submit(invocation, change)
            .await
    }

    /// The first half of [`Self::rewrite`]: it says if too few users may approve, and changes nothing. `edit` also
    /// learns whether the environment has the policy only for its name.
    pub(super) async fn draft(
        &self,
        invocation: &Invocation,
        change: &ChangeArgs,
        approvals: Option<u32>,
        edit: impl FnOnce(&mut PolicyPut, bool) -> Result,
    ) -> Result<PolicyDraft> {
        let mut body = PolicyPut::new(approvals.unwrap_or_default());
        let mut version = 0;
        let mut is_by_name = false;
        match self.call(invocation, Method::GET)?.json::<PolicyBody>().await {
            Ok(policy) => {
                body.approvals = policy.approvals;
                body.approvers = policy.approvers;
                version = policy.version;
                is_by_name = policy.by_name;
                body.freezes = policy.freezes;
                body.min_plan = policy.min_plan;
                body.automatic = Some(policy.automatic);
                body.after = (!policy.after.is_empty()).then_some(policy.after);
                body.exceptions = Some(policy.exceptions);
                body.weekly_freezes = Some(policy.weekly_freezes);
            }
            Err(error) if error.code() == Some(Code::PolicyNotFound) && approvals.is_some() => {}
            Err(error) => return Err(error.into()),
        }

        edit(&mut body, is_by_name)?;
        let call = self.call(invocation, Method::PUT)?.precondition(CallPrecondition::Version(version));
        let call = call.body(&body);

        // The change itself gets any refusal.
        let trial = change.review.attach(call.another()).query("dry_run", true);
        if let Ok(tried) = guardian_toolkit::warnings::silently(trial.send()).await {
            print_warnings(&tried.json()?);
        }
        Ok(PolicyDraft { call, body, is_new: version == 0 })
    }
}

/// A changed policy that is not sent yet.
pub(super) struct PolicyDraft {
    call: Call,
    body: PolicyPut,
    /// Whether the environment has no policy yet.
    is_new: bool,
}

impl PolicyDraft {
    pub(super) async fn submit(self, invocation: &Invocation, change: &ChangeArgs) -> Result {
        let done = |policy: &PolicyBody| Confirmation::new(&policy.environment, describe(policy));
        invocation.change(self.call, change, done).await.map_err(|failure| match failure.code {
            Some(Code::VersionConflict) => {
                failure.advise("the policy was changed concurrently; repeat the command")
            }
            _ => with_review_advice(failure),
        })
    }
}

pub async fn run(invocation: &Invocation, command: PolicyVerb) -> Result {
    match command {
        PolicyVerb::List => {
            let policies = invocation.project()?.call(Method::GET, &["policies"]).pages().all().await?;
            let table = ListTable::new("protected environments", "ENVIRONMENT", |policy: &PolicyBody| {
                policy.environment.clone()
            })
            .column("APPROVALS", |policy| policy.approvals.to_string())
            .column("FREEZE", next_freeze)
            .column("APPROVERS", |policy| approvers(policy).unwrap_or_else(|| "any".to_owned()))
            .minor_column("EXCEPTIONS", |policy| policy.exceptions.len().to_string())
            .column_if_used(&policies, "AUTOMATIC", |policy| {
                if policy.automatic { "yes" } else { "" }.to_owned()
            })
            .column("MINIMUM PLAN", |policy| policy.min_plan.as_ref().map_or_default(stages_text));
            invocation.out.list(&policies, &table)
        }
        PolicyVerb::Show(protected) => {
            let policy: PolicyBody = protected.call(invocation, Method::GET)?.json().await?;
            print_warnings(&policy);
            invocation.out.value(&policy, &policy.environment, || describe(&policy))
        }
        PolicyVerb::Set(args) => set(invocation, &args).await,
        PolicyVerb::Exception(command) => policy_exception::run(invocation, &command).await,
        PolicyVerb::WeeklyFreeze(command) => policy_weekly::run(invocation, &command).await,
        PolicyVerb::Freeze(args) => freeze(invocation, &args).await,
        PolicyVerb::Unfreeze(args) => unfreeze(invocation, &args).await,
        PolicyVerb::Delete(DeleteArgs { protected, change }) => {
            let name = protected.name(invocation)?;
            let done = |_: &NoBody| Confirmation::new(name, format!("{name} is no longer protected."));
            invocation
                .change(protected.call(invocation, Method::DELETE)?, &change, done)
                .await
                .map_err(with_review_advice)
        }
    }
}

fn print_warnings(policy: &PolicyBody) {
    for warning in &policy.warnings {
        // The response to the change may repeat it.
        guardian_toolkit::warnings::print("", &inert(warning));
    }
}

/// A policy that only demands a plan has no approvals to ask for, and its own change has no rollout.
fn with_review_advice(failure: Failure) -> Failure {
    if failure.code != Some(Code::ApprovalRequired) {
        return failure;
    }
    failure.advise("repeat the command with --propose; add --wait to apply it as soon as the policy allows")
}

async fn set(invocation: &Invocation, args: &SetArgs) -> Result {
    let ids = user_ids(invocation, &args.approvers).await?;
    let names_approvals = args.approvals.is_some() || args.any_approver || !ids.is_empty();
    let names_order = args.no_after || !args.after.is_empty();
    let only_adjusts_stages =
        !names_approvals && (args.plan.is_given() || names_order || args.automatic || args.no_automatic);

    let edit = |policy: &mut PolicyPut, is_by_name: bool| {
        // The first policy that somebody sets demands an approval, unless it only adjusts the stages that are there.
        let default = if is_by_name && !only_adjusts_stages { 1 } else { policy.approvals };
        policy.approvals = args.approvals.unwrap_or(default);
        if args.any_approver || !ids.is_empty() {
            policy.approvers = (!ids.is_empty()).then_some(ids);
        }
        if args.automatic {
            policy.automatic = Some(true);
        } else if args.no_automatic {
            policy.automatic = Some(false);
        }
        if names_order {
            policy.after = Some(args.after.clone());
        }
        args.plan.edit(&mut policy.min_plan)
    };

    let draft = args.protected.draft(invocation, &args.change, Some(1), edit).await?;
    let needs_approvers = draft.body.approvals > 0;
    let has_plan = draft.body.min_plan.is_some();
    let is_automatic = draft.body.automatic != Some(false);

    // Someone who works alone could take the approval back only with an emergency change. A script cannot answer.
    if draft.is_new && has_plan && !names_approvals {
        note(
            "warning: a new policy also demands another user's approval, even for loosening it; for stages alone, give \
             --approvals 0",
        );
        if prompt::is_terminal() && !args.change.dry_run {
            prompt::confirm("Demand an approval too?", false)?;
        }
    }
    draft.submit(invocation, &args.change).await?;

    if has_plan && !is_automatic && !args.no_automatic {
        advise_automatic(invocation, args.protected.name(invocation)?);
    }
    if needs_approvers {
        note(
            "note: approvers need the permission change:request:approve (role admin), and the author never counts",
        );
    }
    Ok(())
}

/// Tells how to make a policy with a minimum plan automatic.
pub(super) fn advise_automatic(invocation: &Invocation, name: &str) {
    invocation.hint(&format!(
        "note: the policy is not automatic, so each change needs --propose, and even a kill takes stages. To make it \
         automatic: guardian policy set {name} --automatic --propose --wait"
    ));
}

async fn freeze(invocation: &Invocation, args: &FreezeArgs) -> Result {
    let now = OffsetDateTime::now_utc();
    let until = args.until.timestamp();
    if args.until.instant() <= now {
        return Err(Failure::usage(format!("--until: {until} has passed, so nothing would be frozen")));
    }
    let edit = |policy: &mut PolicyPut| {
        // Freezes that have ended would fill the policy.
        policy.freezes.retain(|freeze| !has_ended(freeze, now));
        policy.freezes.push(FreezeBody::new(args.from.timestamp(), until, &args.reason));
        Ok(())
    };
    args.protected.rewrite(invocation, &args.change, Some(0), edit).await
}

async fn unfreeze(invocation: &Invocation, args: &UnfreezeArgs) -> Result {
    let name = args.protected.name(invocation)?;
    let time = &args.covering;
    let edit = |policy: &mut PolicyPut| {
        let lifts = |freeze: &mut FreezeBody| args.all || covers(freeze, time.instant());
        let lifted: Vec<FreezeBody> = policy.freezes.extract_if(.., lifts).collect();

        let now = OffsetDateTime::now_utc();
        if args.change.review.proposes() && lifted.iter().any(|freeze| covers(freeze, now)) {
            note(
                "warning: the freeze is in force, so it also holds the request to lift it; to lift it now, use --emergency REASON",
            );
        }
        if policy.weekly_freezes.as_ref().is_some_and(|all| !all.is_empty()) {
            note("note: this ignores weekly freezes; see `guardian policy weekly-freeze remove --help`");
        }

        if !lifted.is_empty() {
            return Ok(());
        }
        let when = if args.all { String::new() } else { format!(" at {}", time.timestamp()) };
        let failure = Failure::new(exit::NOT_FOUND, format!("{name} has no freeze{when}"));
        Err(failure
            .advise(format!("see `guardian policy show {name}`, and select a freeze with --covering TIME")))
    };

    args.protected.rewrite(invocation, &args.change, Some(0), edit).await.map_err(|failure| {
        match failure.code {
            Some(Code::Frozen) => {
                failure.advise("during a freeze, repeat the command with --emergency REASON")
            }
            _ => failure,
        }
    })
}

/// Resolves e-mail addresses. The members of the project come first, because its administrators may not list all users.
async fn user_ids(invocation: &Invocation, users: &[String]) -> Result<Vec<String>> {
    let mut members: Vec<RoleMemberBody> = Vec::new();
    if users.iter().any(|user| user.contains('@')) {
        match whole(invocation.project()?.call(Method::GET, &["members"])).pages().all().await {
            Err(error) if error.code() == Some(Code::Forbidden) => {}
            found => members = found?,
        }
    }
    let mut ids = Vec::new();
    for user in users {
        let is_user = |member: &&RoleMemberBody| {
            member.email.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(user))
        };
        let id = match members.iter().find(is_user) {
            Some(member) => member.subject.clone(),
            None => super::user::id(invocation, user).await.map_err(|failure| match failure.code {
                Some(Code::Forbidden) => failure
                    .during(format_args!("cannot look up {user}"))
                    .advise("give the id of the user, which `guardian whoami` shows to that user"),
                _ => failure,
            })?,
        };
        ids.push(id.strip_prefix("user:").unwrap_or(&id).to_owned());
    }
    ids.sort_unstable();
    ids.dedup();
    Ok(ids)
}

fn has_ended(freeze: &FreezeBody, time: OffsetDateTime) -> bool {
    parse_time(&freeze.until).is_some_and(|until| until <= time)
}

fn covers(freeze: &FreezeBody, time: OffsetDateTime) -> bool {
    parse_time(&freeze.from).is_some_and(|from| from <= time) && !has_ended(freeze, time)
}

/// The end of the freeze in force, or the start of the next one.
fn next_freeze(policy: &PolicyBody) -> String {
    let now = OffsetDateTime::now_utc();
    let next = policy
        .freezes
        .iter()
        .chain(&policy.next_weekly_freeze)
        .filter(|freeze| !has_ended(freeze, now))
        .min_by_key(|freeze| parse_time(&freeze.from));
    match next {
        Some(freeze) if covers(freeze, now) => format!("ends {}", ago(&freeze.until)),
        Some(freeze) => format!("begins {}", ago(&freeze.from)),
        None => String::new(),
    }
}

fn approvers(policy: &PolicyBody) -> Option<String> {
    let names = policy.approvers.as_ref()?.iter().map(|id| actor_name(&policy.names, &format!("user:{id}")));
    Some(names.collect::<Vec<_>>().join(", "))
}

pub(super) fn approvals_text(count: u32) -> String {
    if count == 0 { "no approval".to_owned() } else { counted(&count, "approval") }
}

pub(super) fn plan_lines(plan: &RolloutPlanBody) -> Vec<String> {
    plan_facts(plan).iter().map(|(label, value)| format!("  {label:<7} {value}")).collect()
}

pub(super) fn order_line(policy: &PolicyBody) -> Option<String> {
    let earlier = (!policy.after.is_empty()).then(|| policy.after.join(", "))?;
    Some(format!("It gets a change only after {earlier}, where the change reaches both."))
}

pub(super) fn describe(policy: &PolicyBody) -> String {
    let approvals = approvals_text(policy.approvals);
    let from = approvers(policy).map_or_default(|names| format!(" from {names}"));
    let freezes = policy.freezes.iter().map(|freeze| {
        format!("Frozen from {} until {}: {}", freeze.from, freeze.until, inert(&freeze.reason))
    });
    let rule = format!("A change to {} needs {approvals}{from}.", policy.environment);
    let facts = policy.min_plan.iter().flat_map(plan_lines);
    let exceptions = policy.exceptions.iter().map(|exception| policy_exception::describe(exception, policy));
    let plan =
        policy.min_plan.as_ref().map(|_| "Documents need a rollout, at least as careful as this:".to_owned());
    let automatic = "The policy is automatic: a change that needs no approval rolls out without --propose, and a kill \
                     or the rollback of the last change needs no stages.";
    let by_name = "The environment has this policy for its name, so a direct change that no instance reads is simply made.";
    [rule]
        .into_iter()
        .chain(plan)
        .chain(facts)
        .chain((policy.automatic && policy.min_plan.is_some()).then(|| automatic.to_owned()))
        .chain(policy.by_name.then(|| by_name.to_owned()))
        .chain(order_line(policy))
        .chain(exceptions)
        .chain(freezes)
        .chain(policy_weekly::describe(policy))
        .collect::<Vec<_>>()
        .join("\n")
}
