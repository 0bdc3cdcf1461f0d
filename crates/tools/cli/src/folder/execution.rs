//! Makes or proposes the changes of a plan, in the order in which they depend on each other.

use super::batch;
use super::change::PlannedChange;
use super::environments::EnvironmentDifference;
use super::marks;
use super::plan::Plan;
use super::submission::PlanSubmission;
use crate::change::ReviewArgs;
use crate::output::{Progress, counted, note};
use crate::readers::ChangedConfigs;
use crate::secret::withheld;
use crate::staging::require_plan;
use guardian_client::api::{Code, FolderChangeBody, PlanStepBody, TransactionBody, operations};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

impl Plan {
    /// Makes or proposes the changes, and prints their numbers after `verb`. After an interruption, a new plan contains
    /// only the remaining changes.
    pub async fn apply(&self, mut submission: PlanSubmission<'_>, verb: &str) -> Result {
        if submission.review.proposes() {
            require_plan(submission.project, &submission.review.rollout).await?;
            self.require_proposable(&submission.review)?;
        }

        let mut etags = Vec::new();
        for environment in &self.environments {
            etags.push(
                environment
                    .make(&mut submission, environment.preparation(), environment.etag.clone())
                    .await?,
            );
        }

        // The pins come before the schemas, because a strict schema refuses a version that unpinned documents fail.
        for pins in batch::batches(&self.pins) {
            let call = batch::transaction(submission.project, pins, submission.message);
            submission.send(call.untyped(), |error| batch::failure(error, pins)).await?;
        }
        for schema in &self.schemas {
            schema.apply(&mut submission).await?;
        }

        let batches = self.batches();
        // The check of a large plan may have left out the documents.
        if !self.changes_only_configs() && batches.len() > 1 {
            self.check_configs(submission.project).await?;
        }
        marks::mark_unchanged(submission.project, self.marks.as_deref().unwrap_or_default()).await;
        let changed = change(self, &mut submission, &batches).await?;

        // An environment loses its base or its abstract flag only now, because it needs its new configs for that.
        for (environment, etag) in self.environments.iter().zip(etags) {
            environment.make(&mut submission, environment.completion(), etag).await?;
        }

        let sealed = self.configs.iter().filter(|config| config.has_secrets());
        let bases = sealed.map(|config| config.environment.as_str()).collect();
        withheld::check(submission.invocation, submission.project, &bases).await;

        let text = format!("{verb}: {}.", self.counts(|action| format!("{action}d")));
        match &submission.review {
            review if !review.only_proposes() && !submission.has_proposed => {
                let PlanSubmission { invocation, project, .. } = submission;
                invocation.await_readers_in(project, review, &changed, invocation.out.text(&text)).await
            }
            review if review.wait => submission.invocation.out.remark(&text),
            _ => Ok(()),
        }
    }

    /// A request has one change, and is checked when it is submitted. So the changes of a larger plan can only be
    /// proposed one after the other, each once the one before it was applied.
    fn require_proposable(&self, review: &ReviewArgs) -> Result {
        let environments = |step: fn(&EnvironmentDifference) -> Option<PlanStepBody>| {
            self.environments
                .iter()
                .filter(move |environment| step(environment).is_some())
                .map(EnvironmentDifference::place)
        };
        let steps: Vec<String> = environments(EnvironmentDifference::preparation)
            .chain(batch::batches(&self.pins).iter().map(|pins| counted(&pins.len(), "pin")))
            .chain(self.schemas.iter().map(|schema| format!("schema {}", schema.name)))
            .chain(self.batches().iter().map(|batch| counted(&batch.len(), "config")))
            .chain(environments(EnvironmentDifference::completion))
            .collect();
        if steps.len() == 1 {
            return Ok(());
        }
        let text =
            format!("takes {} change requests, one after the other: {}", steps.len(), steps.join(", "));
        let advice = if review.at.is_some() {
            "--at needs one request; apply the schemas and environments first"
        } else if !review.wait {
            "add --wait, which proposes each request once the one before it was applied"
        } else {
            note(&format!("This {text}."));
            return Ok(());
        };
        Err(Failure::usage(format!("this {text}")).detail("nothing was proposed").advise(advice))
    }
}

/// Changes the configs, one transaction for each batch.
async fn change(
    plan: &Plan,
    submission: &mut PlanSubmission<'_>,
    batches: &[&[PlannedChange]],
) -> Result<ChangedConfigs> {
    let total: usize = batches.iter().map(|batch| batch.len()).sum();
    // A bar would overwrite the link of a request.
    let progress =
        (!submission.review.proposes()).then(|| Progress::items("Changing configs", Some(total as u64)));
    let mut done = 0;
    let mut changed = ChangedConfigs::default();

    for batch in batches {
        let explain = |error| {
            let failure =
                batch::failure(error, batch).detail(format!("{done} of {total} configs were changed"));
            let advice = match failure.status {
                exit::CONFLICT => "a config was changed concurrently; see the differences: guardian plan",
                _ => "fix the error and repeat the command; it continues where it stopped",
            };
            match failure.code {
                Some(
                    Code::ApprovalRequired
                    | Code::Frozen
                    | Code::ChangeClosed
                    | Code::ChangeRepeated
                    | Code::RolloutInProgress
                    | Code::PlanTooLoose
                    | Code::InvalidSecret
                    | Code::SecretsNotConfigured
                    | Code::SecretKeyUnavailable
                    | Code::SecretNotInherited
                    | Code::SecretLost
                    | Code::UnsafeChange
                    | Code::ContractViolated,
                ) => failure,
                // Without a code, the failure is that of a proxy or the network, and its own advice says more.
                None => failure.or_advise(advice),
                Some(_) => failure.advise(advice),
            }
        };

        // After its end, a temporary change would look like a change outside the folder.
        let call = if plan.marks.is_some() && submission.review.rollout.for_seconds.is_none() {
            let TransactionBody { operations, message } = batch::body(batch, submission.message);
            let files = Box::pin(plan.marks_of(submission.project, batch)).await;
            submission.project.request(operations::apply_folder(&FolderChangeBody {
                operations,
                files,
                message,
            }))
        } else {
            batch::transaction(submission.project, batch, submission.message)
        };
        if let Some(answer) = submission.send_documents(call.untyped(), explain).await? {
            changed.add_transaction(&answer.json()?);
        }

        done += batch.len();
        if let Some(progress) = &progress {
            progress.add(batch.len() as u64);
        }
    }
    Ok(changed)
}
