//! Recognises the configs of a base that a change gives another key.

use super::edits::LayerEdits;
use domain::{ConfigId, ConfigKey, Digest, EnvironmentName, State};
use std::collections::BTreeMap;

/// The deleted layers whose documents the change writes under a new key of the same base, each with that key.
pub(super) fn renamed_layers(state: &State, edits: &LayerEdits) -> BTreeMap<ConfigId, ConfigKey> {
    let deleted =
        edits.layers.iter().filter(|(id, layer)| layer.is_none() && state.is_base(&id.environment_id()));
    let mut deleted: BTreeMap<(&EnvironmentName, Digest), &ConfigId> =
        deleted.filter_map(|(id, _)| Some(((&id.environment, state.config(id)?.digest), id))).collect();

    let mut renamed = BTreeMap::new();
    for (id, layer) in &edits.layers {
        if let Some(layer) = layer
            && !deleted.is_empty()
            && state.config(id).is_none()
            && let Some(old) = deleted.remove(&(&id.environment, layer.content.digest()))
        {
            renamed.insert(old.clone(), id.key.clone());
        }
    }
    renamed
}
