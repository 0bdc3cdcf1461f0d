//! `guardian apply`: applies the folder to the server.

use super::environments::EnvironmentDifference;
use super::layout::FolderLayout;
use super::manifest::Manifest;
use super::marks;
use super::plan::{ComparisonArgs, Plan};
use super::secrets::FOLDER_ADVICE;
use super::submission::PlanSubmission;
use crate::change::{ReviewArgs, WithRollout};
use crate::invocation::Invocation;
use crate::output::note;
use crate::prompt::confirm;
use crate::proposal::{RequestWait, WaitGoal, brief_request};
use clap::Args;
use guardian_client::ProjectClient;
use guardian_client::api::{ChangeRequestBody, Code, PolicyBody, operations};
use guardian_toolkit::advice::is_outage;
use guardian_toolkit::failure::{Failure, Result};
use std::cell::Cell;
use std::path::PathBuf;

/// How often the folder is compared with the server while earlier commits are being applied.
const COMPARISONS_MAX: usize = 5;

/// `guardian apply`.
#[derive(Args, Debug)]
pub struct ApplyArgs {
    /// Folder with guardian.yaml
    #[arg(short, long, value_name = "DIR", default_value = ".")]
    folder: PathBuf,
    #[command(flatten)]
    comparison: ComparisonArgs,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    /// Reason for the changes, such as the id of a commit
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
    #[command(flatten)]
    review: WithRollout<ReviewArgs>,
}

/// Runs the command. It can be interrupted and repeated: completed changes are not repeated.
pub async fn apply(invocation: &Invocation, args: ApplyArgs) -> Result {
    let manifest = Manifest::require(&args.folder)?;
    let project = manifest.project(&invocation.target)?;
    let layout = FolderLayout::scan(&args.folder, &manifest)?;
    layout.note_skipped();
    if invocation.target.project_name().ok() != Some(project.name()) {
        invocation.hints.name_project(project.name());
    }
    crate::proposal::warn_of_earlier_steps(&project, &args.review).await;

    let is_behind = Cell::new(false);
    let changes_schemas = Cell::new(false);
    let attempt = async || {
        let mut plan = Plan::make(&project, &layout, &manifest, args.comparison, &args.review.allow).await?;
        let yes = args.yes || args.review.only_proposes();
        plan.find_secrets(&project, !yes).await?;
        plan.add_pins(&project).await;
        is_behind.set(!plan.outdated.is_empty() || plan.configs.iter().any(|config| config.is_after_pending));
        changes_schemas.set(!plan.schemas.is_empty());

        if plan.is_empty() {
            if !plan.outdated.is_empty() && !yes {
                plan.outdated.announce();
                confirm("Withdraw them?", false)?;
            }
            plan.outdated.withdraw(&project, None).await?;
            marks::mark_unchanged(&project, plan.marks.as_deref().unwrap_or_default()).await;
            warn_of_rollouts(invocation, &project).await;
            return plan.print(invocation);
        }

        if !yes {
            plan.print(invocation)?;
            plan.outdated.announce();
        } else if let Some(text) = plan.transactions() {
            note(&text);
        }
        plan.report_secrets(invocation, &project, FOLDER_ADVICE);
        plan.report_unpermitted();
        plan.require_stageable(&project, &args.review).await?;
        plan.check_unless_atomic(&project).await?;
        confirm(&format!("Apply this to the project {}?", project.name()), yes)?;
        plan.outdated.withdraw(&project, args.review.replaces).await?;

        let message = args.message.as_deref();
        let review = ReviewArgs { allow: plan.allowed.clone(), ..ReviewArgs::clone(&args.review) };
        plan.apply(
            PlanSubmission { invocation, project: &project, message, review, has_proposed: false },
            "Applied",
        )
        .await
    };

    // An earlier commit may have been approved or applied since the comparison.
    let is_overtaken =
        |failure: &Failure| matches!(failure.code, Some(Code::VersionConflict | Code::ChangeClosed));
    for _ in 1..COMPARISONS_MAX {
        match Box::pin(attempt()).await {
            Err(failure) if is_behind.get() && is_overtaken(&failure) => {}
            Err(failure) if changes_schemas.get() && failure.code == Some(Code::RolloutInProgress) => {
                Box::pin(await_rollout(invocation, &project, &args.review, failure)).await?;
            }
            Err(failure) if changes_schemas.get() => return Err(with_advice_on_schemas(failure)),
            done => return done,
        }
    }
    Box::pin(attempt()).await
}

fn with_advice_on_schemas(failure: Failure) -> Failure {
    match failure.code {
        Some(Code::ChangeRepeated) => failure.advise(
            "the schema has changed since, so that request cannot be retried. Correct a value; after a person's abort, you can \
             also give other stages, such as --stages 10%",
        ),
        Some(Code::Forbidden) => failure.advise(
            "a schema could test guesses of a secret, so changing that of a config with secrets needs config:secret:read. To \
             grant a permission: guardian api-key grant ID PERMISSION",
        ),
        _ => failure,
    }
}

/// A schema cannot wait in the queue, so the command waits for the rollout that has refused it. Returns the refusal if that
/// rollout does not end by itself.
async fn await_rollout(
    invocation: &Invocation,
    project: &ProjectClient,
    review: &ReviewArgs,
    refusal: Failure,
) -> Result {
    let id = refusal.problem.as_ref().and_then(|problem| problem.other.get("change_request")?.as_u64());
    let Some(id) = id else { return Err(refusal) };
    let request = brief_request(project, id).await?;
    if !review.wait && (review.only_proposes() || !request.impact.automatic) {
        return Err(refusal);
    }

    note(&format!("A schema changes, so this waits for the rollout of change request {id}."));
    RequestWait::new(invocation, project.clone(), request, review.rollout.wait_timeout)
        .until(WaitGoal::Applied)
        .await
}

/// For a folder that equals the stable configs: warns of the rollouts that are about to change them.
async fn warn_of_rollouts(invocation: &Invocation, project: &ProjectClient) {
    let rolling = project.request(operations::list_changes()).query("state", "rolling").pages();
    for ChangeRequestBody { id, .. } in rolling.all().await.unwrap_or_default() {
        invocation.hint(&format!(
            "warning: the rollout of change request {id} still changes configs. To stop it: guardian change undo {id}"
        ));
    }
}

impl Plan {
    /// Another base reaches all instances at once. With a plan, it is refused unless somebody must approve it.
    async fn require_stageable(&self, project: &ProjectClient, review: &ReviewArgs) -> Result {
        if review.rollout.plan.is_none() && !review.rollout.lacks_stages() {
            return Ok(());
        }
        for EnvironmentDifference { name, .. } in
            self.environments.iter().filter(|environment| environment.changes_base())
        {
            let text =
                format!("a change of the base of {name} cannot be staged: it reaches all instances at once");
            match project.environment(name).request(operations::get_policy()).json::<PolicyBody>().await {
                Ok(policy) if policy.approvals > 0 => note(&format!("warning: {text}")),
                Err(error) if is_outage(&error) => return Err(error.into()),
                _ => {
                    return Err(Failure::usage(text).detail("nothing was changed").advise(format!(
                        "first roll out the new values in {name} itself; then change its base without --stages or --plan"
                    )));
                }
            }
        }
        Ok(())
    }
}
