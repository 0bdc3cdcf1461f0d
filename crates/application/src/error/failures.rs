//! Documents that break their schemas, and changes that conflict.

use crate::layer_ref::LayerRef;
use crate::ports::Violation;
use domain::{ConfigId, ConfigKey, Version};

/// Maximum number of failing documents that are listed when a new version is refused. The total counts all failures.
pub const FAILURES_LISTED_MAX: usize = 100;

/// A document that does not satisfy its schema after a change.
#[derive(Clone, Debug)]
pub struct DocumentFailure {
    pub id: ConfigId,
    /// Its version; 0 if it is inherited.
    pub version: Version,
    /// The layers of the document; empty in an environment without a base.
    pub layers: Vec<LayerRef>,
    pub violations: Vec<Violation>,
}

/// The documents that do not satisfy their schemas after a change.
#[derive(Clone, Debug)]
pub struct BrokenDocuments {
    pub total: u64,
    /// The first few failing documents, sorted by project, environment and key.
    pub failures: Vec<DocumentFailure>,
}

/// An operation of a transaction whose document does not satisfy its schema.
#[derive(Clone, Debug)]
pub struct StepFailure {
    /// The index of the operation, from 0.
    pub step: usize,
    pub violations: Vec<Violation>,
}

/// A value that both environments changed.
#[derive(Clone, Debug)]
pub struct PromotionConflict {
    pub key: ConfigKey,
    /// The position in the layer, as a JSON Pointer; empty for the whole layer.
    pub pointer: String,
    /// The JSON text of the value in the source; `None` if the value is missing or too long to quote.
    pub from: Option<String>,
    /// The JSON text of the value in the target; `None` if the value is missing or too long to quote.
    pub to: Option<String>,
    /// The environments in which the value has the kill switch of a flag.
    pub killed_in: Vec<domain::EnvironmentName>,
}

/// The values that both environments changed.
#[derive(Clone, Debug)]
pub struct PromotionConflicts {
    pub total: u64,
    /// The first few conflicts, sorted by key.
    pub conflicts: Vec<PromotionConflict>,
}

/// A document that a consumer cannot read.
#[derive(Clone, Debug)]
pub struct ContractViolation {
    pub consumer: domain::ConsumerName,
    /// `None`, and no violations, if the caller may not read the config.
    pub config: Option<ConfigId>,
    /// The change request, if the document is its candidate.
    pub candidate: Option<u64>,
    pub violations: Vec<Violation>,
}

impl std::fmt::Display for ContractViolation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "consumer {} cannot read ", self.consumer)?;
        if let Some(number) = self.candidate {
            write!(f, "the candidate of change request {number} for ")?;
        }
        match (&self.config, self.violations.first()) {
            (Some(id), Some(first)) => {
                write!(f, "config {} in environment {}: {}", id.key, id.environment, first.message)
            }
            _ => f.write_str("a document that the change reaches; the details need config:document:read"),
        }
    }
}
