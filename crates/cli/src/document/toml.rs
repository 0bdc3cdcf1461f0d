//! TOML to JSON. The order of members is kept; dates become strings.

use crate::failure::{Failure, Result};
use guardian_client::api::Document;
use serde::ser::{Error as _, Serialize, Serializer};
use toml::{Table, Value};

/// A TOML value that is written as JSON, or refused if JSON has no such value.
struct AsJson<'a>(&'a Value);

impl Serialize for AsJson<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        match self.0 {
            Value::Float(number) if !number.is_finite() => {
                Err(S::Error::custom(format!("{number} is not a JSON number")))
            }
            Value::Datetime(time) => serializer.serialize_str(&time.to_string()),
            Value::Array(items) => serializer.collect_seq(items.iter().map(AsJson)),
            Value::Table(members) => object(members, serializer),
            simple => simple.serialize(serializer),
        }
    }
}

fn object<S: Serializer>(members: &Table, serializer: S) -> std::result::Result<S::Ok, S::Error> {
    serializer.collect_map(members.iter().map(|(name, value)| (name, AsJson(value))))
}

/// Converts TOML text to a JSON document.
pub fn parse(text: &str) -> Result<Document> {
    let table: Table = text.parse().map_err(|error: toml::de::Error| {
        let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
        let line = before.matches('\n').count() + 1;
        let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
        Failure::usage(format!("not TOML: line {line}, column {column}: {}", error.message()))
    })?;
    Document::from_value(&AsJson(&Value::Table(table))).map_err(|error| Failure::usage(error.to_string()))
}
