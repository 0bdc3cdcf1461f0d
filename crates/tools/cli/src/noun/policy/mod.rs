//! `guardian policy`: the protection of environments.

mod draft;
mod exception;
mod freeze;
mod set;
mod text;
mod weekly;

use crate::change::ChangeArgs;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{ListTable, stages_text};
use clap::{Args, Subcommand};
use draft::{print_warnings, with_review_advice};
use exception::ExceptionVerb;
use freeze::{FreezeArgs, UnfreezeArgs, next_freeze};
use guardian_client::api::{NoBody, PolicyBody, operations};
use guardian_toolkit::failure::Result;
use set::SetArgs;
use text::approvers;
use weekly::WeeklyFreezeVerb;

pub use draft::ProtectedArg;
pub use set::advise_automatic;
pub use text::{describe, order_line};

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

/// `guardian policy delete`.
#[derive(Args, Debug)]
pub struct DeleteArgs {
    #[command(flatten)]
    protected: ProtectedArg,
    #[command(flatten)]
    change: ChangeArgs,
}

pub async fn run(invocation: &Invocation, command: PolicyVerb) -> Result {
    match command {
        PolicyVerb::List => {
            let policies = invocation.project()?.request(operations::list_policies()).pages().all().await?;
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
            let policy: PolicyBody =
                protected.environment(invocation)?.request(operations::get_policy()).json().await?;
            print_warnings(&policy);
            invocation.out.value(&policy, &policy.environment, || describe(&policy))
        }
        PolicyVerb::Set(args) => set::set(invocation, &args).await,
        PolicyVerb::Exception(command) => exception::run(invocation, &command).await,
        PolicyVerb::WeeklyFreeze(command) => weekly::run(invocation, &command).await,
        PolicyVerb::Freeze(args) => freeze::freeze(invocation, &args).await,
        PolicyVerb::Unfreeze(args) => freeze::unfreeze(invocation, &args).await,
        PolicyVerb::Delete(DeleteArgs { protected, change }) => {
            let name = protected.name(invocation)?;
            let done = |_: &NoBody| Confirmation::new(name, format!("{name} is no longer protected."));
            let call = protected.environment(invocation)?.request(operations::delete_policy());
            invocation.change(call, &change, done).await.map_err(with_review_advice)
        }
    }
}
