//! The places of a document that hold secret values.

use crate::EnvironmentName;
use serde::{Deserialize, Serialize};

/// The start of the string that stands for a sealed value.
pub const CIPHERTEXT_PREFIX: &str = "guardian:secret:v1:";

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SecretPlace {
    /// A JSON Pointer (RFC 6901) that leads through objects only.
    pub pointer: String,
    pub form: SecretForm,
}

/// What the document has at a place. Only ciphertext can be encoded, so a document with an open secret reaches neither
/// the log nor a disk.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SecretForm {
    /// Ciphertext from the layer of this environment.
    Sealed(EnvironmentName),
    /// Plaintext: revealed, or not yet sealed.
    #[serde(skip)]
    Open,
    /// A value that its writer wants to be an ordinary one again.
    #[serde(skip)]
    Unsealing,
    /// A pointer that becomes secret, whether or not the document has a value there.
    #[serde(skip)]
    Marked,
}

/// Whether the pointer `inner` is `outer`, or leads into its value.
pub fn is_within(inner: &str, outer: &str) -> bool {
    inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}
