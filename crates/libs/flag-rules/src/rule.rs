//! A checked targeting rule, ready to evaluate, and the most that its evaluation can cost.

use crate::coercion::NUMBER_TEXT_BYTES_MAX;
use crate::operator::{OperatorSyntax, RuleFunction, RuleOperator};
use crate::value::{RuleValue, VALUE_BYTES};
use std::ops::Add;

#[derive(Debug, PartialEq)]
pub(crate) enum TargetingRule {
    Constant(RuleValue),
    /// An array with an operation in it.
    List(Vec<TargetingRule>),
    If(Vec<TargetingRule>),
    /// `and` or `or`: the first operand whose truth is `decisive`, or else the last one.
    Junction {
        decisive: bool,
        operands: Vec<TargetingRule>,
    },
    /// If `operands` evaluates to an array, its items are the operands.
    Call {
        name: &'static str,
        function: RuleFunction,
        operands: Box<TargetingRule>,
    },
}

impl TargetingRule {
    /// `None` only for a rule that has not passed its check.
    pub(crate) fn compile(source: &RuleValue) -> Option<Self> {
        let each = |list: &RuleValue| list.as_list()?.iter().map(Self::compile).collect::<Option<Vec<_>>>();
        if source.as_list().is_some() {
            let items = each(source)?;
            let is_constant = items.iter().all(|item| matches!(item, Self::Constant(_)));
            return Some(if is_constant { Self::Constant(source.clone()) } else { Self::List(items) });
        }
        if !source.is_operation() {
            return Some(Self::Constant(source.clone()));
        }
        let (name, operands) = source.as_operation()?;
        let syntax = OperatorSyntax::find(name)?;
        Some(match syntax.operator {
            RuleOperator::If => Self::If(each(operands)?),
            RuleOperator::And => Self::Junction { decisive: false, operands: each(operands)? },
            RuleOperator::Or => Self::Junction { decisive: true, operands: each(operands)? },
            RuleOperator::Function(function) => {
                Self::Call { name: syntax.name, function, operands: Box::new(Self::compile(operands)?) }
            }
        })
    }

    /// An upper bound of the sizes of all values that one evaluation handles.
    pub(crate) fn cost(&self) -> RuleCost {
        let mut total = RuleCost::bytes(0);
        self.result_size(&mut total);
        total
    }

    /// An upper bound of the size of the result. Adds it to `total`, with that of every part of the rule.
    fn result_size(&self, total: &mut RuleCost) -> RuleCost {
        let scalar = RuleCost::bytes(VALUE_BYTES);
        let size = match self {
            Self::Constant(value) => RuleCost::bytes(value.bytes()),
            Self::List(parts) | Self::If(parts) | Self::Junction { operands: parts, .. } => {
                parts.iter().fold(scalar, |sum, part| sum + part.result_size(total))
            }
            Self::Call { function, operands, .. } => {
                let given = operands.result_size(total);
                match function {
                    RuleFunction::Test(_) | RuleFunction::Arithmetic(_) => scalar,
                    RuleFunction::Var => given + RuleCost::CONTEXT,
                    RuleFunction::Missing | RuleFunction::MissingSome | RuleFunction::Merge => given + scalar,
                    RuleFunction::Cat | RuleFunction::Substr => {
                        given + RuleCost::bytes(operands.item_count() * NUMBER_TEXT_BYTES_MAX)
                    }
                    RuleFunction::Fractional => {
                        *total = *total + RuleCost::CONTEXT;
                        given
                    }
                }
            }
        };
        *total = *total + size;
        size
    }

    fn item_count(&self) -> usize {
        match self {
            Self::List(items) => items.len(),
            Self::Constant(RuleValue::List { items, .. }) => items.len(),
            _ => 1,
        }
    }
}

/// A number of bytes that depends on the size of the context.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RuleCost {
    bytes: usize,
    contexts: usize,
}

impl RuleCost {
    const CONTEXT: Self = Self { bytes: 0, contexts: 1 };

    fn bytes(bytes: usize) -> Self {
        Self { bytes, contexts: 0 }
    }

    pub(crate) fn with_context(self, context_bytes: usize) -> usize {
        self.contexts.saturating_mul(context_bytes).saturating_add(self.bytes)
    }
}

impl Add for RuleCost {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            bytes: self.bytes.saturating_add(other.bytes),
            contexts: self.contexts.saturating_add(other.contexts),
        }
    }
}
