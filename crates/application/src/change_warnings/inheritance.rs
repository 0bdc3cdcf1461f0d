//! What a change means for an environment that inherits it.

use super::edits::LayerEdits;
use super::words::place_name;
use domain::{ConfigId, ConfigKey, Digest, EnvironmentName, State};
use exact_json::{JsonNode, visit};
use std::collections::BTreeMap;

/// How a document changes, as the rest of a sentence about its key; `None` if it stays the same.
pub(super) fn change_summary(before: Option<&JsonNode<'_>>, after: Option<&JsonNode<'_>>) -> Option<String> {
    match (before, after) {
        (None, None) => None,
        (None, Some(_)) => Some("is new".to_owned()),
        (Some(_), None) => Some("is deleted".to_owned()),
        (Some(before), Some(after)) if before.equals(after) => None,
        (Some(before), Some(after)) => {
            let mut lost = None;
            visit(before, Some(after), &mut |place| {
                if lost.is_none() && place.other.is_none() {
                    lost = Some(place_name(place.pointer));
                }
            });
            Some(lost.map_or_else(|| "changes".to_owned(), |lost| format!("changes and loses {lost}")))
        }
    }
}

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
