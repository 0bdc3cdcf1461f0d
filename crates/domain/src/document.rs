//! The text of a JSON document, byte for byte as it is served.
//!
//! The domain treats the text as opaque: parsing, the nesting limit and schema validation happen before a command is
//! proposed.

use crate::limits::DOCUMENT_BYTES_MAX;
use crate::{Digest, SecretForm, SecretPlace};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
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
pub struct Content {
    text: Arc<str>,
    /// Never empty. One pointer wide, because most documents have none.
    secrets: Option<Arc<Vec<SecretPlace>>>,
}

impl Content {
    /// Takes compact JSON text that the caller has already parsed. Fails only if it is too large.
    pub fn from_compact(text: &str) -> Result<Self, ContentError> {
        if text.len() > DOCUMENT_BYTES_MAX {
            return Err(ContentError { bytes: text.len() });
        }
        Ok(Self { text: Arc::from(text), secrets: None })
    }

    /// The empty text, for a layer that hides a config.
    pub fn empty() -> Self {
        Self { text: Arc::from(""), secrets: None }
    }

    /// The same text with these secret places instead of its own.
    #[must_use]
    pub fn with_secrets(self, places: Vec<SecretPlace>) -> Self {
        Self { secrets: (!places.is_empty()).then(|| Arc::new(places)), ..self }
    }

    /// The secret places. A string at any other place is an ordinary value, whatever it looks like.
    pub fn secrets(&self) -> &[SecretPlace] {
        self.secrets.as_deref().map_or(&[], Vec::as_slice)
    }

    pub fn has_secrets(&self) -> bool {
        self.secrets.is_some()
    }

    /// Whether the text has the plaintext of a secret.
    pub fn is_revealed(&self) -> bool {
        self.secrets().iter().any(|place| place.form == SecretForm::Open)
    }

    /// The JSON text.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// The JSON text, without copying it.
    pub fn shared(&self) -> Arc<str> {
        self.text.clone()
    }

    /// The SHA-256 digest of the text.
    pub fn digest(&self) -> Digest {
        Digest::of(&[self.text.as_bytes()])
    }
}

impl fmt::Debug for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Content({} bytes)", self.text.len())
    }
}

/// The stored form of a document with secrets. Any other document is stored as a string.
#[derive(Deserialize, Serialize)]
struct SealedContent<Text, Places> {
    text: Text,
    secrets: Places,
}

impl Serialize for Content {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.secrets {
            None => serializer.serialize_str(&self.text),
            Some(secrets) => SealedContent { text: &*self.text, secrets }.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Content {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ContentVisitor)
    }
}

struct ContentVisitor;

impl<'de> de::Visitor<'de> for ContentVisitor {
    type Value = Content;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the text of a document")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Content, E> {
        Content::from_compact(text).map_err(E::custom)
    }

    fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<Content, A::Error> {
        let stored = SealedContent::<String, _>::deserialize(de::value::MapAccessDeserializer::new(map))?;
        self.visit_str(&stored.text).map(|content| content.with_secrets(stored.secrets))
    }
}
