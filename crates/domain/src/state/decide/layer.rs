//! Decisions on configs in environments that have a base or are a base. An environment is *above* its base.

use super::Decision;
use crate::{
    Binding, Config, ConfigId, Environment, LayerMode, Precondition, ProjectName, Rejection, SchemaName,
    Version,
};
use std::collections::BTreeSet;

impl Decision<'_> {
    /// Whether the environment has a base, is a base, or is abstract.
    pub(super) fn is_layered(&self, environment: &Environment) -> bool {
        environment.base().is_some() || environment.is_abstract() || self.state.is_base(&environment.id)
    }

    /// Whether the precondition is met, counting inherited configs.
    pub(super) fn met_by_layers(&self, id: &ConfigId, expected: Precondition) -> bool {
        let own = self.state.config(id).map(|config| config.version);
        match expected {
            Precondition::Absent => !self.state.stack(id).exists(),
            Precondition::Present => self.state.stack(id).exists(),
            Precondition::Version(version) => own.unwrap_or_default() == version,
            Precondition::Tag(tag) => self.state.layer_tag(id) == Some(tag),
            Precondition::Any => true,
        }
    }

    /// Rejects a checked change if the environment gained or lost its base after the check. [`Self::near_schemas`] also
    /// detects this, but it runs only for layered environments, so it can miss an environment that has lost its base.
    pub(super) fn has_same_base(&self, environment: &Environment, id: &ConfigId) -> Result<(), Rejection> {
        match self.checked {
            Some(checked) if environment.linked() > checked => Err(Rejection::LayersChanged(id.clone())),
            _ => Ok(()),
        }
    }

    /// Checks that the environment may have a layer of this mode.
    pub(super) fn may_have_mode(
        environment: &Environment,
        id: &ConfigId,
        mode: LayerMode,
    ) -> Result<(), Rejection> {
        if mode.is_replace() {
            return Ok(());
        }
        environment.base().map(|_| ()).ok_or_else(|| Rejection::BaseRequired(id.clone()))
    }

    /// Rejects a write that would hide a config that the base does not have. Transactions skip this rule, because the
    /// same transaction may create the config in the base. Writes that copy a layer, such as rollbacks, skip it too:
    /// the base may have lost the config since the original layer was written.
    pub(super) fn has_something_to_hide(&self, id: &ConfigId) -> Result<(), Rejection> {
        let environment = self.state.environment(&id.environment_id());
        let Some(base) = environment.and_then(Environment::base) else { return Ok(()) };
        let below = ConfigId { environment: base.clone(), ..id.clone() };
        if self.state.stack(&below).exists() { Ok(()) } else { Err(Rejection::ConfigNotFound(below)) }
    }

    /// Rejects the change while another request blocks changes to configs in the project.
    pub(super) fn not_held(&self, project: &ProjectName) -> Result<(), Rejection> {
        let hold = self.state.project(project).and_then(|project| project.layers_hold.as_ref());
        match hold.filter(|hold| hold.holds(&self.proposal.request_id, self.proposal.at)) {
            Some(_) => Err(Rejection::LayersHeld(project.clone())),
            None => Ok(()),
        }
    }

    /// Returns the schemas that configs with this key may follow after the change, in this environment and in the
    /// environments above and below. Rejects the change if it was not checked, or if an input of the check has changed
    /// since. The inputs are these schemas, the bases of these environments, and their layers for this key.
    pub(super) fn near_schemas(
        &self,
        id: &ConfigId,
        binding: Option<&Binding>,
    ) -> Result<BTreeSet<SchemaName>, Rejection> {
        let changed = || Rejection::LayersChanged(id.clone());
        let checked = self.checked.ok_or_else(changed)?;
        let mut near: BTreeSet<SchemaName> = followed(binding).into_iter().collect();
        for environment in self.state.near(&id.environment_id()) {
            let layer = ConfigId { environment: environment.name.clone(), ..id.clone() };
            let linked = self.state.environment(&environment).map(Environment::linked);
            if linked.max(self.state.layer_changed(&layer)).is_some_and(|revision| revision > checked) {
                return Err(changed());
            }
            near.extend(
                self.state.config(&layer).and_then(|layer: &Config| followed(layer.binding.as_ref())),
            );
        }
        for schema in near.iter().filter_map(|name| self.state.schema(&id.schema_id(name))) {
            if schema.is_held(self.proposal.at) {
                return Err(Rejection::SchemaHeld(schema.id.clone()));
            }
            if schema.revision > checked {
                return Err(changed());
            }
        }
        Ok(near)
    }
}

/// The schema that the binding follows; `None` if the binding is pinned or absent.
fn followed(binding: Option<&Binding>) -> Option<SchemaName> {
    binding.filter(|binding| binding.pinned.is_none()).map(|binding| binding.schema.clone())
}

impl Precondition {
    /// The version of the config that the precondition names.
    pub fn version(self) -> Option<Version> {
        match self {
            Self::Version(version) => Some(version),
            Self::Tag(tag) => Some(tag.version),
            Self::Absent | Self::Present | Self::Any => None,
        }
    }
}
