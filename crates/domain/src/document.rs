//! The text of a JSON document, byte for byte as it is served.
//!
//! The domain treats the text as opaque: parsing, the nesting limit and schema validation happen before a command is
//! proposed.

use crate::Digest;
use crate::limits::DOCUMENT_BYTES_MAX;
use crate::parse_str::parse_str;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::sync::Arc;

/// A document larger than [`DOCUMENT_BYTES_MAX`].
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("content has {bytes} bytes, at most {DOCUMENT_BYTES_MAX} are allowed")]
pub struct ContentError {
    /// The actual size, in bytes.
    pub bytes: usize,
}

/// The compact text of one JSON value, at most [`DOCUMENT_BYTES_MAX`] bytes. A clone shares the text.
#[derive(Clone, Eq, PartialEq)]
pub struct Content(Arc<str>);

impl Content {
    /// Takes compact JSON text that the caller has already parsed. Fails only if it is too large.
    pub fn from_compact(text: &str) -> Result<Self, ContentError> {
        if text.len() > DOCUMENT_BYTES_MAX {
            return Err(ContentError { bytes: text.len() });
        }
        Ok(Self(Arc::from(text)))
    }

    /// The empty text, for a layer that hides a config.
    pub fn empty() -> Self {
        Self(Arc::from(""))
    }

    /// The JSON text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The JSON text, without copying it.
    pub fn shared(&self) -> Arc<str> {
        self.0.clone()
    }

    /// The SHA-256 digest of the text.
    pub fn digest(&self) -> Digest {
        Digest::of(&[self.0.as_bytes()])
    }
}

impl fmt::Debug for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Content({} bytes)", self.0.len())
    }
}

impl Serialize for Content {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Content {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        parse_str(deserializer, Self::from_compact)
    }
}
