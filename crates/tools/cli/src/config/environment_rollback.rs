//! `guardian rollback --all`: shows the plan, asks, and rolls back the environment.

use super::base_rollback::remark;
use super::moment::EarlierState;
use crate::batches::{BatchArgs, BatchPlan};
use crate::change::ChangeArgs;
use crate::invocation::Invocation;
use crate::output::{counted, note};
use crate::prompt::confirm;
use crate::readers::ChangedConfigs;
use clap::Args;
use guardian_client::api::{Code, EffectBody, EnvironmentRollbackBody, TransactionAnswer, operations};
use guardian_client::{Call, EnvironmentClient};
use guardian_toolkit::failure::{Failure, Result};

/// The advice after a plan has become outdated.
const NEW_PLAN: &str =
    "that change was kept; to see the new plan, run the command again without --yes and --if-revision";

/// The options that need `--all`.
#[derive(Args, Debug)]
pub struct AllArgs {
    /// With --all: only configs with this key prefix
    #[arg(long, value_name = "PREFIX", conflicts_with = "key")]
    prefix: Option<String>,
    /// With --all: fail if one of the configs has changed since this revision
    #[arg(long, value_name = "REVISION", conflicts_with = "key")]
    if_revision: Option<u64>,
    /// With --all: use several transactions if the change is too large for one. It is then not atomic
    #[arg(long, conflicts_with = "key")]
    batches: bool,
}

/// The rollback of an environment.
pub struct EnvironmentRollbackRun<'a> {
    pub invocation: &'a Invocation,
    pub environment: &'a EnvironmentClient,
    pub state: &'a EarlierState,
    pub options: &'a AllArgs,
    /// The parameter `secrets` of the API.
    pub secrets: Option<&'a str>,
    pub change: &'a ChangeArgs,
}

impl EnvironmentRollbackRun<'_> {
    pub async fn run(&self, yes: bool) -> Result {
        let out = &self.invocation.out;
        let name = self.environment.name();
        let to_revision = self.state.revision(self.environment).await?;
        let plan = self.plan(to_revision).await?;
        let results = &plan.answer.body.results;
        // A rollback to a time before the environment existed would delete all its configs.
        if !results.is_empty() {
            self.state.require_created(self.environment).await?;
        }

        let is_last_step = self.change.dry_run || results.is_empty();
        let mut remarked = None;
        if is_last_step || !yes {
            plan.print(self.invocation)?;
            remarked = self.remark(&plan.answer.dry_run.effects).await.inspect(|text| note(text));
        }

        if is_last_step {
            if !results.is_empty() {
                note(&format!(
                    "To make exactly these changes, add --if-revision {}",
                    plan.answer.body.revision
                ));
            }
            return Ok(());
        }

        let own = format!("{}/{name}/", self.environment.project());
        let effects = &plan.answer.dry_run.effects;
        let deleted = effects
            .iter()
            .filter(|effect| effect.action == "delete" && effect.name.starts_with(&own))
            .count();
        if deleted > 0 {
            let configs = counted(&deleted, "config");
            note(&format!(
                "warning: this deletes {configs} that {name} did not have at revision {to_revision}"
            ));
        }
        let count = counted(&results.len(), "config");
        confirm(&format!("Roll back {count} of {name} to revision {to_revision}?"), yes)?;

        // With --yes no plan was shown, and one transaction can undo whatever a running pipeline has written by then.
        let is_exact = !yes || self.options.batches || self.options.if_revision.is_some();
        let answer = if is_exact {
            self.commit_exactly(to_revision, &plan).await?
        } else {
            self.commit(&self.call(to_revision, None), None).await?
        };
        let Some(answer) = answer else { return Ok(()) };

        let count = counted(&answer.results.len(), "config");
        let printed =
            out.value(&answer, name, || format!("Rolled back {count} of {name} to revision {to_revision}."));
        if let Some(text) = self.remark(&[]).await
            && remarked.as_ref() != Some(&text)
        {
            note(&text);
        }

        let changed = ChangedConfigs::of_transaction(&answer);
        self.invocation.await_readers(&self.change.review, &changed, printed).await
    }

    async fn plan(&self, to_revision: u64) -> Result<BatchPlan> {
        let call = self.call(to_revision, self.options.if_revision);
        let plan = self.batches().plan(&call, &self.change.review).await;
        // The earlier layers may be refused because they do not fit the base as it is now.
        if let Some(
            Code::BaseRequired
            | Code::MergeNeedsObject
            | Code::ValidationFailed
            | Code::ChangeBreaksDocuments,
        ) = plan.as_ref().err().and_then(|failure| failure.code)
            && let Some(text) = self.remark(&[]).await
        {
            note(&text);
        }
        plan.map_err(|failure| self.outdated(failure))
    }

    /// Makes the planned changes, unless one of the configs has changed since.
    async fn commit_exactly(&self, to_revision: u64, plan: &BatchPlan) -> Result<Option<TransactionAnswer>> {
        let call = self.call(to_revision, Some(plan.answer.body.revision));
        self.commit(&call, Some(plan.transactions)).await.map_err(|failure| self.outdated(failure))
    }

    async fn commit(
        &self,
        call: &Call<TransactionAnswer>,
        planned: Option<usize>,
    ) -> Result<Option<TransactionAnswer>> {
        self.batches().commit(self.invocation, call, &self.change.review, planned).await
    }

    fn outdated(&self, failure: Failure) -> Failure {
        if failure.code != Some(Code::VersionConflict) {
            return failure;
        }
        failure
            .during(format_args!("{} has changed since the plan", self.environment.name()))
            .advise(NEW_PLAN)
    }

    fn call(&self, to_revision: u64, expected_revision: Option<u64>) -> Call<TransactionAnswer> {
        let mut body = EnvironmentRollbackBody::new(to_revision);
        body.prefix.clone_from(&self.options.prefix);
        body.expected_revision = expected_revision;
        body.message.clone_from(&self.change.message);
        self.environment.request(operations::rollback_environment(&body)).query_if("secrets", self.secrets)
    }

    fn batches(&self) -> BatchArgs {
        BatchArgs { batches: self.options.batches }
    }

    async fn remark(&self, planned: &[EffectBody]) -> Option<String> {
        remark(
            self.invocation,
            self.environment,
            self.state,
            self.options.prefix.as_deref(),
            planned,
            &self.change.kept_options(),
        )
        .await
    }
}
