//! Checks that what a well-formed rule can return is a variant or `null`. A name that comes from the context or from a
//! calculation is known only in the evaluation.

use crate::coercion::{is_truthy, variant_name};
use crate::fault::{FlagFaults, below, quoted};
use crate::operator::{OperatorSyntax, RuleFunction, RuleOperator};
use crate::value::RuleValue;
use std::collections::BTreeMap;

/// Maximum number of variants that a message lists.
const LISTED_MAX: usize = 10;

/// The JSON text of each variant, by name.
pub(crate) type FlagVariants = BTreeMap<String, String>;

pub(crate) struct OutcomeCheck<'a> {
    pub(crate) variants: &'a FlagVariants,
    pub(crate) faults: &'a mut FlagFaults,
}

impl OutcomeCheck<'_> {
    /// Checks a part of a rule whose value becomes the result of the whole. With `only`, that holds only for values
    /// of this truth: `or` passes on a false value of its last operand alone, and `and` a true one.
    pub(crate) fn check(&mut self, rule: &RuleValue, pointer: &str, only: Option<bool>) {
        let Some((name, given)) = rule.as_operation() else { return self.constant(rule, pointer, only) };
        let Some(syntax) = OperatorSyntax::find(name) else { return };
        let pointer = below(pointer, name);
        let operands = given.as_list().unwrap_or_default();
        let each = operands
            .iter()
            .enumerate()
            .map(|(index, operand)| (index, operand, format!("{pointer}/{index}")));
        match syntax.operator {
            RuleOperator::If => {
                for (_, result, place) in
                    each.filter(|(index, ..)| index % 2 == 1 || index + 1 == operands.len())
                {
                    self.check(result, &place, only);
                }
            }
            RuleOperator::And | RuleOperator::Or => {
                let decisive = syntax.operator == RuleOperator::Or;
                for (index, operand, place) in each {
                    if index + 1 == operands.len() {
                        self.check(operand, &place, only);
                    } else if only != Some(!decisive) {
                        self.check(operand, &place, Some(decisive));
                    }
                }
            }
            RuleOperator::Function(RuleFunction::Fractional) => {
                for (_, bucket, place) in each {
                    if let Some([result, ..]) = bucket.as_list() {
                        self.check(result, &format!("{place}/0"), only);
                    }
                }
            }
            RuleOperator::Function(RuleFunction::Var) => {
                if let [_, default] = operands {
                    self.check(default, &format!("{pointer}/1"), only);
                }
            }
            RuleOperator::Function(RuleFunction::Test(_)) => self.boolean(name, &pointer, only),
            RuleOperator::Function(
                RuleFunction::Missing | RuleFunction::MissingSome | RuleFunction::Merge,
            ) => {
                self.faults
                    .add(&pointer, format_args!("\"{name}\" returns an array, not the name of a variant"));
            }
            RuleOperator::Function(
                RuleFunction::Arithmetic(_) | RuleFunction::Cat | RuleFunction::Substr,
            ) => {}
        }
    }

    fn constant(&mut self, value: &RuleValue, pointer: &str, only: Option<bool>) {
        if value.is_null() || only == Some(!is_truthy(value)) {
            return;
        }
        match variant_name(value) {
            Some(name) if self.variants.contains_key(&*name) => {}
            Some(name) => self.faults.add(pointer, unknown_variant(&name, self.variants)),
            None => self.faults.add(pointer, format_args!("{} is not the name of a variant", value.kind())),
        }
    }

    fn boolean(&mut self, operator: &str, pointer: &str, only: Option<bool>) {
        let mut results = [true, false].into_iter().filter(|result| only != Some(!result));
        if let Some(result) = results.find(|result| !self.variants.contains_key(&result.to_string())) {
            self.faults.add(
                pointer,
                format_args!(
                    "\"{operator}\" can make the rule return {result}, but there is no variant \"{result}\"; \
                     choose variants with {{\"if\": [condition, variant, variant]}}"
                ),
            );
        }
    }
}

pub(crate) fn unknown_variant(name: &str, variants: &FlagVariants) -> String {
    let listed: Vec<_> = variants.keys().take(LISTED_MAX).map(|name| quoted(name)).collect();
    let more = if variants.len() > LISTED_MAX { ", …" } else { "" };
    format!("unknown variant {}; the variants are {}{more}", quoted(name), listed.join(", "))
}
