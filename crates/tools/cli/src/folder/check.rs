//! Checks a plan on the server, without changing anything.

use super::batch::{self, batches, check_call};
use super::change::PlannedChange;
use super::environments::EnvironmentDifference;
use super::impact;
use super::plan::Plan;
use crate::batches::add_impact;
use crate::output::note;
use crate::schema_warnings;
use guardian_client::api::{
    Code, ImpactBody, NewSchema, PlanBody, PlanCheckBody, PlanStepBody, SchemaWarningsBody, operations,
};
use guardian_client::{Call, Error, ProjectClient};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::warnings;

/// The server's limits for one check.
const STEPS_MAX: usize = 1000;
const TRANSACTIONS_MAX: usize = 100;
const OPERATIONS_MAX: usize = 10_000;
/// The server accepts 16 MiB. The rest is for the names of environments and schemas.
const BYTES_MAX: usize = 15 * 1024 * 1024;

/// The changes of one transaction.
type ConfigBatch<'a> = &'a [PlannedChange];

/// What a step of a check stands for.
enum StepSource<'a> {
    /// An environment, or the file of a schema.
    Place(String),
    Batch(ConfigBatch<'a>),
}

/// The result of a check that refused nothing.
enum CheckVerdict {
    /// The warnings about each schema.
    Accepted(Vec<SchemaWarningsBody>),
    /// The reason why the server could not check the plan.
    Unchecked(&'static str),
}

impl Plan {
    /// The changes to configs, as transactions.
    pub(super) fn batches(&self) -> Vec<ConfigBatch<'_>> {
        batches(&self.configs)
    }

    /// Checks every change, and prints the warnings about schemas and the demands of policies.
    pub async fn check(&self, project: &ProjectClient) -> Result {
        if self.changes_only_configs() {
            impact::print(self.check_configs(project).await?.as_ref());
            return Ok(());
        }
        match self.check_in_order(project).await? {
            CheckVerdict::Accepted(warnings) => {
                for (schema, warnings) in self.schemas.iter().zip(&warnings) {
                    schema_warnings::print(&schema.path.display(), warnings);
                }
            }
            CheckVerdict::Unchecked(reason) => {
                for schema in &self.schemas {
                    let tried = self.allowing(schema.call(project)).query("dry_run", true).json().await;
                    let warnings =
                        tried.map_err(|error| Failure::from(error).during(schema.path.display()))?;
                    schema_warnings::print(&schema.path.display(), &warnings);
                }
                self.warn_unchecked(reason);
            }
        }
        warnings::silently(Box::pin(self.print_impact_of_steps(project))).await;
        Ok(())
    }

    /// Checks the plan if it takes several changes, so that it does not fail after the first.
    pub(super) async fn check_unless_atomic(&self, project: &ProjectClient) -> Result {
        if self.changes_only_configs() {
            return if self.batches().len() > 1 {
                self.check_configs(project).await.map(drop)
            } else {
                Ok(())
            };
        }
        if let CheckVerdict::Unchecked(reason) = self.check_in_order(project).await? {
            self.warn_unchecked(reason);
        }
        Ok(())
    }

    fn warn_unchecked(&self, reason: &str) {
        if !self.configs.is_empty() {
            note(&format!(
                "warning: no document was checked, because {reason}. `apply` checks them after it has changed the \
                 schemas and environments."
            ));
        }
    }

    /// Checks the documents with dry runs. The server must have the environments and schemas of the folder.
    pub(super) async fn check_configs(&self, project: &ProjectClient) -> Result<Option<ImpactBody>> {
        if let Some(dry_runs) = &self.dry_runs {
            return Ok(dry_runs.impact.clone());
        }
        let mut impact = None;
        for batch in self.batches() {
            add_impact(&mut impact, self.try_batch(project, batch).await?);
        }
        Ok(impact)
    }

    /// Checks the changes in the order in which `apply` makes them.
    async fn check_in_order(&self, project: &ProjectClient) -> Result<CheckVerdict> {
        let groups = self.groups();
        let mut warnings = Vec::new();
        // The completion of an environment depends on all its configs.
        let completes = groups.len() == 1;

        for group in groups {
            let (steps, sources): (Vec<_>, Vec<_>) = self.steps(&group, completes).into_iter().unzip();
            let too_large =
                CheckVerdict::Unchecked("the schemas and environments are too large for one check");
            if steps.len() > STEPS_MAX {
                return Ok(too_large);
            }

            let call = project.request(operations::check_plan(&PlanBody::new(steps)));
            warnings = match send(self.allowing(call)).await {
                Ok(checked) => {
                    for warning in &checked.warning_details {
                        warnings::print(&warning.code, &warning.message);
                    }
                    checked.schemas
                }
                Err(Error::OutcomeUnknown { .. }) => {
                    return Ok(CheckVerdict::Unchecked("the check took too long"));
                }
                Err(error) => {
                    return match error.code() {
                        Some(Code::BodyTooLarge) => Ok(too_large),
                        _ => Err(refusal(error, &sources)),
                    };
                }
            };
        }

        for environment in
            self.environments.iter().filter(|environment| !completes && environment.completion().is_some())
        {
            note(&format!(
                "warning: the plan is too large for one check, so the documents of {} are checked only at the end of \
                 `apply`",
                environment.name
            ));
        }
        Ok(CheckVerdict::Accepted(warnings))
    }

    /// The transactions, in groups that fit into one check beside the schemas. There is at least one group.
    fn groups(&self) -> Vec<Vec<ConfigBatch<'_>>> {
        let schemas: usize = self.schemas.iter().map(|schema| schema.after.as_str().len()).sum();
        let mut groups = Vec::new();
        let mut group = Vec::new();
        let mut operations = 0;
        let mut bytes = schemas;
        for batch in self.batches() {
            let size: usize = batch.iter().map(PlannedChange::bytes).sum();
            let is_full = operations + batch.len() > OPERATIONS_MAX || bytes + size > BYTES_MAX;
            if !group.is_empty() && (is_full || group.len() == TRANSACTIONS_MAX) {
                groups.push(std::mem::take(&mut group));
                operations = 0;
                bytes = schemas;
            }
            operations += batch.len();
            bytes += size;
            group.push(batch);
        }
        groups.push(group);
        groups
    }

    fn steps<'a>(
        &'a self,
        group: &[ConfigBatch<'a>],
        completes: bool,
    ) -> Vec<(PlanStepBody, StepSource<'a>)> {
        let environments = |step: fn(&EnvironmentDifference) -> Option<PlanStepBody>| {
            self.environments.iter().filter_map(move |environment| {
                Some((step(environment)?, StepSource::Place(environment.place())))
            })
        };
        let mut steps: Vec<_> = environments(EnvironmentDifference::preparation).collect();
        let transaction = |batch: ConfigBatch<'a>| {
            let mut step = PlanStepBody::new();
            step.transaction = Some(batch::body(batch, None));
            (step, StepSource::Batch(batch))
        };
        steps.extend(batches(&self.pins).into_iter().map(transaction));
        for schema in &self.schemas {
            let mut step = PlanStepBody::new();
            step.put_schema = Some(NewSchema::new(&schema.name, schema.after.clone()));
            steps.push((step, StepSource::Place(schema.path.display().to_string())));
        }
        steps.extend(group.iter().copied().map(transaction));
        steps.extend(environments(EnvironmentDifference::completion).filter(|_| completes));
        steps
    }
}

async fn send(call: Call<PlanCheckBody>) -> std::result::Result<PlanCheckBody, Error> {
    check_call(call.query("prune", true)).await?.json()
}

/// The failure of a check, with the file or the environment that was refused.
fn refusal(error: Error, sources: &[StepSource<'_>]) -> Failure {
    let pointer = error.problem().and_then(|problem| problem.pointer.as_deref());
    let step = pointer.and_then(|pointer| pointer.strip_prefix("/steps/")?.parse::<usize>().ok());
    match step.and_then(|step| sources.get(step)) {
        Some(StepSource::Place(place)) => Failure::from(error).during(place),
        Some(StepSource::Batch(batch)) => batch::failure(error, batch),
        None => error.into(),
    }
}
