//! `guardian project secret-policy`.

use crate::change::DirectChangeArgs;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{ListTable, ago, counted, inert};
use clap::Args;
use guardian_client::api::{OverdueSecretBody, SecretPolicyBody, SecretPolicyChange, operations};
use guardian_toolkit::failure::Result;

/// `guardian project secret-policy`.
#[derive(Args, Debug)]
pub struct SecretPolicyArgs {
    /// Name of the project
    name: String,
    /// Open an alert when a secret value is older than this number of days
    #[arg(long, value_name = "DAYS")]
    max_age_days: Option<u64>,
    /// Remove the maximum age
    #[arg(long, conflicts_with = "max_age_days")]
    no_max_age: bool,
    #[command(flatten)]
    change: DirectChangeArgs,
}

pub async fn run(invocation: &Invocation, args: SecretPolicyArgs) -> Result {
    let SecretPolicyArgs { name, max_age_days, no_max_age, change } = args;
    invocation.target.require_project(&name, "the command")?;
    invocation.target.refuse_environment("the project, and applies to all of them")?;
    let project = invocation.client()?.project(&name);
    if max_age_days.is_none() && !no_max_age {
        let policy: SecretPolicyBody = project.request(operations::get_secret_policy()).json().await?;
        return invocation.out.value(&policy, &name, || text(&name, &policy));
    }
    let call = project.request(operations::put_secret_policy(&SecretPolicyChange { max_age_days }));
    invocation.change(call, &change.into(), |policy| Confirmation::new(&name, text(&name, policy))).await
}

fn text(project: &str, policy: &SecretPolicyBody) -> String {
    let Some(days) = policy.max_age_days else {
        return format!("The secret values of {project} have no maximum age.");
    };
    let rule = format!("The secret values of {project} have a maximum age of {}.", counted(&days, "day"));
    if policy.overdue.is_empty() {
        return rule;
    }
    let table = ListTable::new("values", "KEY", |secret: &OverdueSecretBody| secret.key.clone())
        .column("ENVIRONMENT", |secret| secret.environment.clone())
        .column("POINTER", |secret| inert(&secret.pointer))
        .column("WRITTEN", |secret| ago(&secret.written_at));
    format!("{rule} These are older:\n{}", table.render(&policy.overdue, None))
}
