//! A rule as it is evaluated. What is constant in it is prepared once: paths are split, and lists of strings are sets.

use crate::bucketing::SplitBuckets;
use crate::coercion::{is_truthy, parse_number};
use crate::operator::{RuleFunction, RuleTest};
use crate::path::AttributePath;
use crate::rule::TargetingRule;
use crate::value::RuleValue;
use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

#[derive(Debug)]
pub(crate) enum RuleStep {
    Constant(RuleValue),
    /// An array with an operation in it.
    List(Vec<RuleStep>),
    If(Vec<RuleStep>),
    /// `and` or `or`: the first operand whose truth is `decisive`, or else the last one.
    Junction {
        decisive: bool,
        operands: Vec<RuleStep>,
    },
    /// `var` with a constant path and a constant default.
    Attribute {
        path: AttributePath,
        default: RuleValue,
    },
    /// A test of two operands, which needs no array for them.
    Test {
        name: &'static str,
        test: RuleTest,
        operands: Box<[RuleStep; 2]>,
    },
    /// `in` with a constant array of strings.
    Member {
        part: Box<RuleStep>,
        list: Box<TextSet>,
    },
    /// `cat` of one operand, with which the list of a segment reads its attribute.
    Text(Box<RuleStep>),
    /// `fractional` with only constant buckets, which hashes the flag's key and the targeting key.
    Split(SplitBuckets),
    /// If `operands` evaluates to an array, its items are the operands.
    Call {
        name: &'static str,
        function: RuleFunction,
        operands: Box<RuleStep>,
    },
}

/// An array of strings, in which `in` finds exactly what it finds in the array.
#[derive(Debug)]
pub(crate) struct TextSet {
    texts: HashSet<Arc<str>, foldhash::fast::RandomState>,
    /// The numbers that the strings stand for, as [`number_bits`].
    numbers: BTreeSet<u64>,
}

impl From<TargetingRule> for RuleStep {
    fn from(rule: TargetingRule) -> Self {
        let each = |parts: Vec<TargetingRule>| parts.into_iter().map(Self::from).collect();
        match rule {
            TargetingRule::Constant(value) => Self::Constant(value),
            TargetingRule::List(items) => Self::List(each(items)),
            TargetingRule::If(operands) => Self::branch(each(operands)),
            TargetingRule::Junction { decisive, operands } => {
                Self::Junction { decisive, operands: each(operands) }
            }
            TargetingRule::Call { name, function, operands } => {
                Self::call(name, function, (*operands).into())
            }
        }
    }
}

impl RuleStep {
    /// Adds the members that the rule may read, beside the targeting key. Returns `false` if it may read any member.
    pub(crate) fn list_attributes(&self, names: &mut BTreeSet<Arc<str>>) -> bool {
        match self {
            Self::Constant(_) | Self::Split(_) => true,
            Self::List(parts) | Self::If(parts) | Self::Junction { operands: parts, .. } => {
                parts.iter().all(|part| part.list_attributes(names))
            }
            Self::Attribute { path, .. } => {
                names.extend(path.member().cloned());
                path.member().is_some()
            }
            Self::Test { operands, .. } => operands.iter().all(|part| part.list_attributes(names)),
            Self::Member { part, .. } | Self::Text(part) => part.list_attributes(names),
            Self::Call {
                function: RuleFunction::Var | RuleFunction::Missing | RuleFunction::MissingSome,
                ..
            } => false,
            Self::Call { operands, .. } => operands.list_attributes(names),
        }
    }

    /// The copy of a segment and a kill begin with a constant that is true, and are then only their second operand.
    fn branch(mut operands: Vec<Self>) -> Self {
        match &operands[..] {
            [Self::Constant(first), _, ..] if is_truthy(first) => operands.swap_remove(1),
            _ => Self::If(operands),
        }
    }

    fn call(name: &'static str, function: RuleFunction, operands: Self) -> Self {
        if let (RuleFunction::Var, Self::Constant(given)) = (function, &operands)
            && let Some(attribute) = Self::attribute(given)
        {
            return attribute;
        }

        if let (RuleFunction::Fractional, Self::Constant(given)) = (function, &operands)
            && let Some(buckets) = given.as_list().and_then(SplitBuckets::read)
        {
            return Self::Split(buckets);
        }

        let operands = match (function, operands) {
            (RuleFunction::Test(test), Self::List(items)) => match items.try_into() {
                Ok(pair) => return Self::test(name, test, pair),
                Err(items) => Self::List(items),
            },
            (RuleFunction::Cat, Self::List(mut items)) if items.len() == 1 => {
                return Self::Text(Box::new(items.remove(0)));
            }
            (_, operands) => operands,
        };
        Self::Call { name, function, operands: Box::new(operands) }
    }

    fn attribute(given: &RuleValue) -> Option<Self> {
        let (path, default) = match given.as_list().unwrap_or(std::slice::from_ref(given)) {
            [path] => (path, RuleValue::Null),
            [path, default] => (path, default.clone()),
            _ => return None,
        };
        Some(Self::Attribute { path: AttributePath::new(path.as_text()?)?, default })
    }

    fn test(name: &'static str, test: RuleTest, [first, second]: [Self; 2]) -> Self {
        if let (RuleTest::In, Self::Constant(whole)) = (test, &second)
            && let Some(list) = whole.as_list().and_then(TextSet::of)
        {
            return Self::Member { part: Box::new(first), list: Box::new(list) };
        }
        Self::Test { name, test, operands: Box::new([first, second]) }
    }
}

impl TextSet {
    /// `None` unless all items are strings.
    fn of(items: &[RuleValue]) -> Option<Self> {
        let mut texts =
            HashSet::with_capacity_and_hasher(items.len(), foldhash::fast::RandomState::default());
        let mut numbers = BTreeSet::new();
        for item in items {
            let RuleValue::Text(text) = item else { return None };
            texts.insert(text.clone());
            numbers.extend(number_bits(parse_number(text).unwrap_or(0.0)));
        }
        Some(Self { texts, numbers })
    }

    pub(crate) fn contains(&self, part: &RuleValue) -> bool {
        match part {
            RuleValue::Text(text) => self.texts.contains(&**text),
            RuleValue::Number(number) => {
                number_bits(*number).is_some_and(|bits| self.numbers.contains(&bits))
            }
            RuleValue::Null | RuleValue::Bool(_) | RuleValue::List { .. } | RuleValue::Object { .. } => false,
        }
    }
}

/// The same for equal numbers, also for the two zeros. NaN equals nothing.
fn number_bits(number: f64) -> Option<u64> {
    (!number.is_nan()).then(|| (number + 0.0).to_bits())
}
