//! Converts the JSON text of a variant to the type that the application asks for; `None` if it has another type.

use open_feature::{FlagMetadata, FlagMetadataValue, StructValue, Value};
use serde_json::{Map, Value as Json};
use std::str::FromStr;

/// A boolean or a number. An integer is also a float.
pub(super) fn scalar<T: FromStr>(text: &str) -> Option<T> {
    text.trim().parse().ok()
}

pub(super) fn string(text: &str) -> Option<String> {
    serde_json::from_str(text).ok()
}

pub(super) fn object(text: &str) -> Option<StructValue> {
    serde_json::from_str(text).ok().map(fields)
}

pub(super) fn metadata(text: &str) -> FlagMetadata {
    if text == "{}" {
        return FlagMetadata::default();
    }
    let values = object(text).unwrap_or_default().fields.into_iter().filter_map(|(name, value)| {
        let value = match value {
            Value::Bool(value) => FlagMetadataValue::Bool(value),
            Value::Int(value) => FlagMetadataValue::Int(value),
            Value::Float(value) => FlagMetadataValue::Float(value),
            Value::String(value) => FlagMetadataValue::String(value),
            Value::Array(_) | Value::Struct(_) => return None,
        };
        Some((name, value))
    });
    FlagMetadata { values: values.collect() }
}

/// OpenFeature has no null, so such a member is left out.
fn fields(members: Map<String, Json>) -> StructValue {
    let present = members.into_iter().filter(|(_, member)| !member.is_null());
    StructValue { fields: present.map(|(name, member)| (name, value(member))).collect() }
}

fn value(json: Json) -> Value {
    match json {
        // An item must keep its position, and no JSON number is NaN.
        Json::Null => Value::Float(f64::NAN),
        Json::Bool(value) => Value::Bool(value),
        Json::Number(number) => {
            number.as_i64().map_or_else(|| Value::Float(number.as_f64().unwrap_or(f64::NAN)), Value::Int)
        }
        Json::String(text) => Value::String(text),
        Json::Array(items) => Value::Array(items.into_iter().map(value).collect()),
        Json::Object(members) => Value::Struct(fields(members)),
    }
}
