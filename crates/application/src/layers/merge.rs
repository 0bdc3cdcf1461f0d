//! Merges layers into an effective document.

use crate::ports::ArchiveError;
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{ConfigRevision, Content, LayerMode, SecretPlace};
use exact_json::{JsonNode, merge, parse};

/// The reason why layers cannot be merged.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum MergeFault {
    /// A merge patch, or the document that it applies to, is not an object.
    #[error("only objects can be merged")]
    NotAnObject,
    /// The effective document is too large.
    #[error("the merged document has {bytes} bytes, at most {DOCUMENT_BYTES_MAX} are allowed")]
    TooLarge {
        /// Its size, in bytes.
        bytes: usize,
    },
    /// The document of a stored layer is missing or not JSON.
    #[error("a layer has no document")]
    Unreadable,
}

impl From<MergeFault> for ArchiveError {
    fn from(fault: MergeFault) -> Self {
        Self(Box::new(fault))
    }
}

/// Merges the layers. They are ordered from the environment itself down through its bases. If the lowest layer is a
/// merge patch, it applies to `{}`. Numbers and strings are copied byte for byte.
pub(crate) fn merged(layers: &[ConfigRevision]) -> Result<Content, MergeFault> {
    let contents: Option<Vec<_>> =
        layers.iter().map(|layer| Some((layer.mode, layer.content.clone()?))).collect();
    merged_contents(&contents.ok_or(MergeFault::Unreadable)?)
}

/// As [`merged`], for layers that need not be stored.
pub(crate) fn merged_contents(layers: &[(LayerMode, Content)]) -> Result<Content, MergeFault> {
    if let [(LayerMode::Replace, only)] = layers {
        return Ok(only.clone());
    }

    let mut secrets: Vec<SecretPlace> = Vec::new();
    let mut node = JsonNode::Object(Vec::new());
    for (mode, text) in layers.iter().rev() {
        let next = parse(text.as_str()).ok_or(MergeFault::Unreadable)?;
        secrets.retain(|below| !next.overrides(&below.pointer));
        secrets.extend_from_slice(text.secrets());
        node = match (mode, &node, &next) {
            (LayerMode::Replace, ..) => next,
            (_, JsonNode::Object(_), JsonNode::Object(_)) => merge(node, next),
            _ => return Err(MergeFault::NotAnObject),
        };
    }

    let text = node.text();
    secrets.sort_by(|left, right| left.pointer.cmp(&right.pointer));
    let content =
        Content::from_compact(&text).map_err(|error| MergeFault::TooLarge { bytes: error.bytes })?;
    Ok(content.with_secrets(secrets))
}
