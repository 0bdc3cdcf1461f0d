//! Deserializers for JSON members where `null` differs from absent, and for objects that combine two types.

use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

/// Deserializes a member that is present, even if it is `null`. The member is `None` only if it is absent.
pub(crate) fn present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

/// Deserializes a present member that must be an object; serde would also accept an array.
pub(crate) fn object<'de, D: Deserializer<'de>, T: DeserializeOwned>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    let members = Map::deserialize(deserializer)?;
    T::deserialize(Value::Object(members)).map(Some).map_err(D::Error::custom)
}

/// Deserializes an object that has the members of both types. `#[serde(flatten)]` would buffer the members, and a
/// [`crate::Document`] cannot be read from a buffer.
pub(crate) fn both<'de, D: Deserializer<'de>, A: DeserializeOwned, B: DeserializeOwned>(
    deserializer: D,
) -> Result<(A, B), D::Error> {
    let text = Box::<RawValue>::deserialize(deserializer)?;
    let parse = |error: serde_json::Error| D::Error::custom(error);
    Ok((serde_json::from_str(text.get()).map_err(parse)?, serde_json::from_str(text.get()).map_err(parse)?))
}
