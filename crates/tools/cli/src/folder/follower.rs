//! A layer that a new version of its schema concerns.

use super::change::PlannedChange;
use super::server::ServerConfig;
use guardian_client::api::{BindingBody, BindingField};

/// A layer that follows the newest version of a schema which the plan changes.
#[derive(Debug)]
pub(super) struct SchemaFollower {
    pub(super) environment: String,
    pub(super) key: String,
    pub(super) stored: ServerConfig,
    pub(super) schema: String,
    pub(super) has_base: bool,
    /// Whether the folder binds it in the same way.
    pub(super) stays_bound: bool,
}

impl SchemaFollower {
    pub(super) fn is_changed_by(&self, config: &PlannedChange) -> bool {
        config.environment == self.environment && config.key == self.key
    }

    pub(super) fn rebinding(&self, version: Option<u64>) -> PlannedChange {
        let binding = BindingField::Named(BindingBody { name: self.schema.clone(), version });
        let change = PlannedChange::rebinding(&self.environment, &self.key, &self.stored, binding);
        if self.has_base { change.in_layers() } else { change }
    }
}
