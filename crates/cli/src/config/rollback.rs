//! `guardian rollback`: rolls back one config, or a whole environment, to an earlier state.

use super::moment::revision;
use super::{existing, suggest, written};
use crate::change::ChangeArgs;
use crate::complete;
use crate::exit;
use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use crate::output::counted;
use crate::prompt::confirm;
use clap::Args;
use guardian_client::api::{DryRunBody, EnvironmentRollback, RollbackBody, TransactionAnswer};
use guardian_client::{EnvironmentClient, Method};

/// `guardian rollback`.
#[derive(Args, Debug)]
pub struct RollbackArgs {
    /// Key of the config
    #[arg(required_unless_present = "all", requires = "version", add = complete::keys())]
    key: Option<String>,
    /// The version to return to
    version: Option<u64>,
    /// Fail unless the config has this version
    #[arg(long, value_name = "N")]
    if_version: Option<u64>,
    /// Roll back every config of the environment
    #[arg(long, conflicts_with_all = ["key", "if_version"], requires = "to")]
    all: bool,
    /// With --all: a revision, or a time (RFC 3339)
    #[arg(long, value_name = "REVISION|TIME", requires = "all")]
    to: Option<String>,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: RollbackArgs) -> Result {
    let environment = invocation.environment()?;
    let (Some(key), Some(to_version)) = (&args.key, args.version) else {
        return all(invocation, &environment, args).await;
    };
    let call = environment.call(Method::POST, &["configs", key, "rollback"]);
    let call = call.precondition(existing(args.if_version)).body(&RollbackBody { to_version, message: None });
    suggest(&environment, key, invocation.change(call, &args.change, written).await).await
}

/// Shows the plan, asks, and rolls back the environment.
async fn all(invocation: &Invocation, environment: &EnvironmentClient, args: RollbackArgs) -> Result {
    let to_revision = revision(environment, args.to.as_deref().unwrap_or_default()).await?;
    let body = EnvironmentRollback { to_revision, message: args.change.message };
    let call = environment.call(Method::POST, &["rollback"]).body(&body);
    let dry_run = || call.clone().query("dry_run", true).json::<DryRunBody>();
    let plan = dry_run().await?;
    if args.change.dry_run || plan.effects.is_empty() {
        return invocation.out.dry_run(&plan);
    }
    let count = counted(&plan.effects.len(), "config");
    if !args.yes {
        invocation.out.dry_run(&plan)?;
    }
    let name = environment.name();
    confirm(&format!("Roll back {count} of {name} to revision {to_revision}?"), args.yes)?;
    // Check the plan again: the user may take minutes to answer, and the rollback has no precondition.
    if !args.yes && dry_run().await? != plan {
        let changed = Failure::new(exit::CONFLICT, format!("{name} has changed since the plan was shown"));
        return Err(changed.advise("nothing was rolled back; run the command again to see the new plan"));
    }
    let answer: TransactionAnswer = call.json().await?;
    let count = counted(&answer.results.len(), "config");
    invocation
        .out
        .value(&answer, name, || format!("Rolled back {count} of {name} to revision {to_revision}."))
}
