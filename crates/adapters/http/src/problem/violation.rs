//! The lists in a problem: violations of schemas, and conflicts of a promotion.

use crate::layer::layer_body;
use application::ports::Violation;
use application::{DocumentFailure, PromotionConflict, StepFailure};
use guardian_api::{DocumentFailureBody, PromotionConflictBody, ViolationBody};

pub(super) fn violation_bodies(violations: &[Violation]) -> Vec<ViolationBody> {
    violations.iter().map(|violation| violation_body(violation, None)).collect()
}

/// The violations of all steps, with the number of each step.
pub(super) fn step_violation_bodies(failures: &[StepFailure]) -> Vec<ViolationBody> {
    let of_step = |failure: &StepFailure| -> Vec<ViolationBody> {
        let step = u64::try_from(failure.step).ok();
        failure.violations.iter().map(|violation| violation_body(violation, step)).collect()
    };
    failures.iter().flat_map(of_step).collect()
}

/// The documents that violate a schema version.
pub(crate) fn failure_bodies(failures: &[DocumentFailure]) -> Vec<DocumentFailureBody> {
    let body = |failure: &DocumentFailure| DocumentFailureBody {
        environment: failure.id.environment.as_str().to_owned(),
        key: failure.id.key.as_str().to_owned(),
        version: failure.version.0,
        layers: (!failure.layers.is_empty()).then(|| failure.layers.iter().map(layer_body).collect()),
        errors: violation_bodies(&failure.violations),
    };
    failures.iter().map(body).collect()
}

fn violation_body(violation: &Violation, operation: Option<u64>) -> ViolationBody {
    ViolationBody {
        pointer: violation.pointer.clone(),
        schema_pointer: violation.schema_pointer.clone(),
        keyword: violation.keyword.clone(),
        message: violation.message.clone(),
        operation,
    }
}

pub(super) fn conflict_bodies(conflicts: &[PromotionConflict]) -> Vec<PromotionConflictBody> {
    let value = |text: &Option<String>| text.as_deref().and_then(|text| serde_json::from_str(text).ok());
    let body = |conflict: &PromotionConflict| PromotionConflictBody {
        key: conflict.key.as_str().to_owned(),
        pointer: conflict.pointer.clone(),
        from: value(&conflict.from),
        to: value(&conflict.to),
        killed_in: conflict.killed_in.iter().map(ToString::to_string).collect(),
    };
    conflicts.iter().map(body).collect()
}
