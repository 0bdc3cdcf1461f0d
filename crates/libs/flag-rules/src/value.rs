//! The values that rules compute with: JSON in which every number is a 64-bit float, as in flagd.

use exact_json::{JsonMember, JsonNode};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The size of a value without its text and its items.
pub(crate) const VALUE_BYTES: usize = 16;

pub(crate) type RuleMembers = BTreeMap<Arc<str>, RuleValue>;

/// A value. Cloning it and asking for its size take constant time.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum RuleValue {
    Null,
    Bool(bool),
    Number(f64),
    Text(Arc<str>),
    List { items: Arc<[RuleValue]>, bytes: usize },
    Object { members: Arc<RuleMembers>, bytes: usize },
}

impl RuleValue {
    pub(crate) fn list(items: Vec<Self>) -> Self {
        Self::List { bytes: VALUE_BYTES + items.iter().map(Self::bytes).sum::<usize>(), items: items.into() }
    }

    pub(crate) fn object(members: RuleMembers) -> Self {
        Self::Object { bytes: Self::object_bytes(&members), members: Arc::new(members) }
    }

    /// The size of an object with these members.
    fn object_bytes(members: &RuleMembers) -> usize {
        VALUE_BYTES
            + members.iter().map(|(name, value)| VALUE_BYTES + name.len() + value.bytes()).sum::<usize>()
    }

    /// The size with everything inside: the measure of the work to read the value once.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::Null | Self::Bool(_) | Self::Number(_) => VALUE_BYTES,
            Self::Text(text) => VALUE_BYTES + text.len(),
            Self::List { bytes, .. } | Self::Object { bytes, .. } => *bytes,
        }
    }

    pub(crate) fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// Whether this part of a rule is an operation, whose value is not known before the evaluation.
    pub(crate) fn is_operation(&self) -> bool {
        matches!(self, Self::Object { .. })
    }

    /// The name and the operand of an operation, which is an object with one member.
    pub(crate) fn as_operation(&self) -> Option<(&str, &Self)> {
        match self {
            Self::Object { members, .. } if members.len() == 1 => {
                members.first_key_value().map(|(name, operand)| (&**name, operand))
            }
            _ => None,
        }
    }

    pub(crate) fn as_text(&self) -> Option<&str> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }

    pub(crate) fn as_list(&self) -> Option<&[Self]> {
        if let Self::List { items, .. } = self { Some(items) } else { None }
    }

    /// The type, for messages.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "a boolean",
            Self::Number(_) => "a number",
            Self::Text(_) => "a string",
            Self::List { .. } => "an array",
            Self::Object { .. } => "an object",
        }
    }
}

impl From<&str> for RuleValue {
    fn from(text: &str) -> Self {
        Self::Text(text.into())
    }
}

/// Converts valid JSON. Numbers are rounded correctly, which matters where they are hashed.
impl From<&JsonNode<'_>> for RuleValue {
    fn from(node: &JsonNode<'_>) -> Self {
        match node {
            JsonNode::Scalar("null") => Self::Null,
            JsonNode::Scalar("true") => Self::Bool(true),
            JsonNode::Scalar("false") => Self::Bool(false),
            JsonNode::Scalar(text) if text.starts_with('"') => {
                serde_json::from_str::<String>(text).map_or(Self::Null, |text| Self::Text(text.into()))
            }
            JsonNode::Scalar(text) => text.parse().map_or(Self::Null, Self::Number),
            JsonNode::Array(items) => Self::list(items.iter().map(Self::from).collect()),
            JsonNode::Object(members) => Self::object(rule_members(members)),
        }
    }
}

impl From<&serde_json::Value> for RuleValue {
    fn from(json: &serde_json::Value) -> Self {
        use serde_json::Value;
        match json {
            Value::Null => Self::Null,
            Value::Bool(value) => Self::Bool(*value),
            Value::Number(number) => number.as_f64().map_or(Self::Null, Self::Number),
            Value::String(text) => text.as_str().into(),
            Value::Array(items) => Self::list(items.iter().map(Self::from).collect()),
            Value::Object(members) => Self::object(
                members.iter().map(|(name, value)| (name.as_str().into(), value.into())).collect(),
            ),
        }
    }
}

pub(crate) fn rule_members(members: &[JsonMember<'_>]) -> RuleMembers {
    members.iter().map(|member| (member.name().into(), RuleValue::from(&member.value))).collect()
}
