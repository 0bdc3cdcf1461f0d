//! Reads, edits and writes the policy of an environment.
//!
//! The API replaces a policy as a whole. So each change reads the policy, and writes on the condition that it is still
//! the same.

use super::text::describe;
use crate::change::ChangeArgs;
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use crate::output::inert;
use clap::Args;
use guardian_client::api::{Code, PolicyBody, PolicyPut, operations};
use guardian_client::{Call, CallPrecondition, EnvironmentClient};
use guardian_toolkit::failure::{Failure, Result};

/// The environment of a policy.
#[derive(Args, Debug)]
pub struct ProtectedArg {
    /// Environment. Default: that of --env
    #[arg(value_name = "ENVIRONMENT", add = complete::environments())]
    name: Option<String>,
}

impl ProtectedArg {
    pub fn of(name: String) -> Self {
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

    pub(super) fn environment(&self, invocation: &Invocation) -> Result<EnvironmentClient> {
        Ok(invocation.project()?.environment(self.name(invocation)?))
    }

    /// Replaces the policy with what `edit` makes of it. A new policy begins with `approvals`; without them, the policy
    /// must exist.
    pub async fn rewrite(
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
        match self.environment(invocation)?.request(operations::get_policy()).json::<PolicyBody>().await {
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
        let call = self.environment(invocation)?.request(operations::put_policy(&body));
        let call = call.precondition(CallPrecondition::Version(version));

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
    call: Call<PolicyBody>,
    pub(super) body: PolicyPut,
    /// Whether the environment has no policy yet.
    pub(super) is_new: bool,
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

pub(super) fn print_warnings(policy: &PolicyBody) {
    for warning in &policy.warnings {
        // The response to the change may repeat it.
        guardian_toolkit::warnings::print("", &inert(warning));
    }
}

/// A policy that only demands a plan has no approvals to ask for, and its own change has no rollout.
pub(super) fn with_review_advice(failure: Failure) -> Failure {
    if failure.code != Some(Code::ApprovalRequired) {
        return failure;
    }
    failure.advise("repeat the command with --propose; add --wait to apply it as soon as the policy allows")
}
