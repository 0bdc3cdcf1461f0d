//! Who may remove or replace a binding that other environments inherit. The right to write a base is not enough: the
//! binding is what limits the documents that such a writer can give to the environments above.

use crate::State;
use crate::access::{Denial, Permission, Resource, authorize};
use crate::{
    Binding, Command, ConfigId, ConfigTombstone, Environment, EnvironmentId, Event, LayerForm, LayerMode,
    NewConfigVersion, NewEnvironmentVersion, Proposal, Rejection, SchemaName,
};
use std::collections::{BTreeMap, BTreeSet};

/// The layers that events change, each with its new form; `None` for a deletion.
type NewForms<'a> = BTreeMap<&'a ConfigId, Option<LayerForm>>;

impl State {
    /// Rejects events that remove or replace a binding that another environment inherits, unless the principal may write
    /// schemas, or the config in each of these environments. `self` is the state before the events. Adding a binding
    /// where there was none needs no such right.
    pub fn may_rebind(&self, proposal: &Proposal<Command>, events: &[Event]) -> Result<(), Rejection> {
        let Some(project) = proposal.command.properties().project.filter(|project| self.has_bases(project))
        else {
            return Ok(());
        };

        let may = |permission: Permission, resource: Resource<'_>| {
            authorize(self, proposal.principal(), permission, resource, proposal.at).is_ok()
        };
        if may(Permission::SchemaWrite, Resource::Project(project)) {
            return Ok(());
        }

        // All new forms are collected first: a transaction may change several layers of one key, and only their
        // combined result says which binding an environment inherits.
        let mut forms = NewForms::new();
        for event in events {
            if let Event::EnvironmentDefined(new) = event {
                let controls = |above: &EnvironmentId| {
                    may(Permission::DocumentWrite, Resource::Configs(above, ""))
                        || may(Permission::EnvironmentWrite, Resource::Environment(above))
                };
                if self.may_lose_bindings(new) && !self.subtree(&new.id).iter().skip(1).all(controls) {
                    return Err(Rejection::Denied(Denial::InheritedBindings));
                }
            }
            let changed_form =
                new_form(event).filter(|(id, form)| self.config(id).map(LayerForm::from) != *form);
            forms.extend(changed_form);
        }

        for id in forms.keys() {
            let loses = |above: &ConfigId| {
                let before = self.stack(above).binding();
                before.is_some() && before != self.binding_after(above, &forms).as_ref()
            };
            let above = self.subtree(&id.environment_id());
            // The subtree begins with the layer's own environment, for which the write itself is authorised.
            let mut losing = above.iter().skip(1).map(|above| above.config(&id.key)).filter(loses);
            if losing.any(|above| !may(Permission::DocumentWrite, Resource::Config(&above))) {
                return Err(refusal(&proposal.command, id));
            }
        }
        Ok(())
    }

    /// The layers of which these events change only the documents: they unseal nothing, and change no config's binding.
    pub(crate) fn plain_layers<'a>(&self, events: &'a [Event]) -> BTreeSet<&'a ConfigId> {
        let forms: NewForms<'a> = events.iter().filter_map(new_form).collect();
        let keeps_bindings = |id: &&ConfigId| {
            let mut configs =
                self.subtree(&id.environment_id()).into_iter().map(|above| above.config(&id.key));
            configs
                .all(|config| self.stack(&config).binding() == self.binding_after(&config, &forms).as_ref())
        };

        let sealed =
            events.iter().filter(|event| !matches!(event, Event::ConfigPut(new) if !new.unsealed.is_empty()));
        sealed.filter_map(new_form).map(|(id, _)| id).filter(keeps_bindings).collect()
    }

    /// Tells which schema a config has after these events.
    pub(crate) fn schemas_after<'a>(
        &'a self,
        events: &'a [Event],
    ) -> impl Fn(&ConfigId) -> Option<SchemaName> + 'a {
        let forms: NewForms<'a> = events.iter().filter_map(new_form).collect();
        move |id: &ConfigId| self.binding_after(id, &forms).map(|binding| binding.schema)
    }

    /// Whether the environment leaves a base from which it may inherit bindings. Finding these bindings would examine
    /// every config, while all other commands wait.
    fn may_lose_bindings(&self, new: &NewEnvironmentVersion) -> bool {
        let base = self.environment(&new.id).and_then(Environment::base);
        base.is_some() && base != new.base.as_ref() && self.schemas(&new.id.project).next().is_some()
    }

    /// The binding that applies to a config once the layers have their new forms.
    fn binding_after(&self, id: &ConfigId, forms: &NewForms<'_>) -> Option<Binding> {
        let form = |below: &EnvironmentId| {
            let layer = below.config(&id.key);
            forms.get(&layer).cloned().unwrap_or_else(|| self.config(&layer).map(LayerForm::from))
        };
        let chain = self.chain(&id.environment_id());
        chain
            .iter()
            .filter_map(form)
            .find(|form| form.mode == LayerMode::Hide || !form.inherits_binding)?
            .binding
    }
}

fn new_form(event: &Event) -> Option<(&ConfigId, Option<LayerForm>)> {
    match event {
        Event::ConfigPut(NewConfigVersion { id, mode, binding, inherits_binding, .. }) => {
            let form =
                LayerForm { mode: *mode, binding: binding.clone(), inherits_binding: *inherits_binding };
            Some((id, Some(form)))
        }
        Event::ConfigDeleted(ConfigTombstone { id, .. }) => Some((id, None)),
        _ => None,
    }
}

/// The rejection of the change to this layer. Names the operation if the command is a transaction.
fn refusal(command: &Command, id: &ConfigId) -> Rejection {
    let denied = Rejection::Denied(Denial::InheritedBinding(id.key.clone()));
    match command {
        Command::Layered { command, .. } => refusal(command, id),
        Command::Transact { operations, .. } => {
            let number = operations.iter().position(|operation| operation.id() == id).unwrap_or_default();
            let operation = u32::try_from(number).unwrap_or(u32::MAX);
            Rejection::Operation { operation, rejection: Box::new(denied) }
        }
        _ => denied,
    }
}
