//! Bodies of the check of a plan.

use super::environment::{environment_update, new_environment};
use super::invalid;
use super::schema::{schema_mode, warnings_body};
use super::transaction::steps;
use super::warning::warning_bodies;
use crate::problem::Problem;
use application::{CheckedPlan, PlanStep, Transact, UpdateSchema, compact};
use domain::limits::SCHEMA_BYTES_MAX;
use domain::{EnvironmentId, EnvironmentName, Message, ProjectName, SchemaId, SchemaName};
use guardian_api::{PlanCheckBody, PlanStepBody};

pub(crate) fn plan_step(body: PlanStepBody, project: &ProjectName) -> Result<PlanStep, Problem> {
    let project = project.clone();
    Ok(match (body.create_environment, body.update_environment, body.put_schema, body.transaction) {
        (Some(new), None, None, None) => PlanStep::CreateEnvironment(new_environment(&new, project)?),
        (None, Some(named), None, None) => {
            let id = EnvironmentId { project, name: EnvironmentName::parse(&named.name)? };
            PlanStep::UpdateEnvironment(environment_update(&named.change, id, None)?)
        }
        (None, None, Some(new), None) => PlanStep::PutSchema(UpdateSchema {
            id: SchemaId { project, name: SchemaName::parse(&new.name)? },
            schema: compact("schema", new.schema.as_str(), SCHEMA_BYTES_MAX)?,
            mode: new.mode.map(schema_mode),
            expected: None,
        }),
        (None, None, None, Some(transaction)) => PlanStep::Transact(Transact {
            steps: steps(transaction.operations, &project)?,
            message: Message::parse(transaction.message.as_deref().unwrap_or_default())?,
        }),
        _ => return Err(invalid("steps", "must have exactly one member in each item")),
    })
}

/// Names the step that a refusal is about.
pub(crate) fn in_step(problem: Problem, step: Option<usize>) -> Problem {
    step.into_iter().fold(problem, |problem, step| problem.with("pointer", format!("/steps/{step}")))
}

pub(crate) fn plan_check_body(checked: &CheckedPlan) -> PlanCheckBody {
    PlanCheckBody {
        revision: checked.revision.0,
        transaction_operations_max: checked.transaction_operations_max as u64,
        schemas: checked.warnings.iter().map(warnings_body).collect(),
        warning_details: warning_bodies(&checked.change_warnings),
    }
}
