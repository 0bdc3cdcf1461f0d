//! What the branches of a flag's rule say without an evaluation: a kill, and rules without effect. A rule here is one
//! condition of the outermost `if`, or of an `if` in its last branch. The checks prefer a miss to a false alarm.

use crate::reach::ReachAnalysis;
use crate::segment::copied_segment;
use crate::segment_doubts::compiled;
use crate::walk::{items, string, variable};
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

/// A rule that does not select the users whom its author likely means.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DoubtfulRule {
    /// From 1.
    pub number: usize,
    /// The name of the segment, if that is the whole condition.
    pub segment: Option<String>,
    pub doubt: RuleDoubt,
}

/// What is wrong with a rule.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum RuleDoubt {
    /// It matches nobody, or only those whom earlier rules match.
    Unreachable,
    /// It matches everyone, although it is not written as `true`.
    Everyone,
    /// A split in its condition is true for all its buckets.
    IdleSplit,
    /// It switches the feature off, but earlier rules switch it on for some of its users.
    LateBlock,
}

/// The doubtful rules of a flag, in their order.
pub fn doubtful_rules(flag: &JsonNode<'_>) -> Vec<DoubtfulRule> {
    let branches = FlagBranches::of(flag);
    let conditions: Vec<_> = branches.rules.iter().map(|(condition, _)| compiled(condition)).collect();
    let repeated = repeated_rules(&branches);
    let late = late_blocks(flag, &branches);

    // Each rule is examined alone first, because the work may run out in the comparison with all earlier ones.
    let mut analysis = ReachAnalysis::new();
    let mut alone = Vec::new();
    for (condition, (written, _)) in conditions.iter().zip(&branches.rules) {
        alone.push(condition.as_ref().and_then(|condition| match analysis.fixed_truth(condition) {
            Some(false) => Some(RuleDoubt::Unreachable),
            Some(true) => (!matches!(written, JsonNode::Scalar("true"))).then_some(RuleDoubt::Everyone),
            None => analysis.has_idle_split(condition).then_some(RuleDoubt::IdleSplit),
        }));
    }

    // A rule applies to those for whom it is true, and for whom every earlier one is false.
    let mut demands = Vec::new();
    let mut found = Vec::new();
    for (index, condition) in conditions.iter().enumerate() {
        let mut is_unreachable = repeated.contains(&index);
        if let Some(condition) = condition {
            demands.insert(0, (condition, true));
            is_unreachable = is_unreachable || (index > 0 && analysis.is_impossible(&demands));
            demands[0] = (condition, false);
        }
        let doubt = is_unreachable
            .then_some(RuleDoubt::Unreachable)
            .or(alone[index])
            .or(late.contains(&index).then_some(RuleDoubt::LateBlock));
        let segment = copied_segment(operands(branches.rules[index].0, "if"));
        found.extend(doubt.map(|doubt| DoubtfulRule { number: index + 1, segment, doubt }));
    }
    found
}

/// The indexes of the rules that repeat an earlier condition, or list only users of earlier lists. This takes little
/// work even for thousands of users.
fn repeated_rules(branches: &FlagBranches<'_>) -> BTreeSet<usize> {
    let mut earlier: BTreeSet<String> = BTreeSet::new();
    let mut earlier_values: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut found = BTreeSet::new();
    for (index, (condition, _)) in branches.rules.iter().enumerate() {
        let condition = without_mark(condition);
        let is_covered = |part: &JsonNode<'_>| {
            let is_listed = listed_values(part).is_some_and(|(path, values)| {
                values.is_empty() || earlier_values.get(&path).is_some_and(|known| values.is_subset(known))
            });
            is_listed || earlier.contains(&part.text())
        };
        if is_covered(condition)
            || operands(condition, "and").iter().map(without_mark).any(is_covered)
            || earlier.contains("true")
        {
            found.insert(index);
        }

        for part in operands(condition, "or").iter().map(without_mark).chain([condition]) {
            earlier.insert(part.text());
            if let Some((path, values)) = listed_values(part) {
                earlier_values.entry(path).or_default().extend(values);
            }
        }
    }
    found
}

/// The indexes of the rules that serve `false` after one that does not. Either a user is in the lists of both, or the
/// later rule is a segment that can have no other purpose, because all remaining users get `false` anyway.
fn late_blocks<'a>(flag: &'a JsonNode<'a>, branches: &FlagBranches<'a>) -> BTreeSet<usize> {
    let default = member(flag, "defaultVariant");
    let variants = member(flag, "variants");
    let is_off = |result: Option<&'a JsonNode<'a>>| {
        let Some(name) = result.filter(|result| !result.is_null()).or(default).and_then(string) else {
            return false;
        };
        name == "off"
            || matches!(variants.and_then(|all| member(all, &name)), Some(JsonNode::Scalar("false")))
    };
    let last_on = branches.rules.iter().rposition(|(_, result)| !is_off(Some(*result)));
    let is_rest_off = is_off(branches.otherwise);

    let mut on_values: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut has_unlisted_on = false;
    let mut found = BTreeSet::new();
    for (index, (condition, result)) in branches.rules.iter().enumerate() {
        let listed = listed_values(without_mark(condition));
        if !is_off(Some(*result)) {
            match listed {
                Some((path, values)) => on_values.entry(path).or_default().extend(values),
                None => has_unlisted_on = true,
            }
            continue;
        }

        let overlaps = listed
            .as_ref()
            .is_some_and(|(path, values)| on_values.get(path).is_some_and(|on| !on.is_disjoint(values)));
        let own_path = listed.as_ref().map(|(path, _)| path);
        let may_overlap = has_unlisted_on || on_values.keys().any(|path| Some(path) != own_path);
        let is_segment = copied_segment(operands(condition, "if")).is_some();
        if overlaps || (may_overlap && is_segment && is_rest_off && last_on < Some(index)) {
            found.insert(index);
        }
    }
    found
}

/// The copy of a segment without its mark. A segment without users keeps its mark, because it may be about to get some.
fn without_mark<'a>(condition: &'a JsonNode<'a>) -> &'a JsonNode<'a> {
    let marked = operands(condition, "if");
    match marked {
        [_, copy @ JsonNode::Object(_), _] if copied_segment(marked).is_some() => {
            let is_empty = matches!(operands(copy, "in"), [_, JsonNode::Array(users)] if users.is_empty());
            if is_empty { condition } else { copy }
        }
        _ => condition,
    }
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

pub(crate) fn kept_by_kill<'a>(rule: &'a JsonNode<'a>) -> Option<&'a JsonNode<'a>> {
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
pub(crate) fn operands<'a>(node: &'a JsonNode<'a>, operator: &str) -> &'a [JsonNode<'a>] {
    member(node, operator).map(items).unwrap_or_default()
}

pub(crate) fn member<'a>(node: &'a JsonNode<'a>, name: &str) -> Option<&'a JsonNode<'a>> {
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
        let found = doubtful_rules(&flag).into_iter().filter(|rule| rule.doubt == RuleDoubt::Unreachable);
        assert_eq!(found.map(|rule| rule.number).collect::<Vec<_>>(), unreachable);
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
