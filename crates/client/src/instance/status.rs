//! The part of a report that changes.

use std::collections::BTreeMap;

/// What an instance runs and what it refuses. The reasons are sent as they are, so they must not quote secret values.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct InstanceStatus {
    /// It has processed all changes up to this revision.
    pub revision: u64,
    /// The stable configs that it refuses, each with the reason. The first 16 are reported.
    pub rejected: BTreeMap<String, String>,
    /// For each change request whose candidates it has tried: `Ok` if it runs them, or the reason why not.
    pub changes: BTreeMap<u64, Result<(), String>>,
}
