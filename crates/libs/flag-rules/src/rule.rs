//! A checked targeting rule as a tree, for its analysis. [`RuleStep`](crate::step::RuleStep) is its form for evaluation.

use crate::operator::{OperatorSyntax, RuleFunction, RuleOperator};
use crate::value::RuleValue;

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
}
