//! The shape that documents have in common, and its JSON Schema (draft 2020-12).
//!
//! A shape has only types and the names of members. It keeps no value, so no value can appear in the schema.

use crate::secret::mask::is_ciphertext;
use exact_json::{JsonNode, NESTING_MAX, compact, parse};
use guardian_client::api::Document;
use guardian_toolkit::failure::{Failure, Result};
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

const DIALECT: &str = "https://json-schema.org/draft/2020-12/schema";
/// The server's limits of a schema: its size in bytes, and the number of its values.
const SCHEMA_BYTES_MAX: usize = 256 * 1024;
const SCHEMA_VALUES_MAX: usize = 10_000;
/// Maximum number of levels that are described. A level takes two of the 64 that the server allows.
const LEVELS_MAX: usize = 31;
/// An object with more names is a table of data, so its members are not described.
const NAMES_MAX: usize = 1000;

/// What the values at one place of the documents have in common.
#[derive(Debug, Default)]
pub struct DocumentShape {
    /// The number of values, and how many of them are objects.
    values: usize,
    objects: usize,
    types: BTreeSet<&'static str>,
    /// The members by name, each with the position at which it was first seen.
    members: BTreeMap<String, (usize, DocumentShape)>,
    has_too_many_names: bool,
    /// Whether a value is ciphertext, which may stand for any type.
    is_secret: bool,
    items: Option<Box<DocumentShape>>,
}

/// A schema, with its keywords in the usual order.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct InferredSchema<'a> {
    #[serde(rename = "$schema", skip_serializing_if = "Option::is_none")]
    dialect: Option<&'static str>,
    #[serde(rename = "x-secret", skip_serializing_if = "std::ops::Not::not")]
    is_secret: bool,
    #[serde(rename = "type", skip_serializing_if = "Vec::is_empty", serialize_with = "one_or_list")]
    types: Vec<&'static str>,
    #[serde(skip_serializing_if = "Vec::is_empty", serialize_with = "object")]
    properties: Vec<(&'a str, InferredSchema<'a>)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    required: Vec<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    additional_properties: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    items: Option<Box<InferredSchema<'a>>>,
}

impl DocumentShape {
    /// Widens the shape, so that the document has it too.
    pub fn add(&mut self, document: &Document) -> Result {
        let text =
            compact(document.as_str(), NESTING_MAX).map_err(|error| Failure::usage(error.to_string()))?;
        self.widen(&parse(&text).ok_or_else(|| Failure::usage("the document is not JSON"))?);
        Ok(())
    }

    /// The most detailed schema within the server's limits, and a sentence for each part that it leaves out.
    pub fn schema(&self, is_closed: bool) -> Result<(Document, Vec<String>)> {
        let mut levels = self.levels().min(LEVELS_MAX);
        loop {
            let schema = InferredSchema { dialect: Some(DIALECT), ..self.describe(levels, is_closed) };
            let schema = Document::from_value(&schema).map_err(|error| Failure::usage(error.to_string()))?;
            let text = schema.as_str();
            let fits = text.len() <= SCHEMA_BYTES_MAX
                && parse(text).is_some_and(|root| value_count(&root) <= SCHEMA_VALUES_MAX);
            if fits || levels == 0 {
                let wide = format!("objects with more than {NAMES_MAX} different names may have any members");
                let deep =
                    format!("values below level {levels} are not described: the schema would be too large");
                let omitted = [(self.has_table(), wide), (levels < self.levels(), deep)];
                let omitted = omitted.into_iter().filter_map(|(is_omitted, text)| is_omitted.then_some(text));
                return Ok((schema, omitted.collect()));
            }
            levels -= 1;
        }
    }

    fn widen(&mut self, node: &JsonNode<'_>) {
        self.values += 1;
        self.types.insert(type_name(node));
        match node {
            JsonNode::Scalar(json) => self.is_secret |= is_ciphertext(json),
            JsonNode::Array(items) => {
                for item in items {
                    self.items.get_or_insert_default().widen(item);
                }
            }
            JsonNode::Object(_) if self.has_too_many_names => {}
            JsonNode::Object(members) => {
                self.objects += 1;
                for member in members {
                    let position = self.members.len();
                    let entry = self.members.entry(member.name().into_owned());
                    entry.or_insert_with(|| (position, Self::default())).1.widen(&member.value);
                }
                if self.members.len() > NAMES_MAX {
                    self.members = BTreeMap::new();
                    self.has_too_many_names = true;
                }
            }
        }
    }

    fn describe(&self, levels: usize, is_closed: bool) -> InferredSchema<'_> {
        if self.is_secret {
            return InferredSchema { is_secret: true, ..InferredSchema::default() };
        }
        let is_covered = |name: &&str| *name == "integer" && self.types.contains("number");
        let mut members: Vec<_> = self.members.iter().filter(|_| levels > 0).collect();
        members.sort_by_key(|(_, (position, _))| *position);
        let members = || members.iter().map(|&(name, (_, shape))| (name.as_str(), shape));
        InferredSchema {
            dialect: None,
            is_secret: false,
            types: self.types.iter().copied().filter(|name| !is_covered(name)).collect(),
            properties: members()
                .map(|(name, shape)| (name, shape.describe(levels - 1, is_closed)))
                .collect(),
            required: members()
                .filter(|(_, shape)| shape.values == self.objects)
                .map(|(name, _)| name)
                .collect(),
            additional_properties: (is_closed && members().next().is_some()).then_some(false),
            items: self
                .items
                .as_ref()
                .filter(|_| levels > 0)
                .map(|items| Box::new(items.describe(levels - 1, is_closed))),
        }
    }

    fn parts(&self) -> impl Iterator<Item = &Self> {
        self.members.values().map(|(_, shape)| shape).chain(self.items.as_deref())
    }

    /// The number of levels below this value.
    fn levels(&self) -> usize {
        self.parts().map(|part| part.levels() + 1).max().unwrap_or(0)
    }

    fn has_table(&self) -> bool {
        self.has_too_many_names || self.parts().any(Self::has_table)
    }
}

/// The type in JSON Schema. `1.0` is a number: its author expects fractions.
fn type_name(node: &JsonNode<'_>) -> &'static str {
    match node {
        JsonNode::Object(_) => "object",
        JsonNode::Array(_) => "array",
        JsonNode::Scalar("null") => "null",
        JsonNode::Scalar("true" | "false") => "boolean",
        JsonNode::Scalar(text) if text.starts_with('"') => "string",
        JsonNode::Scalar(text) if text.contains(['.', 'e', 'E']) => "number",
        JsonNode::Scalar(_) => "integer",
    }
}

fn value_count(node: &JsonNode<'_>) -> usize {
    1 + match node {
        JsonNode::Scalar(_) => 0,
        JsonNode::Array(items) => items.iter().map(value_count).sum::<usize>(),
        JsonNode::Object(members) => members.iter().map(|member| value_count(&member.value)).sum(),
    }
}

fn one_or_list<S: Serializer>(names: &[&str], serializer: S) -> std::result::Result<S::Ok, S::Error> {
    match names {
        [only] => only.serialize(serializer),
        _ => names.serialize(serializer),
    }
}

fn object<S: Serializer>(
    members: &[(&str, InferredSchema<'_>)],
    serializer: S,
) -> std::result::Result<S::Ok, S::Error> {
    serializer.collect_map(members.iter().map(|(name, schema)| (name, schema)))
}
