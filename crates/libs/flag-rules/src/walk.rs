//! Visits the operations of a flag's rule as they were written: numbers keep their text.

use crate::fault::below;
use crate::value::RuleValue;
use exact_json::{JsonNode, NESTING_MAX, compact, parse};

/// An operation of a rule.
pub(crate) struct WrittenOperation<'a> {
    pub(crate) name: &'a str,
    pub(crate) operands: &'a [JsonNode<'a>],
    pub(crate) pointer: &'a str,
}

impl WrittenOperation<'_> {
    pub(crate) fn is_ordering(&self) -> bool {
        matches!(self.name, "<" | "<=" | ">" | ">=")
    }
}

/// Visits nothing if the definition has no rule.
pub(crate) fn each_operation(definition: &str, visit: &mut dyn FnMut(&WrittenOperation<'_>)) {
    let text = compact(definition, NESTING_MAX).unwrap_or_default();
    if let Some(JsonNode::Object(members)) = parse(&text)
        && let Some(rule) = members.iter().find(|member| member.name() == "targeting")
    {
        descend(&rule.value, "/targeting", visit);
    }
}

fn descend(node: &JsonNode<'_>, pointer: &str, visit: &mut dyn FnMut(&WrittenOperation<'_>)) {
    match node {
        JsonNode::Scalar(_) => {}
        JsonNode::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                descend(item, &format!("{pointer}/{index}"), visit);
            }
        }
        JsonNode::Object(members) => {
            for member in members {
                let name = member.name();
                let pointer = below(pointer, &name);
                visit(&WrittenOperation { name: &name, operands: items(&member.value), pointer: &pointer });
                descend(&member.value, &pointer, visit);
            }
        }
    }
}

/// The items of an array, or else the value itself.
pub(crate) fn items<'a>(node: &'a JsonNode<'a>) -> &'a [JsonNode<'a>] {
    if let JsonNode::Array(items) = node { items } else { std::slice::from_ref(node) }
}

/// The text of a string.
pub(crate) fn string(node: &JsonNode<'_>) -> Option<String> {
    let scalar = matches!(node, JsonNode::Scalar(_)).then(|| RuleValue::from(node))?;
    scalar.as_text().map(str::to_owned)
}

/// The path that an operand reads, if it is a `var`.
pub(crate) fn variable(node: &JsonNode<'_>) -> Option<String> {
    let JsonNode::Object(members) = node else { return None };
    string(items(&members.first().filter(|member| member.name() == "var")?.value).first()?)
}
