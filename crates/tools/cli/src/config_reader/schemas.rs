//! What schemas say about the value at a pointer. Every branch counts, and a branch that says nothing does not. This is no
//! validation: the server checks the document that results.

use super::unless_unavailable;
use crate::built_in::{BUILT_IN_VERSION, SEGMENT_SCHEMA};
use crate::folder::server::SchemaPin;
use guardian_client::api::{Document, SchemaVersionBody, operations};
use guardian_client::{FLAG_SCHEMA, ProjectClient};
use guardian_toolkit::document::ScalarType;
use guardian_toolkit::failure::Result;
use percent_encoding::percent_decode_str;
use regex_automata::nfa::thompson::pikevm::PikeVM;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::ptr;

const SECRET_KEYWORD: &str = "x-secret";

/// The schemas that were read. One that cannot be read is `null`.
#[derive(Debug, Default)]
pub struct SchemaLibrary {
    loaded: BTreeMap<SchemaPin, Value>,
    planned: BTreeMap<String, Document>,
    has_secrets: bool,
}

/// A schema inside a registered one.
#[derive(Clone, Copy)]
struct Subschema<'a> {
    root: &'a Value,
    node: &'a Value,
}

impl SchemaLibrary {
    pub fn plan(&mut self, name: &str, schema: &Document) {
        self.planned.insert(name.to_owned(), schema.clone());
    }

    /// Reads these schemas, and those that they refer to.
    pub async fn load(&mut self, project: &ProjectClient, pins: &BTreeSet<SchemaPin>) -> Result {
        let mut open: Vec<SchemaPin> = pins.iter().cloned().collect();
        while let Some(pin) = open.pop() {
            if self.loaded.contains_key(&pin) {
                continue;
            }
            let text = self.read(project, &pin).await?.unwrap_or_default();
            let references = text.split("\"schema:").skip(1).filter_map(|rest| rest.split(['"', '#']).next());
            open.extend(references.map(pin_of));
            self.has_secrets |= text.contains(SECRET_KEYWORD);
            self.loaded.insert(pin, serde_json::from_str(&text).unwrap_or_default());
        }
        Ok(())
    }

    async fn read(&self, project: &ProjectClient, pin: &SchemaPin) -> Result<Option<String>> {
        if is_built_in(pin, FLAG_SCHEMA) {
            return Ok(Some(flag_rules::SCHEMA.to_owned()));
        }
        if is_built_in(pin, SEGMENT_SCHEMA) {
            return Ok(Some(flag_rules::SEGMENT_SHAPE.to_owned()));
        }
        let (name, version) = pin;
        let planned = self.planned.get(name).map(|schema| schema.as_str().to_owned());
        let call = match version {
            Some(version) => project.request(operations::get_schema_version(name, *version)),
            None if planned.is_some() => return Ok(planned),
            None => project.request(operations::get_schema(name)),
        };
        let stored = unless_unavailable(call.json::<SchemaVersionBody>().await)?;
        Ok(stored.map(|stored| stored.schema.as_str().to_owned()).or(planned))
    }

    /// The types that the schemas name for a pointer.
    pub fn types(&self, pins: &BTreeSet<SchemaPin>, pointer: &str) -> Vec<ScalarType> {
        if pins.iter().any(|pin| is_built_in(pin, FLAG_SCHEMA)) && names_variant(pointer) {
            return vec![ScalarType::Text];
        }

        let mut types = Vec::new();
        for Subschema { node, .. } in self.along(pins, pointer).pop().unwrap_or_default() {
            let names = node["type"].as_array().into_iter().flatten().chain([&node["type"]]);
            types.extend(names.filter_map(|name| match name.as_str()? {
                "string" => Some(ScalarType::Text),
                "boolean" => Some(ScalarType::Boolean),
                "integer" | "number" => Some(ScalarType::Number),
                _ => None,
            }));
            let values = node["enum"].as_array().into_iter().flatten().chain([&node["const"]]);
            types.extend(values.filter_map(|value| match value {
                Value::String(_) => Some(ScalarType::Text),
                Value::Bool(_) => Some(ScalarType::Boolean),
                Value::Number(_) => Some(ScalarType::Number),
                _ => None,
            }));
        }
        types
    }

    /// Whether the schemas mark the value at a pointer as a secret, or one around it.
    pub fn marks_secret(&self, pins: &BTreeSet<SchemaPin>, pointer: &str) -> bool {
        self.has_secrets
            && self.along(pins, pointer).iter().flatten().any(|schema| schema.node[SECRET_KEYWORD] == true)
    }

    /// The schemas of the document, and of each value on the way to a pointer.
    fn along(&self, pins: &BTreeSet<SchemaPin>, pointer: &str) -> Vec<Vec<Subschema<'_>>> {
        let roots =
            pins.iter().filter_map(|pin| self.loaded.get(pin)).map(|root| Subschema { root, node: root });
        let mut levels = vec![self.with_branches(roots.collect())];
        for token in pointer.split('/').skip(1) {
            let name = token.replace("~1", "/").replace("~0", "~");
            let inner = levels.last().into_iter().flatten().flat_map(|outer| outer.below(&name)).collect();
            levels.push(self.with_branches(inner));
        }
        levels
    }

    /// The schemas, and all others that they apply to the same value.
    fn with_branches<'a>(&'a self, mut open: Vec<Subschema<'a>>) -> Vec<Subschema<'a>> {
        let mut seen = BTreeSet::new();
        let mut found = Vec::new();
        while let Some(schema @ Subschema { root, node }) = open.pop() {
            if !node.is_object() || !seen.insert(ptr::from_ref(node)) {
                continue;
            }
            let lists =
                ["allOf", "anyOf", "oneOf"].into_iter().filter_map(|keyword| node[keyword].as_array());
            let branches = lists.flatten().chain([&node["then"], &node["else"]]);
            open.extend(branches.map(|node| Subschema { root, node }));
            open.extend(node["$ref"].as_str().and_then(|reference| self.target(root, reference)));
            found.push(schema);
        }
        found
    }

    fn target<'a>(&'a self, root: &'a Value, reference: &str) -> Option<Subschema<'a>> {
        let (other, fragment) = reference.split_once('#').unwrap_or((reference, ""));
        let root =
            if other.is_empty() { root } else { self.loaded.get(&pin_of(other.strip_prefix("schema:")?))? };
        Some(Subschema { root, node: root.pointer(&percent_decode_str(fragment).decode_utf8_lossy())? })
    }
}

impl Subschema<'_> {
    /// The schemas of a member or an item. The item `-` is one after all others.
    fn below(self, name: &str) -> Vec<Self> {
        let Self { root, node } = self;
        let patterns = node["patternProperties"].as_object().into_iter().flatten();
        let mut found: Vec<_> =
            patterns.filter(|(pattern, _)| is_match(pattern, name)).map(|(_, inner)| inner).collect();
        found.extend(node["properties"].get(name));
        if found.is_empty() {
            found.push(&node["additionalProperties"]);
        }

        if let Some(index) = name.parse::<usize>().ok().or((name == "-").then_some(usize::MAX)) {
            let rest = if node["items"].is_array() { &node["additionalItems"] } else { &node["items"] };
            found.push(node["prefixItems"].get(index).or(node["items"].get(index)).unwrap_or(rest));
        }
        found.into_iter().map(|node| Self { root, node }).collect()
    }
}

fn is_match(pattern: &str, name: &str) -> bool {
    PikeVM::new(pattern).is_ok_and(|regex| regex.is_match(&mut regex.create_cache(), name))
}

fn is_built_in((name, version): &SchemaPin, built_in: &str) -> bool {
    name == built_in && version.is_none_or(|version| version == BUILT_IN_VERSION)
}

/// Whether a pointer of a flag is among the branches of its rule, which are the names of variants.
fn names_variant(pointer: &str) -> bool {
    let is_branch = |token: &str| matches!(token, "if" | "fractional") || token.parse::<usize>().is_ok();
    pointer.strip_prefix("/targeting/").is_some_and(|rest| rest.split('/').all(is_branch))
}

/// Parses `NAME` or `NAME@VERSION`.
fn pin_of(reference: &str) -> SchemaPin {
    let (name, version) = reference.split_once('@').unwrap_or((reference, ""));
    (name.to_owned(), version.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use ScalarType::{Boolean, Number, Text};
    use serde_json::json;

    #[test]
    fn the_types_of_a_value_are_found_through_references_and_branches() {
        let app = json!({
            "allOf": [{"$ref": "#"}, {"$ref": "schema:net@2#/$defs/host"}],
            "properties": {
                "debug": {"anyOf": [{"type": "boolean"}, {"type": "null"}]},
                "list": {"prefixItems": [{"const": 1}], "items": {"enum": ["on", false]}},
                "any": true,
            },
            "patternProperties": {"^is_": {"type": ["boolean"]}},
            "additionalProperties": {"type": "string", "x-secret": true},
        });
        let net =
            json!({"$defs": {"host": {"properties": {"any": {"properties": {"a/b": {"type": "integer"}}}}}}});
        let loaded = [(pin_of("app"), app), (pin_of("net@2"), net)].into();
        let library = SchemaLibrary { loaded, has_secrets: true, ..SchemaLibrary::default() };
        let pins = [pin_of("app")].into();

        for (pointer, expected) in [
            ("/debug", &[Boolean][..]),
            ("/is_on", &[Boolean]),
            ("/other", &[Text]),
            ("/list/0", &[Number]),
            ("/list/-", &[Text, Boolean]),
            ("/any", &[]),
            ("/any/a~1b", &[Number]),
        ] {
            assert_eq!(library.types(&pins, pointer), expected, "{pointer}");
        }
        assert!(library.marks_secret(&pins, "/other/inner") && !library.marks_secret(&pins, "/debug"));
    }
}
