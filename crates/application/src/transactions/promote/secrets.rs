//! Keeps secrets out of a promotion. Where either environment has one, the target keeps what it has. Only the seals go
//! along.

use domain::{ConfigId, Content, State, is_within};
use exact_json::parse;
use std::collections::BTreeSet;

/// The pointers that are marked in the source's layer, or in the target or its bases.
pub(super) fn secret_pointers(state: &State, from: &ConfigId, to: &ConfigId) -> BTreeSet<String> {
    let targets = state.chain(&to.environment_id()).into_iter().map(|below| below.config(&to.key));
    let marks = targets.chain([from.clone()]).filter_map(|layer| state.marks(&layer));
    marks.flat_map(|marks| marks.pointers.iter().cloned()).collect()
}

/// The pointers that are marked in the source's layer, but neither in the target nor in its bases.
pub(super) fn missing_seals(state: &State, from: &ConfigId, to: &ConfigId) -> BTreeSet<String> {
    let mut pointers = state.marks(from).map_or_default(|marks| marks.pointers.clone());
    for below in state.chain(&to.environment_id()) {
        if let Some(marks) = state.marks(&below.config(&to.key)) {
            pointers.retain(|pointer| !marks.pointers.iter().any(|outer| is_within(pointer, outer)));
        }
    }
    pointers
}

/// Those of the pointers at which the layer has a value other than `null`.
pub(super) fn with_value(layer: &Content, mut pointers: BTreeSet<String>) -> BTreeSet<String> {
    let document = parse(layer.as_str());
    pointers.retain(|pointer| {
        document
            .as_ref()
            .and_then(|document| document.place(pointer).ok())
            .is_some_and(|value| !value.is_null())
    });
    pointers
}

/// The pointers at which the source has a value.
pub(super) fn left_out(source: &Content, pointers: BTreeSet<String>) -> Vec<String> {
    let Some(document) = parse(source.as_str()) else {
        return Vec::new();
    };
    let mut outermost = Vec::<String>::new();
    for pointer in pointers {
        if document.place(&pointer).is_ok() && !outermost.iter().any(|outer| is_within(&pointer, outer)) {
            outermost.push(pointer);
        }
    }
    outermost
}

/// The text of the promoted layer with the target's own values at the pointers; `None` if it has no document.
pub(super) fn with_own(
    promoted: &Content,
    target: Option<&Content>,
    pointers: &BTreeSet<String>,
) -> Option<String> {
    let mut document = parse(promoted.as_str())?;
    let target = target.and_then(|own| parse(own.as_str()));
    for pointer in pointers {
        match target.as_ref().and_then(|own| own.place(pointer).ok()) {
            Some(own) => document.set_place(pointer, own.clone()),
            None => document.remove_place(pointer),
        }
    }
    Some(document.text())
}
