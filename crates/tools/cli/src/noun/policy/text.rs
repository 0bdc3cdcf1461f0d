//! Describes a policy in sentences, with its exceptions and freezes. It makes no request.

use crate::output::{actor_name, counted, inert, plan_facts};
use guardian_client::api::{PolicyBody, PolicyExceptionBody, RolloutPlanBody, WeeklyFreezeBody};
use std::collections::BTreeSet;

const DAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const WEEK_HOURS: usize = 7 * 24;
/// A weekly freeze of more hours than this likely has a wrong day.
const LONG_FREEZE_HOURS: usize = 120;

pub fn describe(policy: &PolicyBody) -> String {
    let approvals = approvals_text(policy.approvals);
    let from = approvers(policy).map_or_default(|names| format!(" from {names}"));
    let freezes = policy.freezes.iter().map(|freeze| {
        format!("Frozen from {} until {}: {}", freeze.from, freeze.until, inert(&freeze.reason))
    });
    let rule = format!("A change to {} needs {approvals}{from}.", policy.environment);
    let facts = policy.min_plan.iter().flat_map(plan_lines);
    let exceptions = policy.exceptions.iter().map(|exception| describe_exception(exception, policy));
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
        .chain(describe_weekly_freezes(policy))
        .collect::<Vec<_>>()
        .join("\n")
}

pub fn order_line(policy: &PolicyBody) -> Option<String> {
    let earlier = (!policy.after.is_empty()).then(|| policy.after.join(", "))?;
    Some(format!("It gets a change only after {earlier}, where the change reaches both."))
}

pub(super) fn approvers(policy: &PolicyBody) -> Option<String> {
    let names = policy.approvers.as_ref()?.iter().map(|id| actor_name(&policy.names, &format!("user:{id}")));
    Some(names.collect::<Vec<_>>().join(", "))
}

fn approvals_text(count: u32) -> String {
    if count == 0 { "no approval".to_owned() } else { counted(&count, "approval") }
}

fn plan_lines(plan: &RolloutPlanBody) -> Vec<String> {
    plan_facts(plan).iter().map(|(label, value)| format!("  {label:<7} {value}")).collect()
}

/// An exception of the policy.
fn describe_exception(exception: &PolicyExceptionBody, policy: &PolicyBody) -> String {
    let approvals = approvals_text(exception.approvals.unwrap_or(policy.approvals));
    let rollout = match &exception.min_plan {
        Some(plan) => format!("a rollout at least as careful as this:\n{}", plan_lines(plan).join("\n")),
        None if exception.rollout != Some(false) && policy.min_plan.is_some() => {
            "the policy's rollout.".to_owned()
        }
        None => "no rollout.".to_owned(),
    };
    format!("Exception for {}: {approvals}, and {rollout}", options_text(exception))
}

/// What an exception matches, as the options that name it, sorted.
pub(super) fn options_text(exception: &PolicyExceptionBody) -> String {
    let keys = exception.keys.iter().map(|key| ["--key", key]);
    let prefixes = exception.prefixes.iter().map(|prefix| ["--prefix", prefix]);
    let schema = exception.schema.iter().map(|schema| ["--schema", schema]);
    let options: BTreeSet<[&str; 2]> = keys.chain(prefixes).chain(schema).collect();
    inert(&shell_words::join(options.into_iter().flatten()))
}

fn describe_weekly_freezes(policy: &PolicyBody) -> impl Iterator<Item = String> {
    let rules = policy.weekly_freezes.iter().zip(1..).map(|(freeze, number)| {
        let WeeklyFreezeBody { from, until, time_zone, reason, .. } = freeze;
        let length = long_length(from, until).map_or_default(|length| format!("\n  {length}"));
        format!("Weekly freeze {number}, from {from} until {until} in {time_zone}: {}{length}", inert(reason))
    });
    let next = policy.next_weekly_freeze.iter();
    rules.chain(
        next.map(|next| format!("The present or next one is from {} until {}.", next.from, next.until)),
    )
}

/// The sentence about a freeze that covers most of the week; `None` for any other.
pub(super) fn long_length(from: &str, until: &str) -> Option<String> {
    let minutes = |text: &str| {
        let (day, time) = text.split_once(' ')?;
        let day = DAYS.iter().position(|name| day.to_ascii_lowercase().starts_with(name))?;
        let (hour, minute) = time.split_once(':')?;
        Some(
            (day * 24 + usize::from(hour.parse::<u8>().ok()?)) * 60 + usize::from(minute.parse::<u8>().ok()?),
        )
    };
    let week = WEEK_HOURS * 60;
    let hours = (minutes(until)? + week - minutes(from)? % week) % week / 60;
    (hours > LONG_FREEZE_HOURS).then(|| format!("It lasts {hours} of the week's {WEEK_HOURS} hours."))
}
