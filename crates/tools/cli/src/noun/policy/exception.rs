//! `guardian policy exception`: other rules for some configs. An exception is known by what it matches.

use super::draft::ProtectedArg;
use super::text::options_text;
use crate::change::ChangeArgs;
use crate::complete;
use crate::invocation::Invocation;
use crate::staging::MinPlanArgs;
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use guardian_client::api::{PolicyExceptionBody, PolicyPut, RolloutPlanBody};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// `guardian policy exception`.
#[derive(Debug, Subcommand)]
pub enum ExceptionVerb {
    /// Add an exception, or change the one with the same keys, prefixes and schema
    ///
    /// Omitted settings are unchanged. A new exception comes last, and keeps the policy's minimum plan; with
    /// --no-min-plan it demands no rollout. For each config, the first exception that matches counts. The change must
    /// itself pass the policy.
    #[command(
        after_help = "Example: guardian policy exception set prod --schema guardian.flag --approvals 0 --propose"
    )]
    Set(Box<SetExceptionArgs>),
    /// Remove the exception with exactly these keys, prefixes and schema
    #[command(
        visible_alias = "delete",
        after_help = "Example: guardian policy exception remove prod --schema guardian.flag --propose"
    )]
    Remove(Box<ExceptionArgs>),
}

/// One exception of a policy.
#[derive(Args, Debug)]
pub struct ExceptionArgs {
    #[command(flatten)]
    protected: ProtectedArg,
    #[command(flatten)]
    matched: MatchedConfigArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Args, Debug)]
#[group(required = true, multiple = true)]
struct MatchedConfigArgs {
    /// Key of a config. May be repeated
    #[arg(short, long = "key", value_name = "KEY", add = complete::keys())]
    keys: Vec<String>,
    /// Key prefix of several configs. May be repeated
    #[arg(long = "prefix", value_name = "PREFIX", value_parser = NonEmptyStringValueParser::new())]
    prefixes: Vec<String>,
    /// Only configs that have this schema before and after a change
    #[arg(long, value_name = "NAME", add = complete::usable_schemas())]
    schema: Option<String>,
}

/// `guardian policy exception set`.
#[derive(Args, Debug)]
pub struct SetExceptionArgs {
    #[command(flatten)]
    exception: ExceptionArgs,
    /// Number of users who must approve a change. Default for a new exception: that of the policy
    #[arg(long, value_name = "N")]
    approvals: Option<u32>,
    /// Put the exception before all others, so that it counts wherever it matches
    #[arg(long)]
    first: bool,
    #[command(flatten)]
    plan: MinPlanArgs,
}

impl MatchedConfigArgs {
    fn body(&self) -> PolicyExceptionBody {
        let mut body = PolicyExceptionBody::new();
        body.keys.clone_from(&self.keys);
        body.prefixes.clone_from(&self.prefixes);
        body.schema.clone_from(&self.schema);
        body
    }
}

pub async fn run(invocation: &Invocation, command: &ExceptionVerb) -> Result {
    let ExceptionArgs { protected, matched, change } = match command {
        ExceptionVerb::Set(args) => &args.exception,
        ExceptionVerb::Remove(args) => args,
    };
    let name = protected.name(invocation)?;
    let wanted = options_text(&matched.body());

    let edit = |policy: &mut PolicyPut| {
        let exceptions = policy.exceptions.get_or_insert_default();
        let found = exceptions.iter().position(|exception| options_text(exception) == wanted);
        let ExceptionVerb::Set(args) = command else {
            let missing = Failure::new(exit::NOT_FOUND, format!("{name} has no exception for {wanted}"));
            exceptions.remove(
                found.ok_or(missing.advise(format!("see its exceptions: guardian policy show {name}")))?,
            );
            return Ok(());
        };

        let at = found.unwrap_or_else(|| {
            exceptions.push(matched.body());
            exceptions.len() - 1
        });
        let exception = &mut exceptions[at];
        exception.approvals = args.approvals.or(exception.approvals);
        edit_plan(exception, &args.plan, policy.min_plan.as_ref())?;
        if args.first {
            exceptions[..=at].rotate_right(1);
        }
        Ok(())
    };

    protected.rewrite(invocation, change, None, edit).await.map_err(|failure| {
        if failure.problem.as_ref().is_some_and(|problem| problem.case.as_deref() == Some("exception_hidden"))
        {
            failure.advise(
                "--first puts an exception before the others; set the narrower one last, with that option",
            )
        } else {
            failure
        }
    })
}

/// The options change the plan that applies to the exception so far: its own, or else that of the policy.
fn edit_plan(
    exception: &mut PolicyExceptionBody,
    args: &MinPlanArgs,
    of_policy: Option<&RolloutPlanBody>,
) -> Result {
    let kept = of_policy.filter(|_| exception.rollout != Some(false));
    let before = exception.min_plan.as_ref().or(kept).cloned();
    let mut plan = before.clone();
    args.edit(&mut plan)?;
    if plan != before || args.removes_plan() {
        exception.rollout = Some(plan.is_some());
        exception.min_plan = plan;
    }
    Ok(())
}
