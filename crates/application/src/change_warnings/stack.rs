//! The layers of one config, with or without the edits of a change.

use super::edits::LayerEdits;
use crate::layers::merged_contents;
use crate::ports::View;
use domain::{
    Binding, BindingChange, Config, ConfigId, Content, FLAG_SCHEMA, LayerMode, RelatedList, SEGMENT_SCHEMA,
    State,
};

/// A stored layer is gone or unreadable, or the layers do not merge.
pub(super) struct UnreadableStack;

enum LayerSource<'a> {
    Stored(&'a Config),
    Edited(&'a Content),
}

pub(super) struct EditedStack<'a> {
    /// From the environment down; empty if the config does not exist.
    layers: RelatedList<(LayerMode, LayerSource<'a>)>,
    pub(super) is_bound: bool,
    pub(super) is_flag: bool,
    pub(super) is_segment: bool,
}

impl<'a> EditedStack<'a> {
    pub(super) fn before(state: &'a State, id: &ConfigId) -> Self {
        let stack = state.stack(id);
        let layers = stack.layers.iter().map(|layer| (layer.mode, LayerSource::Stored(layer))).collect();
        Self::new(state, id, layers, stack.binding())
    }

    /// Follows the rules of [`State::stack`].
    pub(super) fn after(state: &'a State, id: &ConfigId, edits: &'a LayerEdits) -> Self {
        let mut layers = RelatedList::new();
        let mut is_complete = false;
        // The bindings of the layers that do not inherit theirs.
        let mut bindings = RelatedList::new();
        for environment in edits.chain(state, &id.environment_id()) {
            let at = environment.config(&id.key);
            let stored = state.config(&at);
            let (mode, source, binding) = match (edits.layers.get(&at), stored) {
                (Some(Some(edited)), _) => {
                    (edited.mode, LayerSource::Edited(&edited.content), Some(&edited.binding))
                }
                (None, Some(stored)) => (stored.mode, LayerSource::Stored(stored), None),
                (Some(None), _) | (None, None) => continue,
            };
            if mode == LayerMode::Hide {
                break;
            }

            match binding {
                Some(BindingChange::Set(binding)) => bindings.push(binding.as_ref()),
                Some(BindingChange::Inherit) => {}
                Some(BindingChange::Keep) | None => {
                    bindings.extend(
                        stored.filter(|layer| !layer.inherits_binding).map(|layer| layer.binding.as_ref()),
                    );
                }
            }
            if !is_complete {
                layers.push((mode, source));
            }
            is_complete |= mode == LayerMode::Replace;
        }
        let mut stack = Self::new(state, id, layers, bindings.first().copied().flatten());
        // The base of an environment that an import has yet to create is not known.
        stack.is_bound |= bindings.is_empty() && state.environment(&id.environment_id()).is_none();
        stack
    }

    fn new(
        state: &State,
        id: &ConfigId,
        layers: RelatedList<(LayerMode, LayerSource<'a>)>,
        binding: Option<&Binding>,
    ) -> Self {
        let is_flag = state.binds_built_in(id, binding, FLAG_SCHEMA);
        let is_segment = state.binds_built_in(id, binding, SEGMENT_SCHEMA);
        Self { layers, is_bound: binding.is_some(), is_flag, is_segment }
    }

    pub(super) fn exists(&self) -> bool {
        !self.layers.is_empty()
    }

    /// Whether the lowest layer is a merge patch, with no document to apply to.
    pub(super) fn lacks_base(&self) -> bool {
        self.layers.last().is_some_and(|(mode, _)| *mode == LayerMode::Merge)
    }

    pub(super) fn bytes(&self) -> usize {
        let sizes = self.layers.iter().map(|(_, source)| match source {
            LayerSource::Stored(config) => config.bytes as usize,
            LayerSource::Edited(content) => content.as_str().len(),
        });
        sizes.sum()
    }

    /// The effective document; `None` if the config does not exist.
    pub(super) fn document(&self, view: &View) -> Result<Option<Content>, UnreadableStack> {
        if self.layers.is_empty() {
            return Ok(None);
        }
        let mut contents = Vec::new();
        for (mode, source) in &self.layers {
            let content = match source {
                LayerSource::Edited(content) => Content::clone(content),
                LayerSource::Stored(config) => {
                    let stored = view.archive.config_revision(&config.id, config.version).ok().flatten();
                    stored.and_then(|stored| stored.content).ok_or(UnreadableStack)?
                }
            };
            contents.push((*mode, content));
        }
        merged_contents(&contents).map(Some).map_err(|_| UnreadableStack)
    }
}
