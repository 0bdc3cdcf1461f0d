//! The automatic policy that `guardian env protect` gives an environment, and that production has from its creation.

use super::policy::{ProtectedArg, advise_automatic, describe, order_line};
use crate::change::DirectChangeArgs;
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use clap::Args;
use guardian_client::api::{
    Code, PolicyBody, PolicyPut, RolloutPlanBody, StageBody, UntestedBody, operations,
};
use guardian_client::{Call, CallPrecondition, EnvironmentClient};
use guardian_toolkit::failure::Result;

const FIRST_STAGE_PERCENT: u8 = 5;
const BAKE_SECONDS: u32 = 60;
const GUARD_SECONDS: u32 = 300;

/// `guardian env protect`.
#[derive(Args, Debug)]
pub struct ProtectArgs {
    /// Name of the environment
    #[arg(add = complete::environments())]
    name: String,
    /// Take a change only after this environment, if the change reaches both. May be repeated
    #[arg(long, value_name = "NAME", add = complete::environments())]
    after: Vec<String>,
    #[command(flatten)]
    change: DirectChangeArgs,
}

/// Protects an environment that has no policy, or only the one for its name. Any other policy only gets the order,
/// or else is shown.
pub async fn protect(invocation: &Invocation, ProtectArgs { name, after, change }: ProtectArgs) -> Result {
    let environment = invocation.project()?.environment(&name);
    match environment.request(operations::get_policy()).json::<PolicyBody>().await {
        Ok(policy) if policy.by_name => {}
        Ok(policy) if after.iter().all(|name| policy.after.contains(name)) => {
            return show_existing(invocation, &policy);
        }
        Ok(_) => {
            let edit = |policy: &mut PolicyPut| {
                policy.after.get_or_insert_default().extend(after);
                Ok(())
            };
            return ProtectedArg::of(name).rewrite(invocation, &change.into(), None, edit).await;
        }
        Err(error) if error.code() == Some(Code::PolicyNotFound) => {}
        Err(error) => return Err(error.into()),
    }

    let done = |policy: &PolicyBody| {
        let lines: Vec<_> = [confirmation(&name)].into_iter().chain(order_line(policy)).collect();
        Confirmation::new(&name, lines.join("\n"))
    };
    invocation.change(creation(&environment, after), &change.into(), done).await.map_err(|failure| {
        match failure.code {
            Some(Code::VersionConflict) => failure
                .advise(format!("somebody has just given it a policy; see `guardian policy show {name}`")),
            _ => failure,
        }
    })
}

/// Says so if the server has protected a new environment.
pub(super) async fn announce(invocation: &Invocation, name: &str) -> Result {
    let policy =
        invocation.project()?.environment(name).request(operations::get_policy()).json::<PolicyBody>().await;
    if invocation.out.is_text() && policy.is_ok_and(|policy| policy.by_name) {
        invocation.out.remark(&confirmation(name))?;
    }
    Ok(())
}

fn show_existing(invocation: &Invocation, policy: &PolicyBody) -> Result {
    let name = &policy.environment;
    invocation.out.remark(&format!("{name} has a policy already, so nothing was changed."))?;
    invocation.out.value(policy, name, || describe(policy))?;

    if policy.min_plan.is_none() {
        invocation.hint(&format!(
            "note: this policy demands no stages. To add them: guardian policy set {name} --min-stages \
             {FIRST_STAGE_PERCENT}% --min-guard {}m --allow-untested --automatic --propose --wait",
            GUARD_SECONDS / 60
        ));
    } else if !policy.automatic {
        advise_automatic(invocation, name);
    }
    Ok(())
}

/// The call that stores the policy, on the condition that nobody has set one.
pub(super) fn creation(environment: &EnvironmentClient, after: Vec<String>) -> Call<PolicyBody> {
    let stage = |percent| {
        let mut stage = StageBody::new(BAKE_SECONDS);
        stage.percent = Some(percent);
        stage
    };
    let mut plan = RolloutPlanBody::new(vec![stage(FIRST_STAGE_PERCENT), stage(100)]);
    plan.guard_seconds = Some(GUARD_SECONDS);
    plan.untested = Some(UntestedBody::Allow);

    let mut policy = PolicyPut::new(0);
    policy.min_plan = Some(plan);
    policy.automatic = Some(true);
    policy.after = (!after.is_empty()).then_some(after);
    environment.request(operations::put_policy(&policy)).precondition(CallPrecondition::Version(0))
}

pub(super) fn confirmation(name: &str) -> String {
    format!(
        "Protected {name}: a change goes to {FIRST_STAGE_PERCENT}% of the instances first, and is undone if they fail."
    )
}
