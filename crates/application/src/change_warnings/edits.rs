//! What a change does to layers and bases, whichever way it takes.

use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{
    BindingChange, ChangeKind, Command, ConfigId, ConfigKey, ConfigWrite, Content, EnvironmentId,
    FLAG_SCHEMA, LayerMode, Operation, RelatedList, State, Version,
};
use exact_json::parse;
use flag_rules::is_killed;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// What the examination of a config costs besides its documents, as bytes.
pub(super) const CONFIG_COST_BYTES: usize = 256;

/// A layer as a change writes it.
pub(crate) struct EditedLayer {
    pub(crate) content: Content,
    pub(crate) mode: LayerMode,
    pub(crate) binding: BindingChange,
}

#[derive(Default)]
pub(crate) struct LayerEdits {
    /// `None` stands for a deletion.
    pub(super) layers: BTreeMap<ConfigId, Option<EditedLayer>>,
    /// The layers that a rollback or an undo writes, each with the version that it returns to.
    pub(super) restored: BTreeMap<ConfigId, Version>,
    /// An environment that gets another base, with the chain of that base.
    rebased: Option<(EnvironmentId, RelatedList<EnvironmentId>)>,
    /// An environment that is deleted, with the configs that it inherits.
    pub(super) deleted_heir: Option<EnvironmentId>,
}

impl LayerEdits {
    pub(crate) fn of(state: &State, command: &Command) -> Self {
        let mut edits = Self::default();
        match command.unlayered() {
            Command::PutConfig { write, .. } => edits.write(write),
            Command::DeleteConfig(deletion) => edits.delete(&deletion.id),
            Command::DefineEnvironment(new) => {
                if state.environment(&new.id).is_some_and(|old| old.base() != new.base.as_ref()) {
                    let base = new.base.clone().map(|name| EnvironmentId { name, ..new.id.clone() });
                    let chain = base.map_or_default(|base| state.chain(&base));
                    edits.rebased = Some((new.id.clone(), chain));
                }
            }
            Command::DeleteEnvironment { id } => {
                edits.deleted_heir = (state.chain(id).len() > 1).then(|| id.clone());
            }
            other => {
                for operation in other.properties().operations {
                    match operation {
                        Operation::Put(write) => edits.write(write),
                        Operation::Delete { id, .. } => edits.delete(id),
                        Operation::Check { .. } => {}
                    }
                }
            }
        }
        edits
    }

    pub(crate) fn put(&mut self, id: ConfigId, layer: EditedLayer) {
        self.layers.insert(id, Some(layer));
    }

    fn write(&mut self, write: &ConfigWrite) {
        let layer =
            EditedLayer { content: write.content.clone(), mode: write.mode, binding: write.binding.clone() };
        self.put(write.id.clone(), layer);
        if let ChangeKind::Rollback { from } = write.kind {
            self.restored.insert(write.id.clone(), from);
        }
    }

    pub(crate) fn delete(&mut self, id: &ConfigId) {
        self.layers.insert(id.clone(), None);
    }

    /// Whether the environment has a layer of its own after the change.
    pub(super) fn leaves_layer(&self, state: &State, id: &ConfigId) -> bool {
        self.layers.get(id).map_or_else(|| state.config(id).is_some(), Option::is_some)
    }

    /// Whether the change writes nothing but killed flags over flags.
    pub(super) fn only_kills(&self, state: &State) -> bool {
        let kills = |(id, layer): (&ConfigId, &Option<EditedLayer>)| {
            state.has_built_in(id, FLAG_SCHEMA)
                && layer
                    .as_ref()
                    .and_then(|layer| parse(layer.content.as_str()))
                    .is_some_and(|flag| is_killed(&flag))
        };
        !self.layers.is_empty() && self.layers.iter().all(kills)
    }

    /// Whether an environment gets another base. That names none of the keys that it loses.
    pub(super) fn changes_base(&self) -> bool {
        self.rebased.is_some()
    }

    /// Whether an environment may lose a config or a layer of one.
    pub(crate) fn may_remove(&self) -> bool {
        let removes =
            |layer: &Option<EditedLayer>| layer.as_ref().is_none_or(|layer| layer.mode == LayerMode::Hide);
        self.changes_base() || self.deleted_heir.is_some() || self.layers.values().any(removes)
    }

    /// The environment and its bases after the change.
    pub(super) fn chain(&self, state: &State, id: &EnvironmentId) -> RelatedList<EnvironmentId> {
        let mut chain = state.chain(id);
        if let Some((rebased, bases)) = &self.rebased
            && let Some(at) = chain.iter().position(|environment| environment == rebased)
        {
            chain.truncate(at + 1);
            chain.extend(bases.iter().cloned());
        }
        chain
    }

    /// For each key, the environments in which the change begins.
    pub(super) fn origins(&self, state: &State) -> BTreeMap<ConfigKey, BTreeSet<EnvironmentId>> {
        let mut origins: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for id in self.layers.keys() {
            origins.entry(id.key.clone()).or_default().insert(id.environment_id());
        }
        if let Some((rebased, bases)) = &self.rebased {
            for base in state.chain(rebased).iter().skip(1).chain(bases) {
                for config in state.configs_from(base, Bound::Unbounded) {
                    origins.entry(config.id.key.clone()).or_default().insert(rebased.clone());
                }
            }
        }
        origins
    }

    /// An estimate of the bytes that an examination reads, up to the size of one large document.
    pub(super) fn cost(&self, state: &State) -> usize {
        if self.rebased.is_some() || self.deleted_heir.is_some() {
            return DOCUMENT_BYTES_MAX;
        }
        let mut bytes = 0;
        for (id, layer) in &self.layers {
            let written = layer.as_ref().map_or(0, |layer| layer.content.as_str().len());
            for environment in state.near(&id.environment_id()) {
                let stack = state.stack(&environment.config(&id.key));
                let stored: usize = stack.layers.iter().map(|layer| layer.bytes as usize).sum();
                bytes += CONFIG_COST_BYTES + written.max(stored);
            }
            if bytes >= DOCUMENT_BYTES_MAX {
                return DOCUMENT_BYTES_MAX;
            }
        }
        bytes
    }
}
