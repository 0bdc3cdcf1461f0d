//! Puts the kill of a flag around the rule of a new layer.

use crate::error::{DocumentFault, Error};
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{Content, LayerMode};
use exact_json::{JsonNode, parse};

/// What a write has to do with the kill of its flag.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum KillHandling {
    /// It is no flag, or its document says what becomes of the kill.
    AsWritten,
    /// It has the kill of the view, if there is one.
    Kept,
    /// The flag has changed since the view.
    Outdated,
}

/// A new layer with the kill that the environment has now, in its `own` layer or in its `effective` document. `None` if
/// the new layer would not end that kill.
pub(crate) fn with_present_kill(
    new: &Content,
    mode: LayerMode,
    own: Option<&Content>,
    effective: Option<&Content>,
) -> Result<Option<Content>, Error> {
    let Some(layer) = tree(new) else { return Ok(None) };
    let is_merged = mode == LayerMode::Merge;
    let inherited = || {
        let overrides = flag_rules::overrides_kill(&layer, is_merged);
        effective.and_then(tree).filter(|flag| overrides && flag_rules::is_killed(flag))
    };
    let killed = own.and_then(tree).filter(flag_rules::has_kill_switch).or_else(inherited);
    let Some(text) = killed.and_then(|killed| flag_rules::with_kill_of(&killed, &layer, is_merged)) else {
        return Ok(None);
    };

    if new.secrets().iter().any(|secret| secret.pointer.starts_with("/targeting")) {
        let message =
            "the flag is killed, and a kill cannot wrap a rule with a secret; first run `guardian flag on`";
        return Err(Error::Invalid { field: "content", message: message.to_owned() });
    }
    let too_large = |bytes| DocumentFault::TooLarge {
        field: "content with its kill",
        bytes,
        bytes_max: DOCUMENT_BYTES_MAX,
    };
    let killed = Content::from_compact(&text).map_err(|error| too_large(error.bytes))?;
    Ok(Some(killed.with_secrets(new.secrets().to_vec())))
}

fn tree(content: &Content) -> Option<JsonNode<'_>> {
    parse(content.as_str())
}
