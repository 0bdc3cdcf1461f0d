//! Checks the values of settings against their declaration.

use super::{Fault, Settings, formats};
use config::{Value, ValueKind};
use jsonschema::Validator;
use schemars::generate::SchemaSettings;
use serde_json::Value as Json;

/// The declaration of all settings as a JSON Schema without references.
pub(crate) fn schema() -> Json {
    let settings = SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
    settings.into_generator().into_root_schema_for::<Settings>().to_value()
}

/// Removes unknown and invalid values, so that the remaining values can still be validated. Returns the errors, sorted
/// by key. Unset values get their default before the check. A required setting has an empty default, which fails the
/// check, so leaving it unset is reported as an error.
pub(crate) fn take_invalid(root: &mut Value) -> Vec<Fault> {
    let mut faults = Vec::new();
    keep(root, &schema(), "", &mut faults);
    faults.sort_by(|a, b| a.key.cmp(&b.key));
    faults
}

/// Checks a value; false if it must be removed.
fn keep(value: &mut Value, schema: &Json, path: &str, faults: &mut Vec<Fault>) -> bool {
    let origin = value.origin().map_or_else(String::new, |origin| format!(", from {origin}"));
    let before = faults.len();
    let mut refuse = |expected: &str, but: &str| {
        faults.push(Fault { key: path.to_owned(), message: format!("must be {expected}{but}{origin}") });
        false
    };
    match (&mut value.kind, schema["properties"].as_object(), &schema["items"]) {
        (ValueKind::Table(table), Some(properties), _) => {
            for (name, property) in properties {
                let default = || serde_json::from_value(property["default"].clone()).unwrap_or_default();
                table.entry(name.clone()).or_insert_with(default);
            }
            table.retain(|name, inner| {
                let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
                if let Some(property) = properties.get(name) {
                    return keep(inner, property, &path, faults);
                }
                let origin = inner.origin().map_or_else(String::new, |origin| format!(", from {origin}"));
                faults.push(Fault { key: path, message: format!("unknown setting{origin}") });
                false
            });
            true
        }
        (_, Some(_), _) => refuse("a table of settings", ""),
        (ValueKind::Array(tables), None, items) if items["properties"].is_object() => {
            let count = tables.len() as u64;
            let few = schema["minItems"].as_u64().is_some_and(|min| count < min);
            if few || schema["maxItems"].as_u64().is_some_and(|max| count > max) {
                return refuse(&expected(schema, path), &format!(", not {count}"));
            }
            for (at, table) in tables.iter_mut().enumerate() {
                keep(table, items, &format!("{path}[{at}]"), faults);
            }
            // Remove the whole list if one of its tables had an invalid value. That value has just been removed from
            // the table, so the later validation would report it again, this time as missing.
            faults.len() == before
        }
        _ => {
            convert(value, schema);
            let json = value.clone().try_deserialize::<Json>().unwrap_or_default();
            let is_unset = json == "" && schema["default"] == "" && schema["minLength"].is_null();
            if is_unset || validator(schema).is_some_and(|validator| validator.is_valid(&json)) {
                return true;
            }
            refuse(&expected(schema, path), &rejected_value(&json, schema))
        }
    }
}

/// Converts a value to its declared type: parses strings from the environment and the command line, and turns a number
/// into a string where a string is expected.
fn convert(value: &mut Value, schema: &Json) {
    let converted = match (&value.kind, schema["type"].as_str()) {
        (ValueKind::String(text), Some("integer")) => text.parse().ok().map(ValueKind::I64),
        (ValueKind::String(_), Some("boolean")) => value.clone().into_bool().ok().map(ValueKind::Boolean),
        (ValueKind::I64(_) | ValueKind::Boolean(_), Some("string")) => {
            value.clone().into_string().ok().map(ValueKind::String)
        }
        // The items of other lists may contain commas.
        (ValueKind::String(text), Some("array"))
            if matches!(schema["items"]["format"].as_str(), Some(formats::IP_RANGE | formats::PROJECT)) =>
        {
            Some(ValueKind::Array(text.split_terminator(',').map(|item| item.trim().into()).collect()))
        }
        _ => None,
    };
    if let Some(kind) = converted {
        value.kind = kind;
    }
}

fn validator(schema: &Json) -> Option<Validator> {
    let mut options = jsonschema::options().should_validate_formats(true);
    for format in formats::FORMATS {
        options = options.with_format(format.name, format.matches);
    }
    options.build(schema).ok()
}

/// Formats the refused value for an error message. Values that may be secret are left out.
fn rejected_value(value: &Json, schema: &Json) -> String {
    match value {
        Json::String(text) if text.is_empty() => ", and is required".to_owned(),
        Json::Number(_) | Json::Bool(_) | Json::String(_) if schema["writeOnly"] != true => {
            format!(", not {value}")
        }
        _ => String::new(),
    }
}

/// Describes the expected type and range of a value.
pub(crate) fn expected(schema: &Json, key: &str) -> String {
    if let Some(format) = schema["format"].as_str().and_then(formats::find) {
        return format.expected.to_owned();
    }
    if let Some(words) = schema["enum"].as_array() {
        return words.iter().filter_map(Json::as_str).collect::<Vec<_>>().join(" or ");
    }
    match schema["type"].as_str() {
        Some("integer") => {
            format!("an integer from {} to {}{}", schema["minimum"], schema["maximum"], unit(key))
        }
        Some("boolean") => "true or false".to_owned(),
        Some("array") => list(schema),
        _ => "a string".to_owned(),
    }
}

fn list(schema: &Json) -> String {
    let items = &schema["items"];
    let of = match items["format"].as_str().and_then(formats::find) {
        Some(format) => format!("a list of strings, each {}", format.expected),
        None if items["properties"].is_object() => "a list of tables".to_owned(),
        None => "a list of strings".to_owned(),
    };
    match (schema["minItems"].as_u64(), schema["maxItems"].as_u64()) {
        (Some(min), Some(max)) => format!("{of}, {min} to {max}"),
        (None, Some(max)) => format!("{of}, at most {max}"),
        (Some(min), None) => format!("{of}, at least {min}"),
        (None, None) => of,
    }
}

/// The unit in the suffix of a key.
fn unit(key: &str) -> &'static str {
    const UNITS: &[(&str, &str)] = &[
        ("_ms", " ms"),
        ("_bytes", " bytes"),
        ("_bytes_min", " bytes"),
        ("_seconds", " seconds"),
        ("_minutes", " minutes"),
        ("_hours", " hours"),
        ("_days", " days"),
        ("_mib", " MiB"),
        ("_mib_per_second", " MiB per second"),
        ("_mib_per_principal", " MiB"),
        ("_per_second", " per second"),
        ("_per_minute", " per minute"),
    ];
    UNITS.iter().find(|(end, _)| key.ends_with(end)).map_or("", |(_, unit)| unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_required_settings_have_no_valid_default() {
        let mut root = Value::new(None, ValueKind::Table(config::Map::new()));
        let faults = take_invalid(&mut root);
        let keys: Vec<&str> = faults.iter().map(|fault| fault.key.as_str()).collect();
        let required =
            ["bootstrap.admin_key_sha256", "cluster.id", "cluster.members", "node.data_dir", "node.name"];
        assert_eq!(keys, required);
        let root: Settings = root.try_deserialize().expect("settings");
        assert_eq!(root, Settings::default());
    }

    #[test]
    fn elements_of_lists_are_checked() {
        let mut root: Value = serde_json::from_value(serde_json::json!({
            "cluster": { "members": [{ "id": "1", "name": "a", "peer_addr": "h", "extra": 1 }] },
        }))
        .expect("a value");
        let faults: Vec<String> = take_invalid(&mut root).iter().map(ToString::to_string).collect();
        let of_members: Vec<&str> =
            faults.iter().filter_map(|fault| fault.strip_prefix("cluster.members[0].")).collect();
        assert_eq!(
            of_members,
            [
                "api_url: must be an http or https URL without a user, query or fragment, and is required",
                "extra: unknown setting",
                "peer_addr: must be host:port, with a port from 1 to 65535, not \"h\"",
            ]
        );
    }
}
