//! Documents that break their schemas, and changes that conflict.

use crate::LayerRef;
use crate::ports::Violation;
use domain::{ConfigId, ConfigKey, Version};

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
}

/// The values that both environments changed.
#[derive(Clone, Debug)]
pub struct PromotionConflicts {
    pub total: u64,
    /// The first few conflicts, sorted by key.
    pub conflicts: Vec<PromotionConflict>,
}
