//! What a valid segment may not do as its author means it.

use crate::coercion::parse_number;
use crate::exact_copy::simplify_lists;
use crate::reach::ReachAnalysis;
use crate::rule::TargetingRule;
use crate::value::RuleValue;
use crate::walk::{items, string};
use exact_json::JsonNode;
use std::collections::BTreeSet;

/// A condition for a tenth of the users.
pub const TENTH_OF_USERS: &str = r#"{"==":[{"fractional":[["in",10],["out",90]]},"in"]}"#;

/// Why the condition of a segment cannot have its plain effect.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SegmentDoubt {
    Everyone,
    Nobody,
    /// A split in the condition is true for all its buckets.
    IdleSplit,
}

/// The doubt about a condition that is new or has changed. A share of 0 or 100 percent is none.
pub fn segment_doubt(segment: &JsonNode<'_>, before: Option<&JsonNode<'_>>) -> Option<SegmentDoubt> {
    let mut condition = segment.place("/condition").ok()?.clone();
    if before.is_some_and(|before| before.place("/condition").is_ok_and(|old| old.equals(&condition))) {
        return None;
    }
    simplify_lists(&mut condition);
    let rule = compiled(&condition)?;

    let mut analysis = ReachAnalysis::new();
    match analysis.fixed_truth(&rule) {
        Some(true) => Some(SegmentDoubt::Everyone),
        Some(false) => Some(SegmentDoubt::Nobody),
        None => analysis.has_idle_split(&rule).then_some(SegmentDoubt::IdleSplit),
    }
}

/// The new items of the list that do not look like one user, each with its index and what is odd about it.
pub fn odd_users(segment: &JsonNode<'_>, before: Option<&JsonNode<'_>>) -> Vec<(usize, &'static str)> {
    let known: BTreeSet<String> = before.into_iter().flat_map(users).collect();
    let is_by_key = attribute(segment).is_none();
    let oddity = |user: &str| {
        Some(if user.contains([',', ';', '\n', '\t']) {
            "looks like several users"
        } else if user.trim() != user {
            "begins or ends with a space"
        } else if user.contains(|c: char| c.is_control() || matches!(c, '\u{200b}' | '\u{feff}')) {
            "has an invisible character"
        } else if is_by_key && user.contains(char::is_whitespace) {
            "has a space"
        } else if user == "-" || (user.starts_with('@') && user.contains(['.', '/']) && !user.contains(':')) {
            "looks like a file or a domain"
        } else if user.starts_with(['[', '"', '\'']) {
            "begins with a quote or a bracket"
        } else if user.contains("E+") && parse_number(user).is_some() {
            "looks like a number that a spreadsheet has rounded"
        } else if user.contains('*') {
            "looks like a pattern"
        } else {
            return None;
        })
    };
    let new = users(segment).into_iter().enumerate().filter(|(_, user)| !known.contains(user));
    new.filter_map(|(index, user)| Some((index, oddity(&user)?))).collect()
}

/// Whether a rule reads the flag's key. A split does, unless its first operand is a value to hash instead of a bucket.
pub fn uses_flag_key(rule: &JsonNode<'_>) -> bool {
    match rule {
        JsonNode::Scalar(text) => *text == r#""$flagd.flagKey""#,
        JsonNode::Array(operands) => operands.iter().any(uses_flag_key),
        JsonNode::Object(operators) => {
            let first = match rule.place("/fractional") {
                Ok(JsonNode::Array(operands)) => operands.first(),
                _ => None,
            };
            matches!(first, Some(JsonNode::Array(_)))
                || operators.iter().any(|operator| uses_flag_key(&operator.value))
        }
    }
}

pub(crate) fn compiled(condition: &JsonNode<'_>) -> Option<TargetingRule> {
    TargetingRule::compile(&RuleValue::from(condition))
}

fn users(segment: &JsonNode<'_>) -> Vec<String> {
    let listed = segment.place("/users").map_or_default(items);
    listed.iter().map(|user| string(user).unwrap_or_default()).collect()
}

/// `None` for the targeting key.
fn attribute(segment: &JsonNode<'_>) -> Option<String> {
    string(segment.place("/attribute").ok()?).filter(|path| path != "targetingKey")
}

#[cfg(test)]
mod tests {
    use super::*;
    use exact_json::parse;

    #[test]
    fn a_split_uses_the_key_unless_it_hashes_something_else() {
        let check = |rule| uses_flag_key(&parse(rule).expect("JSON"));
        assert!(check(r#"{"fractional":[["on",1],["off",9]]}"#));
        assert!(check(r#"{"if":["killed","off",{"fractional":[["on",1],["off",9]]}]}"#));
        assert!(check(
            r#"{"fractional":[{"cat":[{"var":"$flagd.flagKey"},{"var":"team"}]},["on"],["off"]]}"#
        ));
        assert!(!check(r#"{"fractional":[{"var":"team"},["on",1],["off",9]]}"#));
        assert!(!check(r#"{"fractional":null,"if":[{"var":"fractional"},"on","off"]}"#));
    }
}
