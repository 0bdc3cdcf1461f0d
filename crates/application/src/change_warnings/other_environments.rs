//! The warning that follows from the same key in the other environments of a project.

use super::edits::LayerEdits;
use crate::commit::{ChangeWarning, WarningCode};
use domain::{Config, ConfigId, State};

/// Maximum number of keys that are looked up in every environment. A project can have a thousand environments.
const KEYS_COMPARED_MAX: usize = 100;

pub(super) struct OtherEnvironments<'a> {
    pub(super) state: &'a State,
    pub(super) edits: &'a LayerEdits,
    pub(super) may_read: Box<dyn Fn(&ConfigId) -> bool + 'a>,
}

impl OtherEnvironments<'_> {
    /// For a config that is written without a schema. An environment may be unchecked on purpose, so the warning comes
    /// only once for each change to the config that has the schema.
    pub(super) fn missing_schema(&self, id: &ConfigId) -> Option<ChangeWarning> {
        let environment = id.environment_id();
        if self.edits.layers.len() > KEYS_COMPARED_MAX || self.state.is_abstract(&environment) {
            return None;
        }

        // An environment that inherits the document checks it with its own schema.
        let is_heir = |other: &ConfigId| self.state.chain(&other.environment_id()).contains(&environment);
        let last_written = self.state.config(id).map(|layer| layer.revision);
        let is_news = |other: &Config| Some(other.revision) > last_written;
        self.beside(id).find_map(|other| {
            let binding = self.state.config(&other).filter(|layer| is_news(layer))?.binding.as_ref()?;
            if is_heir(&other) || !(self.may_read)(&other) {
                return None;
            }
            let message = format!(
                "{}/{} has no schema, so any document is accepted, but {} checks it with the schema {}",
                id.environment, id.key, other.environment, binding.schema
            );
            Some(ChangeWarning::new(WarningCode::SchemaMissing, message).about(id))
        })
    }

    /// The same key in each environment in which the change leaves it alone.
    fn beside<'a>(&'a self, id: &'a ConfigId) -> impl Iterator<Item = ConfigId> {
        let all = self.state.environments(&id.project).map(|environment| environment.id.config(&id.key));
        all.filter(|other| !self.edits.layers.contains_key(other))
    }
}
