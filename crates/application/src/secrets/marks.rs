//! Seals that travel with a document although it has no secret there: in a promotion, a copy, or an export.

use crate::error::SecretError;
use domain::limits::SECRET_POINTER_BYTES_MAX;
use domain::{ConfigWrite, Content, SecretForm, SecretPlace, State};
use exact_json::{JsonNode, PlaceFault};
use std::collections::BTreeSet;

/// The document with these seals. Those at its own secrets are left out.
pub(crate) fn with_seals<'a>(content: Content, pointers: impl IntoIterator<Item = &'a String>) -> Content {
    let mut places = content.secrets().to_vec();
    for pointer in pointers {
        if places.iter().all(|place| place.pointer != *pointer) {
            places.push(SecretPlace { pointer: pointer.clone(), form: SecretForm::Marked });
        }
    }
    content.with_secrets(places)
}

/// Moves the seals from the document to the terms of its write, unless the layer has them already.
pub(super) fn take_seals(state: &State, write: &mut ConfigWrite) -> Result<(), SecretError> {
    let (seals, places): (Vec<_>, Vec<_>) =
        write.content.secrets().iter().cloned().partition(|place| place.form == SecretForm::Marked);
    let mut pointers = BTreeSet::new();
    for SecretPlace { pointer, .. } in seals {
        if pointer.len() > SECRET_POINTER_BYTES_MAX
            || matches!(JsonNode::null().place(&pointer), Err(PlaceFault::Malformed(_)))
        {
            let rule = format!("needs a JSON Pointer of at most {SECRET_POINTER_BYTES_MAX} bytes");
            return Err(SecretError::invalid(&pointer, rule));
        }
        if !state.marks(&write.id).is_some_and(|marks| marks.pointers.contains(&pointer)) {
            pointers.insert(pointer);
        }
    }
    write.content = write.content.clone().with_secrets(places);
    write.sealing.marked.extend(pointers);
    Ok(())
}
