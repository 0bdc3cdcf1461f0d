//! What the outermost members of a flag say without an evaluation: whether it is a flag, and whether it is killed.

use crate::walk::items;
use exact_json::JsonNode;

/// Whether a document has the members that make a flag.
pub fn has_flag_shape(document: &JsonNode<'_>) -> bool {
    matches!(member(document, "state"), Some(JsonNode::Scalar(r#""ENABLED""# | r#""DISABLED""#)))
        && matches!(member(document, "variants"), Some(JsonNode::Object(_)))
}

/// Whether the flag serves the variant of its kill switch to everyone.
pub fn is_killed(flag: &JsonNode<'_>) -> bool {
    matches!(member(flag, "state"), Some(JsonNode::Scalar(r#""ENABLED""#))) && has_kill_switch(flag)
}

/// Whether the targeting of a flag, or of one of its layers, is the kill switch.
pub fn has_kill_switch(layer: &JsonNode<'_>) -> bool {
    member(layer, "targeting").and_then(kept_by_kill).is_some()
}

pub(crate) fn kept_by_kill<'a>(rule: &'a JsonNode<'a>) -> Option<&'a JsonNode<'a>> {
    match operands(rule, "if") {
        [JsonNode::Scalar(r#""killed""# | r#""killed, rule inherited""#), _, kept] => Some(kept),
        _ => None,
    }
}

/// Empty if the node is another operation.
pub(crate) fn operands<'a>(node: &'a JsonNode<'a>, operator: &str) -> &'a [JsonNode<'a>] {
    member(node, operator).map_or_default(items)
}

pub(crate) fn member<'a>(node: &'a JsonNode<'a>, name: &str) -> Option<&'a JsonNode<'a>> {
    let JsonNode::Object(members) = node else { return None };
    members.iter().find(|member| member.name() == name).map(|member| &member.value)
}
