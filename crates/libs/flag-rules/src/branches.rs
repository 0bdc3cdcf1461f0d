//! What the branches of a flag's rule say without an evaluation: a kill, and rules without effect. A rule here is one
//! condition of the outermost `if`, or of an `if` in its last branch. The checks prefer a miss to a false alarm.

use crate::walk::{items, variable};
use exact_json::JsonNode;
use std::collections::{BTreeMap, BTreeSet};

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

/// Whether the flag has rules, and each of them serves what everyone else gets.
pub fn has_equal_branches(flag: &JsonNode<'_>) -> bool {
    let FlagBranches { rules, otherwise } = FlagBranches::of(flag);
    let default = member(flag, "defaultVariant");
    let Some(otherwise) = otherwise.filter(|result| !result.is_null()).or(default) else { return false };
    let mut results = rules.iter().map(|(_, result)| if result.is_null() { default } else { Some(*result) });
    !rules.is_empty() && results.all(|result| result.is_some_and(|result| result.equals(otherwise)))
}

/// The numbers, from 1, of the rules that match nobody, or only those whom earlier rules match.
pub fn unreachable_rules(flag: &JsonNode<'_>) -> Vec<usize> {
    let mut earlier: BTreeSet<String> = BTreeSet::new();
    let mut earlier_values: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut found = Vec::new();
    for (index, (condition, _)) in FlagBranches::of(flag).rules.into_iter().enumerate() {
        let is_covered = |part: &JsonNode<'_>| {
            let is_listed = listed_values(part).is_some_and(|(path, values)| {
                values.is_empty() || earlier_values.get(&path).is_some_and(|known| values.is_subset(known))
            });
            is_listed || matches!(part, JsonNode::Scalar("false")) || earlier.contains(&part.text())
        };
        if is_covered(condition)
            || operands(condition, "and").iter().any(is_covered)
            || earlier.contains("true")
        {
            found.push(index + 1);
        }

        for part in operands(condition, "or").iter().chain([condition]) {
            earlier.insert(part.text());
            if let Some((path, values)) = listed_values(part) {
                earlier_values.entry(path).or_default().extend(values);
            }
        }
    }
    found
}

struct FlagBranches<'a> {
    /// Each condition with its result.
    rules: Vec<(&'a JsonNode<'a>, &'a JsonNode<'a>)>,
    otherwise: Option<&'a JsonNode<'a>>,
}

impl<'a> FlagBranches<'a> {
    /// For a killed flag, the branches that the kill keeps.
    fn of(flag: &'a JsonNode<'a>) -> Self {
        let mut rules = Vec::new();
        let mut otherwise = member(flag, "targeting").map(|rule| kept_by_kill(rule).unwrap_or(rule));
        while let Some(list) = otherwise.and_then(|rule| member(rule, "if")) {
            let (pairs, rest) = items(list).as_chunks::<2>();
            rules.extend(pairs.iter().map(|[condition, result]| (condition, result)));
            otherwise = rest.first();
        }
        Self { rules, otherwise }
    }
}

fn kept_by_kill<'a>(rule: &'a JsonNode<'a>) -> Option<&'a JsonNode<'a>> {
    match operands(rule, "if") {
        [JsonNode::Scalar(r#""killed""# | r#""killed, rule inherited""#), _, kept] => Some(kept),
        _ => None,
    }
}

/// The attribute and the values of a condition that looks an attribute up in a list.
fn listed_values(condition: &JsonNode<'_>) -> Option<(String, BTreeSet<String>)> {
    let [attribute, JsonNode::Array(values)] = operands(condition, "in") else { return None };
    Some((variable(attribute)?, values.iter().map(JsonNode::text).collect()))
}

/// Empty if the node is another operation.
fn operands<'a>(node: &'a JsonNode<'a>, operator: &str) -> &'a [JsonNode<'a>] {
    member(node, operator).map(items).unwrap_or_default()
}

fn member<'a>(node: &'a JsonNode<'a>, name: &str) -> Option<&'a JsonNode<'a>> {
    let JsonNode::Object(members) = node else { return None };
    members.iter().find(|member| member.name() == name).map(|member| &member.value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[track_caller]
    fn check(branches: &Value, is_equal: bool, unreachable: &[usize]) {
        let text = json!({ "defaultVariant": "off", "targeting": { "if": branches } }).to_string();
        let flag = exact_json::parse(&text).expect("JSON");
        assert_eq!(has_equal_branches(&flag), is_equal);
        assert_eq!(unreachable_rules(&flag), unreachable);
    }

    #[test]
    fn rules_without_effect_are_found() {
        let users = |names: &[&str]| json!({ "in": [{ "var": "targetingKey" }, names] });
        let beta = json!({ "if": ["segment:beta", users(&[]), false] });
        let both = json!({ "and": [beta, users(&["ann"])] });

        check(&json!([beta, "on"]), false, &[]);
        check(&json!([beta, "off"]), true, &[]);
        check(&json!([beta, "on", "on"]), true, &[]);
        check(&json!(["killed", "off", null]), false, &[]);
        check(&json!([beta, "on", { "if": [beta, "off"] }]), false, &[2]);
        check(&json!([beta, "on", both, "off"]), false, &[2]);
        check(&json!([both, "off", beta, "on"]), false, &[]);
        check(&json!([users(&["ann", "bob"]), "on", users(&["bob"]), "off"]), false, &[2]);
        check(&json!([users(&["bob"]), "off", users(&["ann", "bob"]), "on"]), false, &[]);
        check(&json!([users(&[]), "on", true, "on", beta, "off"]), false, &[1, 3]);
    }
}
