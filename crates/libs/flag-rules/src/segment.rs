//! Segments, and their copies in flags: `{"if": ["segment:NAME", CONDITION, false]}`. A string is true, so every
//! evaluator of flagd's format reads a copy as its condition. All texts are compact JSON.

use crate::check::check_rule;
use crate::constants::misread_constants;
use crate::fault::{FlagFault, FlagFaults};
use crate::flag::RULE_BYTES_MAX;
use crate::value::RuleValue;
use crate::walk::string;
use exact_json::{JsonNode, parse};
use std::collections::BTreeMap;

/// What precedes the name of a segment in a flag.
pub const SEGMENT_MARK: &str = "segment:";
/// The JSON Schema of a segment, draft 2020-12. [`segment_faults`] checks the rest.
pub const SEGMENT_SHAPE: &str = include_str!("segment.json");
/// The levels around a copy in the simplest flag that is killed.
const ENCLOSING_LEVELS: usize = 6;

/// The condition of a segment as it is written; `None` unless the segment has either users or a condition.
pub fn segment_condition(segment: &str) -> Option<String> {
    let segment = parse(segment)?;
    let member = |pointer| segment.place(pointer).ok().map(JsonNode::text);
    match (member("/users"), member("/attribute"), member("/condition")) {
        (Some(users), attribute, None) => {
            let attribute = attribute.as_deref().unwrap_or(r#""targetingKey""#);
            Some(format!(r#"{{"in":[{{"var":{attribute}}},{users}]}}"#))
        }
        (None, None, condition) => condition,
        _ => None,
    }
}

/// The faults of a segment that has the right shape.
pub fn segment_faults(segment: &str) -> Vec<FlagFault> {
    let mut faults = FlagFaults::default();
    let condition = segment_condition(segment).unwrap_or_default();
    let Some(node) = parse(&condition).filter(|_| !condition.is_empty()) else {
        faults.add("", "a segment has either \"users\", with an optional \"attribute\", or \"condition\"");
        return faults.0;
    };
    if condition.len() > RULE_BYTES_MAX {
        let bytes = condition.len();
        faults
            .add("", format_args!("the segment has {bytes} bytes; the limit of a rule is {RULE_BYTES_MAX}"));
        return faults.0;
    }
    check_rule(&RuleValue::from(&node), "/condition", ENCLOSING_LEVELS, &mut faults);

    let flag = format!(r#"{{"targeting":{condition}}}"#);
    if !segment_copies(&flag).is_empty() {
        faults.add("/condition", "a segment cannot use another segment");
    }
    for FlagFault { pointer, message } in misread_constants(&flag) {
        faults.add(&pointer.replacen("/targeting", "/condition", 1), message);
    }
    faults.0
}

/// The copies in a flag, or in one of its layers, by the name of their segment.
pub fn segment_copies(flag: &str) -> BTreeMap<String, String> {
    let mut copies = BTreeMap::new();
    edit_copies(flag, &mut |name, copy| {
        copies.entry(name).or_insert_with(|| copy.text());
    });
    copies
}

/// The flag with these conditions as its copies. The copies of other segments stay.
pub fn with_segment_copies(flag: &str, conditions: &BTreeMap<String, String>) -> String {
    let edited = edit_copies(flag, &mut |name, copy| {
        // The condition is not parsed, so that each of many references costs little.
        if let Some(condition) = conditions.get(&name) {
            *copy = JsonNode::Scalar(condition);
        }
    });
    edited.map_or_else(|| flag.to_owned(), |node| node.text())
}

/// The segments whose copies differ between two texts of a flag; empty if anything else differs too.
pub fn refreshed_segments(before: &str, after: &str) -> Vec<String> {
    let old = segment_copies(before);
    let mut new = segment_copies(after);
    new.retain(|name, copy| old.get(name) != Some(copy));
    // The size comes first, because many references to a large copy would make a huge text.
    let is_refresh = !new.is_empty()
        && segment_copies_bytes(before, &new) <= after.len()
        && with_segment_copies(before, &new) == after;
    if is_refresh { new.into_keys().collect() } else { Vec::new() }
}

/// The size of the copies that [`with_segment_copies`] would insert, in bytes.
pub fn segment_copies_bytes(flag: &str, conditions: &BTreeMap<String, String>) -> usize {
    let mut bytes = 0;
    edit_copies(flag, &mut |name, _| bytes += conditions.get(&name).map_or(0, String::len));
    bytes
}

/// The name of the segment if these operands of an `if` are a copy.
pub fn copied_segment(operands: &[JsonNode<'_>]) -> Option<String> {
    let [mark, _, JsonNode::Scalar("false")] = operands else { return None };
    string(mark)?.strip_prefix(SEGMENT_MARK).map(str::to_owned)
}

/// Whether a text may have a copy, without parsing it. The mark may be written with escapes.
pub fn may_copy_segment(flag: &str) -> bool {
    flag.contains(SEGMENT_MARK) || flag.contains("\\u00")
}

/// The text of a part of a rule, which a change to a segment does not change.
pub(crate) fn without_copies(rule: &JsonNode<'_>) -> String {
    let mut rule = rule.clone();
    descend(&mut rule, &mut |_, copy| *copy = JsonNode::null());
    rule.text()
}

fn edit_copies<'a>(flag: &'a str, edit: &mut dyn FnMut(String, &mut JsonNode<'a>)) -> Option<JsonNode<'a>> {
    if !may_copy_segment(flag) {
        return None;
    }
    let JsonNode::Object(mut members) = parse(flag)? else { return None };
    descend(&mut members.iter_mut().find(|member| member.name() == "targeting")?.value, edit);
    Some(JsonNode::Object(members))
}

fn descend<'a>(node: &mut JsonNode<'a>, edit: &mut dyn FnMut(String, &mut JsonNode<'a>)) {
    match node {
        JsonNode::Scalar(_) => {}
        JsonNode::Array(items) => {
            for item in items {
                descend(item, edit);
            }
        }
        JsonNode::Object(members) => {
            for member in members {
                if member.name() == "if"
                    && let JsonNode::Array(operands) = &mut member.value
                    && let Some(name) = copied_segment(operands)
                {
                    edit(name, &mut operands[1]);
                } else {
                    descend(&mut member.value, edit);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Flag, FlagContext};

    const FLAG: &str = r#"{"state":"ENABLED","variants":{"on":true,"off":false},"targeting":{"if":[{"if":["segment:beta",false,false]},"on","off"]}}"#;

    #[test]
    fn a_copy_holds_for_the_users_of_its_segment() {
        for (segment, context, variant) in [
            (r#"{"users":["ann"]}"#, r#"{"targetingKey":"ann"}"#, "on"),
            (r#"{"users":["ann"]}"#, r#"{"targetingKey":"an"}"#, "off"),
            (r#"{"users":["ann"]}"#, "{}", "off"),
            (r#"{"users":[]}"#, r#"{"targetingKey":"ann"}"#, "off"),
            (r#"{"users":["acme"],"attribute":"org.id"}"#, r#"{"org":{"id":"acme"}}"#, "on"),
            (r#"{"condition":{"==":[{"var":"plan"},"pro"]}}"#, r#"{"plan":"pro"}"#, "on"),
        ] {
            assert!(segment_faults(segment).is_empty(), "{segment}");
            let conditions = [("beta".to_owned(), segment_condition(segment).expect("a segment"))].into();
            let text = with_segment_copies(FLAG, &conditions);
            assert_eq!(segment_copies(&text), conditions);
            let flag = Flag::parse(&text).expect("a flag");
            let context = FlagContext::parse(context).expect("a context");
            assert_eq!(flag.evaluate("k", &context, 0).expect("a result").variant, variant, "{segment}");
        }
    }

    #[test]
    fn faulty_segments_and_references_are_named() {
        for (segment, message) in [
            ("{}", "either"),
            (r#"{"users":[],"condition":{"var":"a"}}"#, "either"),
            (r#"{"attribute":"a","condition":{"var":"a"}}"#, "either"),
            (r#"{"condition":{"nope":[]}}"#, "unknown operator"),
            (r#"{"condition":{"if":["segment:other",false,false]}}"#, "another segment"),
        ] {
            assert!(segment_faults(segment)[0].message.contains(message), "{segment}");
        }
        assert!(misread_constants(FLAG).is_empty());
        assert_eq!(misread_constants(r#"{"targeting":{"if":["segment:beta","on","off"]}}"#).len(), 1);
    }
}
