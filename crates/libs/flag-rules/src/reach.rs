//! Finds conditions that hold for everyone or for nobody, without a context.
//!
//! Each part of a condition gets the set of results that it can have. An attribute can have any value, and a split any of
//! its buckets. Where an attribute is compared with constants, only those constants and their neighbours can make a
//! difference, so each of them is tried. The answer is "it depends" whenever that is not enough, or the work is used up.
//!
//! A user without the value that a split hashes is left aside: `["on", 10], ["off", 90]` counts as true for everyone.
//! A bucket with the weight 0 and an empty list count as if they had users: they are about to get some, or have had them.

use crate::coercion::{is_truthy, parse_number};
use crate::context::FlagContext;
use crate::evaluation::RuleEvaluation;
use crate::operator::{RuleFunction, RuleTest};
use crate::rule::TargetingRule;
use crate::segment::SEGMENT_MARK;
use crate::value::{RuleValue, VALUE_BYTES};
use std::collections::BTreeSet;

/// Maximum number of results of one part, and of combinations of operands. Beyond it, only their truth is known.
const RESULTS_MAX: usize = 32;

static NO_CONTEXT: FlagContext = FlagContext { targeting_key: None, members: Vec::new() };

/// A condition with the truth that it is to have.
pub(crate) type TruthDemand<'r> = (&'r TargetingRule, bool);
/// The path of an attribute with the value that is being tried.
type TriedValue<'r> = Option<(&'r str, &'r RuleValue)>;

#[derive(Clone)]
enum PossibleResult {
    Exactly(RuleValue),
    /// Any value with this truth.
    Any(bool),
}

/// The analysis of the conditions of one document. All its questions share the work of one evaluation.
pub(crate) struct ReachAnalysis {
    evaluation: RuleEvaluation<'static>,
}

impl ReachAnalysis {
    pub(crate) fn new() -> Self {
        Self { evaluation: RuleEvaluation::new("", &NO_CONTEXT, 0) }
    }

    /// The truth that the condition has for every user; `None` if it depends on the user.
    pub(crate) fn fixed_truth(&mut self, condition: &TargetingRule) -> Option<bool> {
        [true, false].into_iter().find(|truth| self.is_impossible(&[(condition, !truth)]))
    }

    /// Whether no user meets all demands. Only the attributes of the first one are tried.
    pub(crate) fn is_impossible(&mut self, demands: &[TruthDemand<'_>]) -> bool {
        let Some(((first, _), others)) = demands.split_first() else { return false };
        if self.fails(demands, None) {
            return true;
        }
        if !self.spend(VALUE_BYTES) {
            return false;
        }

        let mut comparisons = Vec::new();
        collect_comparisons(first, &mut comparisons);
        let paths: BTreeSet<&str> = comparisons.iter().map(|(path, _)| *path).collect();
        for (other, _) in others {
            collect_comparisons(other, &mut comparisons);
        }

        paths.into_iter().any(|path| {
            let operands = comparisons.iter().filter(|(own, _)| *own == path).flat_map(|(_, all)| all.iter());
            // A list may have ranges, which are lists too.
            let constants = operands.filter_map(constant).flat_map(items).flat_map(items);
            let others =
                [RuleValue::Null, RuleValue::Bool(true), RuleValue::Bool(false), RuleValue::Number(2.0)];
            let is_time = path == "$flagd.timestamp";
            constants
                .flat_map(neighbours)
                .chain(others)
                .filter(|value| !is_time || matches!(value, RuleValue::Number(seconds) if *seconds > 0.0))
                .all(|value| self.fails(demands, Some((path, &value))))
        })
    }

    /// Whether the condition takes the truth of a split whose buckets are all true, so that the percentages select nobody
    /// in particular.
    pub(crate) fn has_idle_split(&mut self, condition: &TargetingRule) -> bool {
        match condition {
            TargetingRule::If(parts) | TargetingRule::Junction { operands: parts, .. } => {
                parts.iter().any(|part| self.has_idle_split(part))
            }
            TargetingRule::Call {
                function: RuleFunction::Test(RuleTest::Not | RuleTest::Truthy),
                operands,
                ..
            } => self.has_idle_split(first_operand(operands)),
            TargetingRule::Call { function: RuleFunction::Fractional, .. } => {
                !can_be(&self.results(condition, None), false)
            }
            TargetingRule::Call { .. } | TargetingRule::Constant(_) | TargetingRule::List(_) => false,
        }
    }

    fn fails(&mut self, demands: &[TruthDemand<'_>], tried: TriedValue<'_>) -> bool {
        self.spend(VALUE_BYTES)
            && demands.iter().any(|(rule, truth)| !can_be(&self.results(rule, tried), *truth))
    }

    /// Returns whether work is left.
    fn spend(&mut self, bytes: usize) -> bool {
        self.evaluation.spend(bytes)
    }

    fn results(&mut self, rule: &TargetingRule, tried: TriedValue<'_>) -> Vec<PossibleResult> {
        if !self.spend(VALUE_BYTES) {
            return anything();
        }
        let results = match rule {
            TargetingRule::Constant(value) => vec![PossibleResult::Exactly(value.clone())],
            TargetingRule::List(_) => vec![PossibleResult::Any(true)],
            TargetingRule::If(operands) => self.branch(operands, tried),
            TargetingRule::Junction { decisive, operands } => self.junction(*decisive, operands, tried),
            TargetingRule::Call { function: RuleFunction::Fractional, operands, .. } => {
                self.split(operands, tried)
            }
            TargetingRule::Call { .. } if has_empty_list(rule) => booleans(),
            TargetingRule::Call { function, operands, .. } => {
                self.compare(rule, tried).unwrap_or_else(|| self.call(*function, operands, tried))
            }
        };
        match results.len() {
            0 => anything(),
            1..=RESULTS_MAX => results,
            _ => anything().into_iter().filter(|any| can_be(&results, any.truth())).collect(),
        }
    }

    fn branch(&mut self, operands: &[TargetingRule], tried: TriedValue<'_>) -> Vec<PossibleResult> {
        if is_unfilled_copy(operands) {
            return booleans();
        }
        let (branches, otherwise) = operands.as_chunks::<2>();
        let mut results = Vec::new();
        for [condition, result] in branches {
            let condition = self.results(condition, tried);
            if can_be(&condition, true) {
                results.extend(self.results(result, tried));
            }
            if !can_be(&condition, false) {
                return results;
            }
        }
        results.extend(
            self.results(otherwise.first().unwrap_or(&TargetingRule::Constant(RuleValue::Null)), tried),
        );
        results
    }

    fn junction(
        &mut self,
        decisive: bool,
        operands: &[TargetingRule],
        tried: TriedValue<'_>,
    ) -> Vec<PossibleResult> {
        // Of a condition and its negation, one is decisive.
        let negates_another = |operand| negated(operand).is_some_and(|inner| operands.contains(inner));
        if operands.len() <= RESULTS_MAX && operands.iter().any(negates_another) {
            return vec![PossibleResult::Any(decisive)];
        }

        let mut results = Vec::new();
        for (index, operand) in operands.iter().enumerate() {
            let own = self.results(operand, tried);
            let is_last = index + 1 == operands.len() || !can_be(&own, !decisive);
            results.extend(own.into_iter().filter(|result| is_last || result.truth() == decisive));
            if is_last {
                break;
            }
        }
        results
    }

    fn split(&mut self, operands: &TargetingRule, tried: TriedValue<'_>) -> Vec<PossibleResult> {
        let of_constant =
            |bucket: &RuleValue| bucket.as_list()?.first().cloned().map(PossibleResult::Exactly);

        let TargetingRule::List(operands) = operands else {
            let buckets = constant(operands).map_or_default(items);
            self.spend(buckets.len() * VALUE_BYTES);
            return buckets.iter().filter_map(of_constant).collect();
        };
        self.spend(operands.len() * VALUE_BYTES);
        let mut results = Vec::new();
        for (index, operand) in operands.iter().enumerate() {
            match operand {
                TargetingRule::Constant(bucket) => results.extend(of_constant(bucket)),
                TargetingRule::List(bucket) => {
                    if let Some(result) = bucket.first() {
                        results.extend(self.results(result, tried));
                    }
                }
                // The first operand may be the value to hash.
                _ if index == 0 => {}
                _ => return anything(),
            }
        }
        results
    }

    /// The result of a comparison of the tried attribute; `None` for any other rule.
    fn compare(&mut self, rule: &TargetingRule, tried: TriedValue<'_>) -> Option<Vec<PossibleResult>> {
        let (path, value) = tried?;
        let (_, operands) = comparison(rule).filter(|(own, _)| *own == path)?;
        let TargetingRule::Call { function, .. } = rule else { return None };
        let given = operands.iter().map(|operand| constant(operand).unwrap_or(value).clone()).collect();
        self.apply(*function, given).map(|result| vec![result])
    }

    fn call(
        &mut self,
        function: RuleFunction,
        given: &TargetingRule,
        tried: TriedValue<'_>,
    ) -> Vec<PossibleResult> {
        let operands: Vec<Vec<PossibleResult>> = match given {
            TargetingRule::List(operands) => {
                operands.iter().map(|operand| self.results(operand, tried)).collect()
            }
            TargetingRule::Constant(value) => {
                items(value).iter().map(|item| vec![PossibleResult::Exactly(item.clone())]).collect()
            }
            bare => vec![self.results(bare, tried)],
        };
        self.spend(operands.len() * VALUE_BYTES);
        let is_text = |operand: &[PossibleResult], test: fn(&str) -> bool| {
            operand.iter().all(|result| result.value().and_then(RuleValue::as_text).is_some_and(test))
        };

        match (function, &operands[..]) {
            // The whole context is never empty, because it has these members.
            (RuleFunction::Var, [path, ..])
                if is_text(path, |path| {
                    matches!(path, "" | "$flagd" | "$flagd.flagKey" | "$flagd.timestamp")
                }) =>
            {
                vec![PossibleResult::Any(true)]
            }
            (RuleFunction::Var | RuleFunction::Missing | RuleFunction::MissingSome, _) => anything(),
            (RuleFunction::Test(test @ (RuleTest::Not | RuleTest::Truthy)), [operand]) => {
                let truth = |result: &PossibleResult| result.truth() == (test == RuleTest::Truthy);
                operand.iter().map(|result| PossibleResult::Exactly(RuleValue::Bool(truth(result)))).collect()
            }
            (RuleFunction::Test(RuleTest::StartsWith | RuleTest::EndsWith), [_, part])
                if is_text(part, str::is_empty) =>
            {
                vec![PossibleResult::Exactly(RuleValue::Bool(true))]
            }
            _ => self.apply_to_each(function, &operands).unwrap_or_else(|| match function {
                RuleFunction::Test(RuleTest::StartsWith | RuleTest::EndsWith | RuleTest::SemVer) => {
                    [booleans(), vec![PossibleResult::Exactly(RuleValue::Null)]].concat()
                }
                RuleFunction::Test(_) => booleans(),
                RuleFunction::Cat
                    if operands.iter().any(|operand| is_text(operand, |text| !text.trim().is_empty())) =>
                {
                    vec![PossibleResult::Any(true)]
                }
                _ => anything(),
            }),
        }
    }

    /// The results for all combinations of operands; `None` unless these are few and exactly known.
    fn apply_to_each(
        &mut self,
        function: RuleFunction,
        operands: &[Vec<PossibleResult>],
    ) -> Option<Vec<PossibleResult>> {
        let count = operands.iter().try_fold(1, |count, operand| {
            Some(count * operand.len()).filter(|count| *count <= RESULTS_MAX)
        })?;
        let mut results = Vec::new();
        for combination in 0..count {
            let mut rest = combination;
            let mut given = Vec::new();
            for operand in operands {
                given.push(operand[rest % operand.len()].value()?.clone());
                rest /= operand.len();
            }
            results.push(self.apply(function, given)?);
        }
        Some(results)
    }

    fn apply(&mut self, function: RuleFunction, operands: Vec<RuleValue>) -> Option<PossibleResult> {
        let given = RuleValue::list(operands);
        if !self.spend(given.bytes()) {
            return None;
        }
        self.evaluation.call(function, &given).ok().map(PossibleResult::Exactly)
    }
}

impl PossibleResult {
    fn truth(&self) -> bool {
        match self {
            Self::Exactly(value) => is_truthy(value),
            Self::Any(truth) => *truth,
        }
    }

    fn value(&self) -> Option<&RuleValue> {
        if let Self::Exactly(value) = self { Some(value) } else { None }
    }
}

fn anything() -> Vec<PossibleResult> {
    vec![PossibleResult::Any(true), PossibleResult::Any(false)]
}

fn booleans() -> Vec<PossibleResult> {
    [true, false].map(|truth| PossibleResult::Exactly(RuleValue::Bool(truth))).into()
}

fn can_be(results: &[PossibleResult], truth: bool) -> bool {
    results.iter().any(|result| result.truth() == truth)
}

/// A constant, and a value from each range next to it, both as a number and as text.
fn neighbours(constant: &RuleValue) -> Vec<RuleValue> {
    let (text, number) = match constant {
        RuleValue::Text(text) => (text.to_string(), parse_number(text).unwrap_or(0.0)),
        RuleValue::Number(number) => (number.to_string(), *number),
        RuleValue::Bool(truth) => (String::new(), f64::from(*truth)),
        RuleValue::Null | RuleValue::List { .. } | RuleValue::Object { .. } => (String::new(), 0.0),
    };
    // An attribute that is compared with a number is taken to be one, so no other text is tried for it.
    let later = if constant.as_text().is_some() { format!("{text}\0") } else { String::new() };
    let texts = [text.as_str(), later.as_str(), ""].map(RuleValue::from);
    let numbers = [number, number.next_up(), number.next_down()].map(RuleValue::Number);
    texts.into_iter().chain(numbers).collect()
}

fn collect_comparisons<'r>(rule: &'r TargetingRule, found: &mut Vec<(&'r str, &'r [TargetingRule])>) {
    found.extend(comparison(rule));
    match rule {
        TargetingRule::Constant(_) => {}
        TargetingRule::List(parts)
        | TargetingRule::If(parts)
        | TargetingRule::Junction { operands: parts, .. } => {
            for part in parts {
                collect_comparisons(part, found);
            }
        }
        TargetingRule::Call { operands, .. } => collect_comparisons(operands, found),
    }
}

/// The path and the operands of a test that compares one attribute with constants.
fn comparison(rule: &TargetingRule) -> Option<(&str, &[TargetingRule])> {
    let TargetingRule::Call { function: RuleFunction::Test(test), operands, .. } = rule else { return None };
    let TargetingRule::List(operands) = &**operands else { return None };
    let path = operands.iter().find_map(attribute)?;
    let is_comparison = match test {
        RuleTest::Not | RuleTest::Truthy | RuleTest::StartsWith | RuleTest::EndsWith | RuleTest::SemVer => {
            false
        }
        RuleTest::In => operands.get(1).and_then(constant).is_some_and(|list| list.as_list().is_some()),
        _ => operands.iter().all(|operand| constant(operand).is_some() || attribute(operand) == Some(path)),
    };
    is_comparison.then_some((path, operands))
}

/// The path of a `var` without a default.
fn attribute(rule: &TargetingRule) -> Option<&str> {
    let TargetingRule::Call { function: RuleFunction::Var, operands, .. } = rule else { return None };
    let [path] = items(constant(operands)?) else { return None };
    path.as_text()
}

fn negated(rule: &TargetingRule) -> Option<&TargetingRule> {
    let TargetingRule::Call { function: RuleFunction::Test(RuleTest::Not), operands, .. } = rule else {
        return None;
    };
    Some(first_operand(operands))
}

/// A single operand may be written without an array.
fn first_operand(given: &TargetingRule) -> &TargetingRule {
    if let TargetingRule::List(operands) = given { operands.first().unwrap_or(given) } else { given }
}

/// Whether these operands of an `if` refer to a segment that is not copied yet.
fn is_unfilled_copy(operands: &[TargetingRule]) -> bool {
    let [TargetingRule::Constant(RuleValue::Text(mark)), copy, _] = operands else { return false };
    mark.starts_with(SEGMENT_MARK) && constant(copy).is_some()
}

fn has_empty_list(rule: &TargetingRule) -> bool {
    comparison(rule)
        .is_some_and(|(_, operands)| operands.iter().filter_map(constant).any(|list| items(list).is_empty()))
}

fn constant(rule: &TargetingRule) -> Option<&RuleValue> {
    if let TargetingRule::Constant(value) = rule { Some(value) } else { None }
}

/// The items of an array, or else the value itself.
fn items(value: &RuleValue) -> &[RuleValue] {
    value.as_list().unwrap_or(std::slice::from_ref(value))
}
