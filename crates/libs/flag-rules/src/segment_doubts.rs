//! What a valid segment may not do as its author means it.

use crate::coercion::parse_number;
use crate::fault::FlagFault;
use crate::reach::ReachAnalysis;
use crate::rule::TargetingRule;
use crate::value::RuleValue;
use crate::walk::{items, string};
use exact_json::{JsonNode, parse};
use std::collections::BTreeSet;

/// The condition of a segment for a tenth of the users, which is the same in every flag.
pub const TENTH_OF_USERS: &str =
    r#"{"==":[{"fractional":[{"var":"targetingKey"},["in",10],["out",90]]},"in"]}"#;

/// A likely mistake in a segment.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SegmentDoubt {
    Everyone,
    Nobody,
    /// A split in the condition is true for all its buckets.
    IdleSplit,
    /// The condition reads the key of the flag, so each flag has other members.
    PerFlag,
    NoUsers,
    /// The list has text, which equals the number 0.
    MatchesZero,
    /// The list has a number that other numbers equal, or that is not written as usual.
    MatchesOtherSpelling,
}

/// Refuses a condition that is true for everyone. A stored segment may keep its condition, and may raise its percentage
/// to 100.
pub fn everyone_fault(segment: &str, stored: Option<&str>) -> Option<FlagFault> {
    let segment = parse(segment)?;
    let condition = segment.place("/condition").ok()?;
    let stored = stored.and_then(parse);
    let stored = stored.as_ref().and_then(|stored| stored.place("/condition").ok());
    if stored.is_some_and(|stored| stored.equals(condition)) {
        return None;
    }

    let mut analysis = ReachAnalysis::new();
    analysis.counts_empty_buckets = stored.is_some();
    if analysis.fixed_truth(&compiled(condition)?) != Some(true) {
        return None;
    }
    let form = if condition.text().contains(r#""fractional""#) {
        format!("for a tenth of the users, write {TENTH_OF_USERS}")
    } else {
        r#"write a test that is false for the others, such as {"==":[{"var":"plan"},"pro"]}"#.to_owned()
    };
    let message = format!(r#"the condition is true for everyone (text counts as true, even "off"); {form}"#);
    Some(FlagFault { pointer: "/condition".to_owned(), message })
}

/// The doubts that a change brings. Those about a condition come again whenever it changes.
pub fn segment_doubts(segment: &JsonNode<'_>, before: Option<&JsonNode<'_>>) -> Vec<SegmentDoubt> {
    let Ok(condition) = segment.place("/condition") else {
        let known = before.map(list_doubts).unwrap_or_default();
        let mut doubts = list_doubts(segment);
        doubts.retain(|doubt| !known.contains(doubt));
        return doubts;
    };
    let is_known =
        before.is_some_and(|before| before.place("/condition").is_ok_and(|old| old.equals(condition)));
    let Some(rule) = compiled(condition).filter(|_| !is_known) else { return Vec::new() };

    let mut analysis = ReachAnalysis::new();
    match analysis.fixed_truth(&rule) {
        Some(true) => vec![SegmentDoubt::Everyone],
        Some(false) => vec![SegmentDoubt::Nobody],
        None if analysis.has_idle_split(&rule) => vec![SegmentDoubt::IdleSplit],
        None if uses_flag_key(condition) => vec![SegmentDoubt::PerFlag],
        None => Vec::new(),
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
        } else if is_by_key && user.contains(' ') {
            "has a space"
        } else if user == "-" || (user.starts_with('@') && user.contains(['.', '/'])) {
            "looks like a file or a domain"
        } else if user.starts_with(['[', '"']) {
            "looks like JSON"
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

fn list_doubts(segment: &JsonNode<'_>) -> Vec<SegmentDoubt> {
    let users = users(segment);
    if users.is_empty() && segment.place("/users").is_ok() {
        return vec![SegmentDoubt::NoUsers];
    }
    // A targeting key is always text.
    if attribute(segment).is_none() {
        return Vec::new();
    }

    // No application sends an email address as a number.
    let is_text = |user: &String| parse_number(user).is_none() && !user.contains('@');
    let is_respelled = |user: &String| parse_number(user).is_some_and(|number| number.to_string() != *user);
    let mut doubts = Vec::new();
    doubts.extend(users.iter().any(is_text).then_some(SegmentDoubt::MatchesZero));
    doubts.extend(users.iter().any(is_respelled).then_some(SegmentDoubt::MatchesOtherSpelling));
    doubts
}

fn users(segment: &JsonNode<'_>) -> Vec<String> {
    let listed = segment.place("/users").map(items).unwrap_or_default();
    listed.iter().map(|user| string(user).unwrap_or_default()).collect()
}

/// `None` for the targeting key.
fn attribute(segment: &JsonNode<'_>) -> Option<String> {
    string(segment.place("/attribute").ok()?).filter(|path| path != "targetingKey")
}

#[cfg(test)]
mod tests {
    use super::*;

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
