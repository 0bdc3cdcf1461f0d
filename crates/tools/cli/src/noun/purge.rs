//! `guardian project purge` and `guardian project purge-policy`.

use crate::change::ChangeArgs;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{counted, impact_lines, note};
use crate::prompt;
use clap::Args;
use guardian_client::api::{
    DryRunAnswer, ImpactAnswer, PurgeBody, PurgePolicyBody, PurgePolicyChange, PurgeReportBody, operations,
};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;

/// What a purge costs.
const LOSS: &str = "Their history is lost, and their environments cannot be rolled back to a time before their \
                    deletion, not even for other keys.";

/// `guardian project purge`.
#[derive(Args, Debug)]
pub struct PurgeArgs {
    /// Name of the project
    pub name: String,
    /// Only configs that were deleted before this time, such as 30d or 2026-11-01T00:00:00Z
    #[arg(long, value_name = "TIME", value_parser = GivenTime::past)]
    before: Option<GivenTime>,
    /// Only configs of this environment. May be repeated
    #[arg(long, value_name = "ENVIRONMENT")]
    only: Vec<String>,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

/// `guardian project purge-policy`.
#[derive(Args, Debug)]
pub struct PurgePolicyArgs {
    /// Name of the project
    pub name: String,
    /// Purge each config this number of days after its deletion
    #[arg(long, value_name = "DAYS")]
    after_days: Option<u64>,
    /// Keep deleted configs until they are purged by request
    #[arg(long, conflicts_with = "after_days")]
    never: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Purges in as many requests as it takes.
pub async fn purge(invocation: &Invocation, args: PurgeArgs) -> Result {
    let PurgeArgs { name, before, only, yes, change } = args;
    invocation.target.refuse_environment("--only")?;
    let scope = if only.is_empty() { "all environments".to_owned() } else { only.join(", ") };
    let before = before.map(|time| time.announce().to_owned());
    let body = PurgeBody { before, environments: (!only.is_empty()).then_some(only) };
    let project = invocation.client()?.project(&name);
    let call =
        || project.request(operations::purge_deleted(&body)).query_if("message", change.message.as_ref());

    // A dry run always comes first, because the question names how much will be lost.
    let tried = change.review.attach(call()).query("dry_run", true).send().await?;
    let plan = tried.json::<DryRunAnswer<PurgeReportBody>>()?;
    let impact = tried.impact()?;
    let count = format!("{}{}", if plan.body.more { "more than " } else { "" }, deleted(plan.body.purged));
    if change.dry_run {
        let demands = impact.as_ref().map_or_default(impact_lines);
        return invocation.out.value(&ImpactAnswer { body: &plan, impact }, &name, || {
            let names = plan.dry_run.effects.iter().map(|effect| format!("would purge {}", effect.name));
            let loss = if plan.body.purged > 0 { format!(" {LOSS}") } else { String::new() };
            let sum = format!("Would purge {count}.{loss}{}", kept(plan.body.kept));
            names.chain([sum]).chain(demands).collect::<Vec<_>>().join("\n")
        });
    }

    let mut total = PurgeReportBody { purged: 0, kept: plan.body.kept, more: plan.body.purged > 0 };
    if total.more {
        let question = format!("Purge {count} of {name} ({scope})? {LOSS}");
        prompt::confirm(&question, yes)?;
    }

    while total.more {
        let done = invocation.submit(call(), &change.review, Failure::from).await.inspect_err(|_| {
            if total.purged > 0 {
                note(&format!("Purged {} before the error.", deleted(total.purged)));
            }
        })?;
        let Some(done) = done else {
            if plan.body.more {
                note("The request covers only the first part. Repeat the command after it was applied.");
            }
            return Ok(());
        };
        let done: PurgeReportBody = done.json()?;
        total = PurgeReportBody { purged: total.purged + done.purged, ..done };
    }

    invocation.out.value(&total, &name, || format!("Purged {}.{}", deleted(total.purged), kept(total.kept)))
}

/// Shows or sets the policy.
pub async fn policy(invocation: &Invocation, args: PurgePolicyArgs) -> Result {
    let PurgePolicyArgs { name, after_days, never, change } = args;
    invocation.target.refuse_environment("the project, and applies to all of them")?;
    let project = invocation.client()?.project(&name);
    let text = |policy: &PurgePolicyBody| match policy.after_days {
        Some(days) => {
            format!("The project {name} purges configs {} after their deletion.", counted(&days, "day"))
        }
        None => format!("The project {name} keeps deleted configs."),
    };
    if after_days.is_none() && !never {
        let policy: PurgePolicyBody = project.request(operations::get_purge_policy()).json().await?;
        return invocation.out.value(&policy, &name, || text(&policy));
    }
    let call = project.request(operations::put_purge_policy(&PurgePolicyChange { after_days }));
    invocation.change(call, &change, |policy| Confirmation::new(&name, text(policy))).await
}

fn deleted(count: u64) -> String {
    counted(&count, "deleted config")
}

fn kept(count: u64) -> String {
    if count == 0 {
        return String::new();
    }
    format!(" Kept {}: an environment above or below still has the key.", deleted(count))
}
