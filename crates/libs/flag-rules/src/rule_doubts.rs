//! Finds the rules of a flag that cannot have their plain effect. A rule here is one condition of the outermost `if`, or
//! of an `if` in its last branch. The checks prefer a miss to a false alarm, because a finding refuses a change.

use crate::branches::{kept_by_kill, member, operands};
use crate::exact_copy::simplify_lists;
use crate::reach::ReachAnalysis;
use crate::segment::{copied_segment, without_copies};
use crate::segment_doubts::compiled;
use crate::walk::{items, string, variable};
use exact_json::JsonNode;
use std::collections::{BTreeMap, BTreeSet};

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
    /// It matches nobody, or only those to whom earlier rules serve something else.
    Unreachable,
    /// It matches everyone, although it is not written as `true`.
    Everyone,
    /// A split in its condition is true for all its buckets.
    IdleSplit,
    /// It switches the feature off, but earlier rules may switch it on for some of its users.
    LateBlock,
}

/// The doubtful rules that a change brings to a flag, in their order. Of a killed flag, the rules that it keeps count.
pub fn doubtful_rules(flag: &JsonNode<'_>, before: Option<&JsonNode<'_>>) -> Vec<DoubtfulRule> {
    let mut flag = flag.clone();
    simplify_lists(&mut flag);
    let branches = FlagBranches::of(&flag);
    let mut found = branches.findings();

    if let Some(mut before) = before.filter(|_| !found.is_empty()).cloned() {
        simplify_lists(&mut before);
        let earlier = FlagBranches::of(&before);
        let known = earlier.findings();
        found.retain(|finding| !earlier.excuses(&known, &branches.rules[finding.index], finding));
    }

    let doubtful = |RuleFault { index, doubt, .. }: RuleFault| DoubtfulRule {
        number: index + 1,
        segment: branches.rules[index].segment.clone(),
        doubt,
    };
    found.into_iter().map(doubtful).collect()
}

struct RuleFault {
    index: usize,
    doubt: RuleDoubt,
    /// The listed users whom a late block misses for certain.
    missed: BTreeSet<String>,
}

struct FlagBranch<'a> {
    condition: &'a JsonNode<'a>,
    /// The condition without its copies, by which the rule is recognised in another version.
    form: String,
    segment: Option<String>,
    /// The text of the result.
    result: String,
    is_off: bool,
}

impl FlagBranch<'_> {
    /// Whether it is a fault if this rule takes all users of a later one. A block list may take those of a segment.
    fn competes_with(&self, later: &Self) -> bool {
        let blocks_segment = self.is_off && later.segment.is_some() && self.segment != later.segment;
        self.result != later.result && !blocks_segment
    }
}

struct FlagBranches<'a> {
    rules: Vec<FlagBranch<'a>>,
    /// Whether those whom no rule matches get the feature switched off.
    is_rest_off: bool,
}

impl<'a> FlagBranches<'a> {
    fn of(flag: &'a JsonNode<'a>) -> Self {
        let default = member(flag, "defaultVariant");
        let variants = member(flag, "variants");
        let served = |result: Option<&'a JsonNode<'a>>| result.filter(|result| !result.is_null()).or(default);
        let is_off = |result: Option<&'a JsonNode<'a>>| {
            served(result).and_then(string).is_some_and(|name| {
                name == "off"
                    || matches!(variants.and_then(|all| member(all, &name)), Some(JsonNode::Scalar("false")))
            })
        };

        let mut rules = Vec::new();
        let mut otherwise = member(flag, "targeting").map(|rule| kept_by_kill(rule).unwrap_or(rule));
        while let Some(list) = otherwise.and_then(|rule| member(rule, "if")).map(items)
            && copied_segment(list).is_none()
        {
            let (pairs, rest) = list.as_chunks::<2>();
            for [condition, result] in pairs {
                rules.push(FlagBranch {
                    condition,
                    form: without_copies(condition),
                    segment: copied_segment(operands(condition, "if")),
                    result: served(Some(result)).map_or_default(JsonNode::text),
                    is_off: is_off(Some(result)),
                });
            }
            otherwise = rest.first();
        }
        Self { rules, is_rest_off: is_off(otherwise) }
    }

    fn findings(&self) -> Vec<RuleFault> {
        let conditions: Vec<_> = self.rules.iter().map(|rule| compiled(rule.condition)).collect();
        let repeated = self.repeated_rules();
        let mut late = self.late_blocks();

        // Each rule is examined alone first, because the work may run out in the comparison with all earlier ones.
        let mut analysis = ReachAnalysis::new();
        let mut alone = Vec::new();
        for condition in &conditions {
            alone.push(condition.as_ref().and_then(|condition| match analysis.fixed_truth(condition) {
                Some(false) => Some(RuleDoubt::Unreachable),
                Some(true) => Some(RuleDoubt::Everyone),
                None => analysis.has_idle_split(condition).then_some(RuleDoubt::IdleSplit),
            }));
        }

        let mut found = Vec::new();
        for (index, rule) in self.rules.iter().enumerate() {
            if matches!(rule.condition, JsonNode::Scalar("true" | "false")) {
                continue;
            }
            if let Some(missed) = late.remove(&index) {
                found.push(RuleFault { index, doubt: RuleDoubt::LateBlock, missed });
                continue;
            }

            // A rule applies to those for whom it is true, and for whom the earlier ones are false.
            let is_hidden = conditions[index].as_ref().is_some_and(|condition| {
                let earlier = self.rules[..index].iter().zip(&conditions);
                let competing = earlier.filter(|(earlier, _)| earlier.competes_with(rule));
                let mut demands = vec![(condition, true)];
                demands.extend(competing.filter_map(|(_, earlier)| Some((earlier.as_ref()?, false))));
                demands.len() > 1 && analysis.is_impossible(&demands)
            });
            let doubt =
                alone[index].or((is_hidden || repeated.contains(&index)).then_some(RuleDoubt::Unreachable));
            found.extend(doubt.map(|doubt| RuleFault { index, doubt, missed: BTreeSet::new() }));
        }
        found
    }

    /// Whether a finding about `rule` in a later version is nothing new. `known` are the findings about this version.
    fn excuses(&self, known: &[RuleFault], rule: &FlagBranch<'_>, finding: &RuleFault) -> bool {
        if !finding.missed.is_empty() {
            return finding.missed.iter().all(|user| known.iter().any(|old| old.missed.contains(user)));
        }
        let is_known =
            known.iter().any(|old| old.doubt == finding.doubt && self.rules[old.index].form == rule.form);

        // A wider rule, or the new members of a segment, may take the users of a rule. Only a block must still work.
        let is_superseded = finding.doubt == RuleDoubt::Unreachable
            && !rule.is_off
            && self.rules.iter().any(|old| old.form == rule.form && old.result == rule.result);
        is_known || is_superseded
    }

    /// The indexes of the rules that repeat a competing condition, or list only users of competing lists. This takes
    /// little work even for thousands of users.
    fn repeated_rules(&self) -> BTreeSet<usize> {
        // The first rule with each condition, and with each value of an attribute.
        let mut by_text: BTreeMap<String, usize> = BTreeMap::new();
        let mut by_value: BTreeMap<String, BTreeMap<String, usize>> = BTreeMap::new();
        let mut found = BTreeSet::new();
        for (index, rule) in self.rules.iter().enumerate() {
            let competes =
                |first: Option<&usize>| first.is_some_and(|first| self.rules[*first].competes_with(rule));
            let is_covered = |part: &JsonNode<'_>| match listed_values(part) {
                Some((path, values)) => by_value.get(&path).is_some_and(|known| {
                    !values.is_empty() && values.iter().all(|value| competes(known.get(value)))
                }),
                None => competes(by_text.get(&part.text())),
            };
            let condition = without_mark(rule.condition);
            if is_covered(condition) || operands(condition, "and").iter().map(without_mark).any(is_covered) {
                found.insert(index);
            }

            for part in operands(condition, "or").iter().map(without_mark).chain([condition]) {
                by_text.entry(part.text()).or_insert(index);
                if let Some((path, values)) = listed_values(part) {
                    let known = by_value.entry(path).or_default();
                    for value in values {
                        known.entry(value).or_insert(index);
                    }
                }
            }
        }
        found
    }

    /// The rules that switch the feature off after one that does not, by index, with the users who are in the lists of
    /// both. Without such users, the rule names users whom an earlier condition may match, or it is a segment that can
    /// have no other purpose, because all remaining users get the feature switched off anyway.
    fn late_blocks(&self) -> BTreeMap<usize, BTreeSet<String>> {
        let last_on = self.rules.iter().rposition(|rule| !rule.is_off);
        let mut on_values: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        let mut has_unlisted_on = false;
        let mut found = BTreeMap::new();
        for (index, rule) in self.rules.iter().enumerate() {
            let listed = listed_values(without_mark(rule.condition));
            if !rule.is_off {
                match listed {
                    Some((path, values)) => on_values.entry(path).or_default().extend(values),
                    None => has_unlisted_on = true,
                }
                continue;
            }

            let is_idle = rule.segment.is_some() && self.is_rest_off && last_on.is_some_and(|on| on < index);
            let mut missed = BTreeSet::new();
            let mut may_miss = false;
            if let Some((path, values)) = &listed {
                missed
                    .extend(on_values.get(path).into_iter().flat_map(|on| on.intersection(values)).cloned());
                let names_users = rule.segment.is_some() || path == "targetingKey";
                may_miss = names_users && (has_unlisted_on || on_values.keys().any(|other| other != path));
            }
            if is_idle || may_miss || !missed.is_empty() {
                found.insert(index, missed);
            }
        }
        found
    }
}

/// The copy of a segment without its mark. One that is not filled in yet keeps it.
fn without_mark<'a>(condition: &'a JsonNode<'a>) -> &'a JsonNode<'a> {
    let marked = operands(condition, "if");
    match marked {
        [_, copy @ JsonNode::Object(_), _] if copied_segment(marked).is_some() => copy,
        _ => condition,
    }
}

/// The attribute and the values of a condition that looks an attribute up in a list.
fn listed_values(condition: &JsonNode<'_>) -> Option<(String, BTreeSet<String>)> {
    let [attribute, JsonNode::Array(values)] = operands(condition, "in") else { return None };
    Some((variable(attribute)?, values.iter().map(JsonNode::text).collect()))
}
