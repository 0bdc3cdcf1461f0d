//! `guardian promote`: applies changes from one environment to another.

use crate::batches::BatchArgs;
use crate::change::{ChangeArgs, WithRollout};
use crate::complete;
use crate::invocation::Invocation;
use crate::output::{counted, inert, note};
use crate::prompt::confirm;
use crate::readers::ChangedConfigs;
use crate::secret::place;
use clap::{Args, ValueEnum};
use guardian_client::api::{
    PromotionAnswer, PromotionBody, PromotionStrategyBody, SecretPlaceBody, operations,
};
use guardian_toolkit::failure::Result;

/// `guardian promote`.
#[derive(Args, Debug)]
pub struct PromoteArgs {
    /// Keys of the configs. Default: all changed configs
    #[arg(value_name = "KEY", conflicts_with = "prefix", add = complete::keys())]
    keys: Vec<String>,
    /// Only configs with this key prefix
    #[arg(long, value_name = "PREFIX")]
    prefix: Option<String>,
    /// Source environment
    #[arg(long, value_name = "ENVIRONMENT", add = complete::environments())]
    from: String,
    /// Target environment
    #[arg(long, value_name = "ENVIRONMENT", add = complete::environments())]
    to: String,
    /// JSON Pointer to a value to leave unchanged, such as /db/url
    #[arg(long, value_name = "POINTER")]
    exclude: Vec<String>,
    /// How to resolve conflicts, which are values that changed in both environments
    #[arg(long, value_enum, value_name = "SIDE")]
    strategy: Option<Strategy>,
    /// Also delete configs that the source deleted
    #[arg(long)]
    deletes: bool,
    /// Apply the changes since this revision. Default: since the last promotion
    #[arg(long, value_name = "REVISION")]
    since: Option<u64>,
    /// Store as secrets the values that look like passwords, and those of --to at pointers that --from has sealed
    #[arg(long)]
    seal: bool,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    batches: BatchArgs,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Strategy {
    /// Take the values of --from
    From,
    /// Keep the values of --to
    To,
    /// Replace the configs of --to as a whole
    Copy,
}

/// Shows the plan, asks for confirmation, and makes exactly the planned changes.
pub async fn run(invocation: &Invocation, mut args: PromoteArgs) -> Result {
    args.change.review.seals_suspects = args.seal;

    let from = args.from;
    let to = args.to;
    let mut body = PromotionBody {
        from: from.clone(),
        to: to.clone(),
        prefix: args.keys.is_empty().then(|| args.prefix.unwrap_or_default()),
        keys: args.keys,
        after_revision: args.since,
        strategy: args.strategy.map(|strategy| match strategy {
            Strategy::From => PromotionStrategyBody::From,
            Strategy::To => PromotionStrategyBody::To,
            Strategy::Copy => PromotionStrategyBody::Copy,
        }),
        exclude: args.exclude,
        keep: Vec::new(),
        deletes: args.deletes,
        expected_revision: None,
        message: args.change.message.clone(),
    };

    let project = invocation.project()?;
    let call = |body: &PromotionBody| project.request(operations::promote(body));
    let review = &args.change.review;
    let plan = args.batches.plan(&call(&body), review).await?;
    for SecretPlaceBody { key, pointer, .. } in &plan.secrets_left_out {
        let command = inert(&invocation.suggestion(&["set", key, "--secret", pointer], &to));
        note(&format!(
            "note: {} of {key} is a secret, and is left out. To set it: {command}",
            place(pointer)
        ));
    }

    let count = plan.answer.body.results.len();
    let yes = args.yes || review.only_proposes();
    if args.change.dry_run || count == 0 {
        return plan.print(invocation);
    }
    if !yes {
        plan.print(invocation)?;
    }
    confirm(&format!("Promote {} from {from} to {to}?", counted(&count, "config")), yes)?;

    body.expected_revision = Some(plan.answer.body.revision);
    let answer = args.batches.commit(invocation, &call(&body), review, Some(plan.transactions)).await?;
    let Some(answer) = answer else { return Ok(()) };

    let configs = counted(&answer.results.len(), "config");
    let changed = ChangedConfigs::of_transaction(&answer);
    let answer = PromotionAnswer { transaction: answer, secrets_left_out: plan.secrets_left_out };
    let printed = invocation.out.value(&answer, &to, || format!("Promoted {configs} from {from} to {to}."));
    invocation.await_readers(review, &changed, printed).await
}
