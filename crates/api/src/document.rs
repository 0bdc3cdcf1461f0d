//! A JSON document as text, byte for byte.

use serde::de::DeserializeOwned;
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;
use std::fmt;
use std::sync::Arc;

/// The text of one JSON value. Numbers, member order and white space are preserved when it is sent or received.
///
/// - A clone shares the text.
/// - Documents are equal if their texts and their secret pointers are.
/// - It works only with `serde_json`, and cannot be read inside `flatten` or a tagged enum.
#[derive(Clone, Eq, PartialEq)]
pub struct Document {
    text: Arc<str>,
    /// The members `secrets` and `unseal` of the body around the document; `None` if both are empty.
    pointers: Option<Arc<[Vec<String>; 2]>>,
}

/// The start of the string that stands for a sealed value.
pub const CIPHERTEXT_PREFIX: &str = "guardian:secret:v1:";

impl Document {
    /// Takes the text of one JSON value; fails if it is anything else.
    pub fn new(text: impl Into<Arc<str>>) -> Result<Self, serde_json::Error> {
        let text = text.into();
        serde_json::from_str::<&RawValue>(&text)?;
        Ok(Self::from_checked(text))
    }

    /// As [`Self::new`], for a text that was checked before. If it is not JSON, serialization fails.
    pub fn from_checked(text: Arc<str>) -> Self {
        Self { text, pointers: None }
    }

    /// The document of a value.
    pub fn from_value<T: Serialize>(value: &T) -> Result<Self, serde_json::Error> {
        serde_json::to_string(value).map(|text| Self::from_checked(text.into()))
    }

    /// The JSON text.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// The JSON Pointers to its secret values. In a write, the values to seal.
    pub fn secrets(&self) -> &[String] {
        self.pointers.as_ref().map_or(&[], |both| &both[0])
    }

    /// In a write: the JSON Pointers that stop being secret.
    pub fn unseal(&self) -> &[String] {
        self.pointers.as_ref().map_or(&[], |both| &both[1])
    }

    /// The same document with these [secrets](Self::secrets).
    #[must_use]
    pub fn with_secrets(self, secrets: Vec<String>) -> Self {
        let unseal = self.unseal().to_vec();
        self.with_pointers([secrets, unseal])
    }

    /// The same document with these pointers to [unseal](Self::unseal).
    #[must_use]
    pub fn with_unseal(self, unseal: Vec<String>) -> Self {
        let secrets = self.secrets().to_vec();
        self.with_pointers([secrets, unseal])
    }

    fn with_pointers(self, both: [Vec<String>; 2]) -> Self {
        Self { pointers: both.iter().any(|list| !list.is_empty()).then(|| Arc::new(both)), ..self }
    }

    /// The document as a value of type `T`.
    pub fn parse<T: DeserializeOwned>(&self) -> Result<T, serde_json::Error> {
        serde_json::from_str(&self.text).map_err(|error| {
            if self.pointers.is_none() {
                return error;
            }
            // The message may quote a secret.
            serde_json::Error::custom(format_args!(
                "a document with secrets does not fit the type, at column {}",
                error.column()
            ))
        })
    }
}

impl fmt::Debug for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.pointers.is_some() {
            return f.write_str("Document(with secrets)");
        }
        write!(f, "Document({})", self.text)
    }
}

impl Serialize for Document {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serde_json::from_str::<&RawValue>(&self.text).map_err(S::Error::custom)?.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Document {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text: Box<str> = Box::<RawValue>::deserialize(deserializer)?.into();
        Ok(Self::from_checked(text.into()))
    }
}
