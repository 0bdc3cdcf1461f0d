//! Bodies of transactions.

use super::config::{binding_change, layer_content, layer_mode};
use super::invalid;
use crate::entity_tag::entity_tag;
use crate::problem::Problem;
use application::{Step, StepKind, TransactionResult};
use domain::{ChangeKind, ConfigId, ConfigKey, EnvironmentName, Precondition, ProjectName, Version};
use guardian_api::{
    BindingField, ExpectedVersion, TransactionAnswer, TransactionOperationBody, TransactionOperationKind,
    TransactionOperationResultBody,
};

/// Checks the member `prefix` of a body.
pub(crate) fn check_prefix(prefix: Option<&str>) -> Result<(), Problem> {
    match prefix.filter(|prefix| !ConfigKey::is_prefix(prefix)) {
        Some(prefix) => {
            Err(invalid("prefix", &format!("{prefix:?} must match {}", ConfigKey::PREFIX_PATTERN)))
        }
        None => Ok(()),
    }
}

/// Converts the operations of a transaction.
pub(crate) fn steps(
    operations: Vec<TransactionOperationBody>,
    project: &ProjectName,
) -> Result<Vec<Step>, Problem> {
    operations.into_iter().enumerate().map(|(number, operation)| step(operation, number, project)).collect()
}

/// Converts one step of a transaction; `number` is its zero-based index.
fn step(body: TransactionOperationBody, number: usize, project: &ProjectName) -> Result<Step, Problem> {
    let at = |problem: Problem| problem.with("operation", number);
    let field = |name: &str| format!("operations[{number}].{name}");
    let id = ConfigId {
        project: project.clone(),
        environment: EnvironmentName::parse(&body.environment).map_err(|error| at(error.into()))?,
        key: ConfigKey::parse(&body.key).map_err(|error| at(error.into()))?,
    };

    let tag = body.expected_etag.as_deref().map(|text| {
        let rule = "must be an ETag of a config, such as \"7.1042\"";
        entity_tag(text).ok_or_else(|| at(invalid(field("expected_etag"), rule)))
    });
    let expected = match (tag.transpose()?, &body.expected_version, body.op) {
        (Some(tag), ExpectedVersion::Number(version), _) if tag.version() != Some(Version(*version)) => {
            return Err(at(invalid(field("expected_version"), "must match expected_etag, or be \"any\"")));
        }
        (Some(tag), ..) => tag,
        (None, ExpectedVersion::Number(version), _) => Precondition::Version(Version(*version)),
        (None, ExpectedVersion::Any, TransactionOperationKind::Put) => Precondition::Any,
        (None, ExpectedVersion::Any, TransactionOperationKind::Delete) => Precondition::Present,
        (None, ExpectedVersion::Any, TransactionOperationKind::Check) => {
            return Err(at(invalid(field("expected_version"), "must be a version for op check")));
        }
    };

    if body.op != TransactionOperationKind::Put {
        if body.content.is_some() {
            return Err(at(invalid(field("content"), "is allowed only for op put")));
        }
        if !matches!(body.schema, BindingField::Missing) || body.inherit_schema {
            return Err(at(invalid(field("schema"), "is allowed only for op put")));
        }
        if body.mode.is_some() {
            return Err(at(invalid(field("mode"), "is allowed only for op put")));
        }
    }

    Ok(match body.op {
        TransactionOperationKind::Check => Step::Check { id, expected },
        // Version 0 means that the config does not exist, so this deletion could never succeed.
        TransactionOperationKind::Delete if expected == Precondition::Version(Version(0)) => {
            return Err(at(invalid(field("expected_version"), "must be at least 1 for op delete")));
        }
        TransactionOperationKind::Delete => Step::Delete { id, expected },
        TransactionOperationKind::Put => {
            let mode = body.mode.map(layer_mode);
            let content = layer_content(&field("content"), mode, body.content.as_ref());
            Step::Put {
                id,
                content: content.map_err(at)?,
                mode,
                binding: binding_change(body.schema, body.inherit_schema).map_err(at)?,
                expected,
                kind: ChangeKind::Update,
            }
        }
    })
}

pub(crate) fn transaction_answer(revision: u64, transacted: &TransactionResult) -> TransactionAnswer {
    let result = |result: &application::StepResult| TransactionOperationResultBody {
        op: match result.step {
            StepKind::Check => TransactionOperationKind::Check,
            StepKind::Put => TransactionOperationKind::Put,
            StepKind::Delete => TransactionOperationKind::Delete,
        },
        environment: result.id.environment.as_str().to_owned(),
        key: result.id.key.as_str().to_owned(),
        version: result.version.0,
        unchanged: result.unchanged.then_some(true),
    };
    TransactionAnswer { revision, results: transacted.results.iter().map(result).collect() }
}
