//! The values that the author of a write means to change (ADR 0058).

use crate::Digest;
use serde::{Deserialize, Serialize};

/// The values of a layer that one write changes. The new values are in the document of the write.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct LayerEdit {
    /// No value is inside another. The empty pointer stands for the whole document.
    pub values: Vec<EditedValue>,
    /// The secrets inside these values that the write leaves as they are.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept: Vec<String>,
    /// The digest of the document that the write was built on.
    pub base: Digest,
    /// Whether it creates the config, or changes the mode, the binding or the seals of the layer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub changes_form: bool,
    /// Whether its author may learn that it has changed nothing. See [`ConfigWrite::keep_same`](crate::ConfigWrite).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_be_skipped: bool,
    /// Whether it does nothing but kill a flag.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_kill: bool,
    /// Whether its author has not read the flag, so that it ends no kill.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_kill: bool,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct EditedValue {
    /// A JSON Pointer (RFC 6901) that leads through objects only.
    pub pointer: String,
    /// The digest of the value from which the new one was made. `None` if the author wants the new value whatever an
    /// earlier request leaves there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub made_from: Option<Digest>,
}

impl LayerEdit {
    pub fn pointers(&self) -> impl Iterator<Item = &str> {
        self.values.iter().map(|value| value.pointer.as_str())
    }

    /// What it adds to a command at most, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        /// What a stored value has beside its pointer, at most.
        const VALUE_BYTES: usize = 96;
        self.pointers().chain(self.kept.iter().map(String::as_str)).map(|text| text.len() + VALUE_BYTES).sum()
    }
}
