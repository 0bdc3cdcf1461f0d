//! Decisions on configs in environments that have a base or are a base. An environment is *above* its base.

use crate::entities::rules::Decision;
use crate::limits::KEY_HOLDS_MAX;
use crate::{
    Binding, Config, ConfigId, Environment, Event, LayerForm, LayerMode, LayersHold, Permission,
    Precondition, ProjectName, Rejection, Resource, SchemaName, State,
};
use std::collections::BTreeSet;

impl State {
    /// Whether a config meets a precondition. An inherited config exists.
    pub fn meets(&self, id: &ConfigId, expected: Precondition) -> bool {
        let own = self.config(id).map(|config| config.version);
        match expected {
            Precondition::Absent => !self.stack(id).exists(),
            Precondition::Present => self.stack(id).exists(),
            Precondition::Version(version) => own.unwrap_or_default() == version,
            Precondition::Tag(tag) => self.layer_tag(id) == Some(tag),
            Precondition::Any => true,
        }
    }
}

impl Decision<'_> {
    /// Whether the environment has a base, is a base, or is abstract.
    pub(crate) fn is_layered(&self, environment: &Environment) -> bool {
        environment.base().is_some() || environment.is_abstract() || self.state.is_base(&environment.id)
    }

    /// Rejects a checked change if the environment gained or lost its base after the check. [`Self::near_schemas`] also
    /// detects this, but it runs only for layered environments, so it can miss an environment that has lost its base.
    pub(crate) fn has_same_base(&self, environment: &Environment, id: &ConfigId) -> Result<(), Rejection> {
        match self.checked {
            Some(checked) if environment.linked() > checked => Err(Rejection::LayersChanged(id.clone())),
            _ => Ok(()),
        }
    }

    /// Checks that the environment may have a layer of this mode.
    pub(crate) fn may_have_mode(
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
    pub(crate) fn has_something_to_hide(&self, id: &ConfigId) -> Result<(), Rejection> {
        let environment = self.state.environment(&id.environment_id());
        let Some(base) = environment.and_then(Environment::base) else { return Ok(()) };
        let below = ConfigId { environment: base.clone(), ..id.clone() };
        if self.state.stack(&below).exists() { Ok(()) } else { Err(Rejection::ConfigNotFound(below)) }
    }

    /// Rejects the change while another request blocks changes to configs in the project, or to layers with this key.
    /// The request that holds the whole project ignores holds on keys; otherwise the two would wait for each other.
    pub(crate) fn not_held(&self, id: &ConfigId) -> Result<(), Rejection> {
        let Some(project) = self.state.project(&id.project) else { return Ok(()) };
        let is_blocking = |hold: &LayersHold| hold.holds(&self.proposal.request_id, self.proposal.at);
        match project.layers_hold.as_ref().filter(|hold| hold.is_live(self.proposal.at)) {
            Some(hold) if is_blocking(hold) => Err(Rejection::LayersHeld(id.project.clone())),
            None if project.key_holds.get(&id.key).is_some_and(is_blocking)
                && self.state.is_layered(&id.environment_id()) =>
            {
                Err(Rejection::KeyHeld(id.clone()))
            }
            _ => Ok(()),
        }
    }

    /// Blocks or unblocks config changes by other requests. The permission to write documents or environments anywhere
    /// in the project is enough.
    pub(crate) fn hold_layers(&self, project: &ProjectName, hold: bool) -> Result<Vec<Event>, Rejection> {
        let writes = [Permission::DocumentWrite, Permission::EnvironmentWrite];
        let who = self.proposal.principal();
        let at = self.proposal.at;
        crate::access::authorize_somewhere(self.state, who, &writes, project, at)
            .map_err(Rejection::Denied)?;
        self.existing_project(project)?;
        Ok(vec![Event::LayersHeld { project: project.clone(), hold }])
    }

    /// Blocks or unblocks changes by other requests to the layers with this key. Neither takes nor ends the hold of
    /// another request.
    pub(crate) fn hold_key(&self, id: &ConfigId, hold: bool) -> Result<Vec<Event>, Rejection> {
        let resource = Resource::Config(id);
        self.require(Permission::DocumentDelete, resource)
            .or_else(|_| self.require(Permission::DocumentWrite, resource))?;
        self.existing_environment(&id.environment_id())?;

        // Holds expire by themselves, so a proposer that dies does not block the key for good.
        let holds = self.state.project(&id.project).into_iter().flat_map(|project| &project.key_holds);
        let others = holds.filter(|(_, held)| held.holds(&self.proposal.request_id, self.proposal.at));
        let keys: Vec<_> = others.map(|(key, _)| key).collect();
        if keys.contains(&&id.key) || (hold && keys.len() >= KEY_HOLDS_MAX) {
            return Err(Rejection::KeyHeld(id.clone()));
        }
        Ok(vec![Event::KeyHeld { id: id.clone(), hold }])
    }

    /// Whether the check holds for whatever document this layer has now.
    fn is_overwritten(&self, id: &ConfigId) -> bool {
        let form = || self.state.config(id).map(LayerForm::from);
        self.overwrites.is_some_and(|checked| form().as_ref() == Some(checked))
    }

    /// Returns the schemas that configs with this key may follow after the change, in this environment and in the
    /// environments above and below. Rejects the change if it was not checked, or if an input of the check has changed
    /// since. The inputs are these schemas, the bases of these environments, and their layers for this key. The
    /// document of a layer that is overwritten is no input.
    pub(crate) fn near_schemas(
        &self,
        id: &ConfigId,
        binding: Option<&Binding>,
    ) -> Result<BTreeSet<SchemaName>, Rejection> {
        // A command without the wrapper `Layered` is refused, so no use case can forget the check.
        let changed = || Rejection::LayersChanged(id.clone());
        let checked = self.checked.ok_or_else(changed)?;

        let mut near: BTreeSet<SchemaName> = followed(binding).into_iter().collect();
        for environment in self.state.near(&id.environment_id()) {
            let layer = ConfigId { environment: environment.name.clone(), ..id.clone() };
            let linked = self.state.environment(&environment).map(Environment::linked);
            // If an overwritten layer counted, only one of several concurrent puts to it would succeed in each round.
            let is_input = || layer != *id || !self.is_overwritten(id);
            let written = self.state.layer_changed(&layer).filter(|_| is_input());
            if linked.max(written).is_some_and(|revision| revision > checked) {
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
