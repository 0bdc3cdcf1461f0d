//! Visits the places of a document in their written order, together with the same places of another document.

use crate::node::decoded;
use crate::{JsonNode, pointer};
use std::borrow::Cow;
use std::collections::BTreeMap;

/// A value of a document, and where it is.
#[derive(Clone, Copy, Debug)]
pub struct JsonPlace<'a> {
    /// The JSON Pointer.
    pub pointer: &'a str,
    /// The name of the member; empty for an item of an array, and for the document.
    pub name: &'a str,
    pub value: &'a JsonNode<'a>,
    /// The value at the same place of the other document.
    pub other: Option<&'a JsonNode<'a>>,
}

impl JsonPlace<'_> {
    /// Whether no place inside the value is visited: it is a scalar, an empty object, or an array of scalars.
    pub fn is_leaf(&self) -> bool {
        match self.value {
            JsonNode::Scalar(_) => true,
            JsonNode::Array(items) => items.iter().all(|item| matches!(item, JsonNode::Scalar(_))),
            JsonNode::Object(members) => members.is_empty(),
        }
    }

    /// The scalars of a leaf. Strings have no quotes and escapes.
    pub fn scalars(&self) -> impl Iterator<Item = Cow<'_, str>> {
        let nodes = match self.value {
            JsonNode::Array(items) if self.is_leaf() => items.as_slice(),
            other => std::slice::from_ref(other),
        };
        nodes.iter().filter_map(|node| match node {
            JsonNode::Scalar(text) if text.starts_with('"') => Some(decoded(text)),
            JsonNode::Scalar(text) => Some(Cow::Borrowed(*text)),
            _ => None,
        })
    }
}

/// Calls `each` for the document and for every place in it, containers before their content.
pub fn visit(document: &JsonNode<'_>, other: Option<&JsonNode<'_>>, each: &mut dyn FnMut(JsonPlace<'_>)) {
    descend(&mut String::new(), "", document, other, each);
}

fn descend(
    path: &mut String,
    name: &str,
    value: &JsonNode<'_>,
    other: Option<&JsonNode<'_>>,
    each: &mut dyn FnMut(JsonPlace<'_>),
) {
    let place = JsonPlace { pointer: path, name, value, other };
    each(place);
    if place.is_leaf() {
        return;
    }
    let length = path.len();
    match value {
        JsonNode::Object(members) => {
            let others: BTreeMap<_, _> = match other {
                Some(JsonNode::Object(others)) => {
                    others.iter().map(|member| (member.name(), &member.value)).collect()
                }
                _ => BTreeMap::new(),
            };
            for member in members {
                let name = member.name();
                pointer::push(path, &name);
                descend(path, &name, &member.value, others.get(&name).copied(), each);
                path.truncate(length);
            }
        }
        JsonNode::Array(items) => {
            let others = if let Some(JsonNode::Array(others)) = other { others.as_slice() } else { &[] };
            for (at, item) in items.iter().enumerate() {
                pointer::push(path, &at.to_string());
                descend(path, "", item, others.get(at), each);
                path.truncate(length);
            }
        }
        JsonNode::Scalar(_) => {}
    }
}
