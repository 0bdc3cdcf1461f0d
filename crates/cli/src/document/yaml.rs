//! YAML to JSON and back. The order of members is kept.

use crate::exit;
use crate::failure::{Failure, Result};
use crate::output::compact;
use guardian_client::api::Document;
use serde::ser::{Error as _, Serialize, SerializeMap as _, SerializeSeq as _, Serializer};
use std::collections::HashSet;
use yaml_serde::{Mapping, Value};

/// The key that includes the members of other mappings (<https://yaml.org/type/merge.html>). Even a quoted `"<<"`
/// counts as the merge key, because the parser does not report quotes. So a document with a member named `<<` must be
/// written in JSON.
const MERGE_KEY: &str = "<<";
/// The reason why a text with `---` between documents is refused.
pub const SEVERAL_DOCUMENTS: &str = "several YAML documents in one file are not supported";

/// A YAML value that is written as JSON, or refused if JSON has no such value.
struct AsJson<'a>(&'a Value);

impl Serialize for AsJson<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        match self.0 {
            Value::Number(number) if !number.is_finite() => {
                Err(S::Error::custom(format!("{number} is not a JSON number")))
            }
            Value::Sequence(items) => {
                let mut list = serializer.serialize_seq(Some(items.len()))?;
                items.iter().try_for_each(|item| list.serialize_element(&AsJson(item)))?;
                list.end()
            }
            Value::Mapping(mapping) => {
                let members = merged_members(mapping).ok_or_else(|| {
                    S::Error::custom("the merge key `<<` needs a mapping or a list of mappings")
                })?;
                let mut object = serializer.serialize_map(Some(members.len()))?;
                for (name, value) in members {
                    let name = member_name(name)
                        .ok_or_else(|| S::Error::custom("a mapping has a key that is not a simple value"))?;
                    object.serialize_entry(&name, &AsJson(value))?;
                }
                object.end()
            }
            Value::Tagged(tagged) => {
                Err(S::Error::custom(format!("JSON has no tags such as {}", tagged.tag)))
            }
            simple => simple.serialize(serializer),
        }
    }
}

/// The members of a mapping, with the merge key replaced by the members that it includes. The mapping's own members
/// take precedence, then those of earlier included mappings. `None` if an included value is not a mapping.
///
/// `Value::apply_merge` is not used: it changes the order, and does not resolve nested merge keys.
fn merged_members(mapping: &Mapping) -> Option<Vec<(&Value, &Value)>> {
    let (mut members, mut included) = (Vec::new(), HashSet::new());
    for (name, value) in mapping {
        if name.as_str() != Some(MERGE_KEY) {
            members.push((name, value));
            continue;
        }
        let sources = match value {
            Value::Sequence(items) => items.as_slice(),
            single => std::slice::from_ref(single),
        };
        for source in sources {
            let Value::Mapping(source) = source else { return None };
            for (name, value) in merged_members(source)? {
                if !mapping.contains_key(name) && included.insert(name) {
                    members.push((name, value));
                }
            }
        }
    }
    Some(members)
}

fn member_name(name: &Value) -> Option<String> {
    match name {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        Value::Bool(value) => Some(value.to_string()),
        _ => None,
    }
}

/// Converts YAML text to a JSON document.
pub fn parse(text: &str) -> Result<Document> {
    let value: Value = yaml_serde::from_str(text).map_err(|error| {
        let message = error.to_string();
        if message.contains("more than one document") {
            return Failure::usage(SEVERAL_DOCUMENTS);
        }
        let place =
            error.location().map(|place| format!("line {}, column {}: ", place.line(), place.column()));
        let plain = message.split(" at line ").next().unwrap_or_default();
        Failure::usage(format!("not YAML: {}{plain}", place.unwrap_or_default()))
    })?;
    Document::from_value(&AsJson(&value)).map_err(|error| Failure::usage(error.to_string()))
}

/// Converts JSON text to YAML. Numbers that YAML libraries cannot represent are rounded; see [`is_exact`].
pub fn from_json(json: &str) -> Result<String> {
    let failed = |error: String| Failure::new(exit::FAILED, format!("cannot be written as YAML: {error}"));
    let value: Value = serde_json::from_str(json).map_err(|error| failed(error.to_string()))?;
    yaml_serde::to_string(&value).map_err(|error| failed(error.to_string()))
}

/// Whether a document stays unchanged, except for white space, when it is converted to YAML and back.
pub fn is_exact(document: &Document) -> bool {
    let back = from_json(document.as_str()).and_then(|text| parse(&text));
    back.is_ok_and(|back| back.as_str() == compact(document.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documents_that_yaml_would_change_are_detected() {
        for (text, exact) in [
            (r#"{"b": 1, "a": ["x", null, "no", "1"]}"#, true),
            ("18446744073709551615", true),
            ("1.10", false),
            (r#"{"a": "<<"}"#, true),
            (r#"{"<<": {"a": 1}}"#, false),
            (r#"[{"<<": 1}]"#, false),
            ("123456789012345678901234567890", false),
        ] {
            assert_eq!(is_exact(&Document::new(text).expect("JSON")), exact, "{text}");
        }
    }

    #[test]
    fn merge_keys_are_resolved_in_order() {
        for (text, expected) in [
            ("{z: 1, <<: {y: 2, b: 2, z: 2}, b: 3, a: 4}", r#"{"z":1,"y":2,"b":3,"a":4}"#),
            ("<<: [{b: 1}, {b: 2, a: 2}]", r#"{"b":1,"a":2}"#),
            ("- &a {x: 1}\n- &b {<<: *a, y: 2}\n- <<: *b", r#"[{"x":1},{"x":1,"y":2},{"x":1,"y":2}]"#),
            ("<<: {a: {<<: {b: 1}}}", r#"{"a":{"b":1}}"#),
        ] {
            assert_eq!(parse(text).expect(text).as_str(), expected, "{text}");
        }
        assert!(parse("<<: defaults").expect_err("a text").message().contains("needs a mapping"));
    }
}
