//! Compares the secrets of two versions of a layer by their ciphertext, so it needs no key.

use crate::commit::COMPARED_BYTES_MAX;
use crate::error::Error;
use crate::ports::View;
use domain::{ConfigRevision, Content, SecretPlace, Version, is_within};
use exact_json::JsonNode;

/// What reading a version costs besides its document, as bytes.
const VERSION_COST_BYTES: usize = 16 * 1024;

pub(super) fn tree(content: &Content) -> Option<JsonNode<'_>> {
    exact_json::parse(content.as_str())
}

/// The secrets of `new` whose ciphertext `old` does not have.
pub(crate) fn newer_secrets(old: &Content, new: &Content) -> Vec<SecretPlace> {
    let Some((before, after)) = tree(old).zip(tree(new)) else { return Vec::new() };
    let differs = |place: &&SecretPlace| {
        let values = before.place(&place.pointer).ok().zip(after.place(&place.pointer).ok());
        !values.is_some_and(|(before, after)| before.equals(after))
    };
    new.secrets().iter().filter(differs).cloned().collect()
}

/// The secrets of `old` at which `new` has no value.
pub(super) fn removed_secrets(old: &Content, new: &Content) -> Vec<SecretPlace> {
    let Some(after) = tree(new).filter(|_| old.has_secrets()) else { return Vec::new() };
    let is_removed = |place: &&SecretPlace| {
        after.place(&place.pointer).ok().is_none_or(JsonNode::is_null)
            && !new.secrets().iter().any(|outer| is_within(&place.pointer, &outer.pointer))
    };
    old.secrets().iter().filter(is_removed).cloned().collect()
}

/// Whether the later version has new secrets, and nothing else.
pub(super) fn is_rotation(before: &ConfigRevision, after: &ConfigRevision) -> bool {
    let Some((old, new)) = before.content.as_ref().zip(after.content.as_ref()) else { return false };
    new.has_secrets()
        && before.mode == after.mode
        && !newer_secrets(old, new).is_empty()
        && !differs_in_plaintext(old, new)
}

/// The document `old` with the secrets of `new`, and no others; `None` if it has no place for one, or becomes too large.
pub(super) fn with_secrets_of(new: &Content, old: &Content) -> Option<Content> {
    let (source, mut document) = tree(new).zip(tree(old))?;
    let removed = removed_secrets(old, new);
    for place in &removed {
        document.remove_place(&place.pointer);
    }
    for SecretPlace { pointer, .. } in new.secrets() {
        document.set_place(pointer, source.place(pointer).ok()?.clone());
        document.place(pointer).ok()?;
    }

    let is_replaced = |old: &SecretPlace| {
        removed.contains(old) || new.secrets().iter().any(|new| is_within(&old.pointer, &new.pointer))
    };
    let mut places: Vec<_> =
        old.secrets().iter().filter(|old| !is_replaced(old)).chain(new.secrets()).cloned().collect();
    places.sort_by(|one, other| one.pointer.cmp(&other.pointer));
    Some(Content::from_compact(&document.text()).ok()?.with_secrets(places))
}

/// Why the newer secrets may not fit the other values of the earlier version; `None` if each was changed on its own.
pub(super) fn entanglement(
    view: &View,
    earlier: &ConfigRevision,
    own: &ConfigRevision,
    newer: &[SecretPlace],
) -> Result<Option<String>, Error> {
    let mut before = earlier.content.clone();
    let mut bytes = 0;
    for version in (earlier.version.0 + 1..=own.version.0).map(Version) {
        let Some(stored) =
            view.archive.config_revision(&own.id, version)?.filter(|_| bytes < COMPARED_BYTES_MAX)
        else {
            return Ok(Some(
                "the history is too long to tell whether other values changed with it".to_owned(),
            ));
        };
        // A deletion in between changes no value of the document that follows it.
        let Some(after) = stored.content else { continue };
        bytes += VERSION_COST_BYTES + after.as_str().len();

        if let Some(before) = &before
            && newer_secrets(before, &after)
                .iter()
                .any(|changed| newer.iter().any(|kept| kept.pointer == changed.pointer))
            && differs_in_plaintext(before, &after)
        {
            return Ok(Some(format!("version {version} changed it together with other values")));
        }
        before = Some(after);
    }
    Ok(None)
}

fn differs_in_plaintext(before: &Content, after: &Content) -> bool {
    let Some((mut one, mut other)) = tree(before).zip(tree(after)) else { return true };
    for place in before.secrets().iter().chain(after.secrets()) {
        one.set_place(&place.pointer, JsonNode::null());
        other.set_place(&place.pointer, JsonNode::null());
    }
    !one.equals(&other)
}
