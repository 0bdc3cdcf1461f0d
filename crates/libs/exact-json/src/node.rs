//! A JSON value as a tree that keeps the text of scalars and names.

use crate::number;
use std::borrow::Cow;
use std::collections::BTreeMap;

const NULL: &str = "null";

/// A JSON value.
#[derive(Clone, Debug)]
pub enum JsonNode<'a> {
    /// A string, a number, `true`, `false` or `null`, as written.
    Scalar(&'a str),
    Array(Vec<JsonNode<'a>>),
    /// An object with its members, in their written order.
    Object(Vec<JsonMember<'a>>),
}

/// A member of an object.
#[derive(Clone, Debug)]
pub struct JsonMember<'a> {
    /// The name as written, in quotes.
    pub written: Cow<'a, str>,
    pub value: JsonNode<'a>,
}

impl JsonMember<'_> {
    /// The name without quotes and escapes.
    pub fn name(&self) -> Cow<'_, str> {
        decoded(&self.written)
    }
}

/// How two scalars are compared.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Compare {
    /// By their text.
    Text,
    /// By their value: `1.0` equals `1` (RFC 6902 section 4.6).
    Value,
}

impl JsonNode<'_> {
    /// The value `null`.
    pub fn null() -> Self {
        JsonNode::Scalar(NULL)
    }

    pub fn is_null(&self) -> bool {
        matches!(self, JsonNode::Scalar(text) if *text == NULL)
    }

    /// Whether two values are equal: `1.0` equals `1`, and the order of members is ignored.
    pub fn equals(&self, other: &JsonNode<'_>) -> bool {
        self.same(other, Compare::Value)
    }

    /// The length of the compact text, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let between = |count: usize| count.saturating_sub(1) + 2;
        match self {
            JsonNode::Scalar(text) => text.len(),
            JsonNode::Array(items) => items.iter().map(JsonNode::bytes).sum::<usize>() + between(items.len()),
            JsonNode::Object(members) => {
                let member_bytes = |member: &JsonMember<'_>| member.written.len() + 1 + member.value.bytes();
                members.iter().map(member_bytes).sum::<usize>() + between(members.len())
            }
        }
    }

    /// The nesting depth of arrays and objects.
    pub(crate) fn depth(&self) -> usize {
        match self {
            JsonNode::Scalar(_) => 0,
            JsonNode::Array(items) => 1 + items.iter().map(JsonNode::depth).max().unwrap_or(0),
            JsonNode::Object(members) => {
                1 + members.iter().map(|member| member.value.depth()).max().unwrap_or(0)
            }
        }
    }

    /// The compact text.
    pub fn text(&self) -> String {
        let mut text = String::with_capacity(self.bytes());
        self.write(&mut text);
        text
    }

    fn write(&self, out: &mut String) {
        match self {
            JsonNode::Scalar(text) => out.push_str(text),
            JsonNode::Array(items) => {
                out.push('[');
                for (n, item) in items.iter().enumerate() {
                    if n > 0 {
                        out.push(',');
                    }
                    item.write(out);
                }
                out.push(']');
            }
            JsonNode::Object(members) => {
                out.push('{');
                for (n, member) in members.iter().enumerate() {
                    if n > 0 {
                        out.push(',');
                    }
                    out.push_str(&member.written);
                    out.push(':');
                    member.value.write(out);
                }
                out.push('}');
            }
        }
    }

    /// Whether two values are equal; the order of members is ignored.
    pub(crate) fn same(&self, other: &JsonNode<'_>, compare: Compare) -> bool {
        match (self, other) {
            (JsonNode::Scalar(a), JsonNode::Scalar(b)) => {
                a == b || (compare == Compare::Value && equal(a, b))
            }
            (JsonNode::Array(a), JsonNode::Array(b)) => {
                a.len() == b.len() && a.iter().zip(b).all(|(a, b)| a.same(b, compare))
            }
            (JsonNode::Object(a), JsonNode::Object(b)) => a.len() == b.len() && same_members(a, b, compare),
            _ => false,
        }
    }
}

fn same_members(a: &[JsonMember<'_>], b: &[JsonMember<'_>], compare: Compare) -> bool {
    if a.iter().zip(b).all(|(a, b)| a.written == b.written) {
        return a.iter().zip(b).all(|(a, b)| a.value.same(&b.value, compare));
    }
    let by_name: BTreeMap<_, _> = b.iter().map(|member| (member.name(), &member.value)).collect();
    a.iter().all(|member| by_name.get(&member.name()).is_some_and(|b| member.value.same(b, compare)))
}

/// Whether two scalars with different texts have the same value.
fn equal(a: &str, b: &str) -> bool {
    match (a.starts_with('"'), b.starts_with('"')) {
        (true, true) => decoded(a) == decoded(b),
        (false, false) => number::equal(a, b),
        _ => false,
    }
}

/// The content of a quoted string.
pub(crate) fn decoded(written: &str) -> Cow<'_, str> {
    if written.contains('\\') {
        return Cow::Owned(serde_json::from_str(written).unwrap_or_default());
    }
    Cow::Borrowed(written.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or_default())
}

/// The name in quotes.
pub(crate) fn quoted(name: &str) -> String {
    serde_json::Value::from(name).to_string()
}

/// The index and the value of the member with this name.
pub(crate) fn find<'n, 'a>(members: &'n [JsonMember<'a>], name: &str) -> Option<(usize, &'n JsonNode<'a>)> {
    let found = members.iter().enumerate().find(|(_, member)| member.name() == name);
    found.map(|(at, member)| (at, &member.value))
}
