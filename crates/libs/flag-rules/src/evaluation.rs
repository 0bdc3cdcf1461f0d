//! One evaluation of a rule for a context.
//!
//! The size of every value that a part of the rule returns counts as work. No operator does more than a constant times
//! the size of its operands, so the limit on work bounds both time and memory.

use crate::bucketing;
use crate::coercion::{is_truthy, number, parse_number, text, truncate, wrong_type};
use crate::context::FlagContext;
use crate::fault::FlagFailure;
use crate::functions::{self, operand};
use crate::operator::RuleFunction;
use crate::rule::TargetingRule;
use crate::value::RuleValue;
use std::cell::OnceCell;

/// Maximum work of one evaluation, in bytes.
pub(crate) const WORK_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The member that the evaluation adds to the context. It hides a member of the client with this name.
const PROPERTIES: &str = "$flagd";
/// Maximum size of that member, for a flag key of up to 512 bytes.
pub(crate) const PROPERTIES_BYTES_MAX: usize = 640;

pub(crate) struct RuleEvaluation<'a> {
    key: &'a str,
    context: &'a FlagContext,
    unix_seconds: i64,
    properties: OnceCell<RuleValue>,
    whole_context: OnceCell<RuleValue>,
    pub(crate) work_bytes: usize,
}

impl<'a> RuleEvaluation<'a> {
    pub(crate) fn new(key: &'a str, context: &'a FlagContext, unix_seconds: i64) -> Self {
        Self {
            key,
            context,
            unix_seconds,
            properties: OnceCell::new(),
            whole_context: OnceCell::new(),
            work_bytes: 0,
        }
    }

    pub(crate) fn evaluate(&mut self, rule: &TargetingRule) -> Result<RuleValue, FlagFailure> {
        let value = match rule {
            TargetingRule::Constant(value) => value.clone(),
            TargetingRule::List(items) => {
                RuleValue::list(items.iter().map(|item| self.evaluate(item)).collect::<Result<_, _>>()?)
            }
            TargetingRule::If(operands) => self.branch(operands)?,
            TargetingRule::Junction { decisive, operands } => self.junction(*decisive, operands)?,
            TargetingRule::Call { name, function, operands } => {
                let given = self.evaluate(operands)?;
                let result = self.call(*function, &given);
                result.map_err(|cause| FlagFailure::new(format!("the operator \"{name}\" {cause}")))?
            }
        };
        self.work_bytes += value.bytes();
        if self.work_bytes > WORK_BYTES_MAX {
            return Err(FlagFailure::new(format!(
                "the rule handles more than {WORK_BYTES_MAX} bytes for this context; send a smaller context"
            )));
        }
        Ok(value)
    }

    fn branch(&mut self, operands: &[TargetingRule]) -> Result<RuleValue, FlagFailure> {
        let (branches, otherwise) = operands.as_chunks::<2>();
        for [condition, result] in branches {
            if is_truthy(&self.evaluate(condition)?) {
                return self.evaluate(result);
            }
        }
        otherwise.first().map_or(Ok(RuleValue::Null), |result| self.evaluate(result))
    }

    fn junction(&mut self, decisive: bool, operands: &[TargetingRule]) -> Result<RuleValue, FlagFailure> {
        let mut value = RuleValue::Null;
        for operand in operands {
            value = self.evaluate(operand)?;
            if is_truthy(&value) == decisive {
                break;
            }
        }
        Ok(value)
    }

    pub(crate) fn call(
        &mut self,
        function: RuleFunction,
        given: &RuleValue,
    ) -> Result<RuleValue, FlagFailure> {
        let operands = given.as_list().unwrap_or(std::slice::from_ref(given));
        Ok(match function {
            RuleFunction::Var => self.variable(given)?,
            RuleFunction::Missing if given.as_list().is_none() && given.as_text().is_none() => {
                return Err(wrong_type("a path or an array of paths", given));
            }
            RuleFunction::Missing => RuleValue::list(self.missing(operands)?),
            RuleFunction::MissingSome => {
                let needed = usize::try_from(truncate(number(operand(operands, 0))?)).unwrap_or(0);
                let paths = operand(operands, 1).as_list().unwrap_or_default();
                let missing = self.missing(paths)?;
                RuleValue::list(if paths.len() - missing.len() < needed { missing } else { Vec::new() })
            }
            RuleFunction::Fractional => self.fractional(operands).cloned().unwrap_or(RuleValue::Null),
            RuleFunction::Test(test) => {
                functions::test(test, operands)?.map_or(RuleValue::Null, RuleValue::Bool)
            }
            RuleFunction::Arithmetic(arithmetic) => {
                RuleValue::Number(functions::calculate(arithmetic, operands)?)
            }
            RuleFunction::Cat => functions::concatenate(operands)?,
            RuleFunction::Substr => functions::substring(operands)?,
            RuleFunction::Merge => functions::merge(operands),
        })
    }

    /// Without a value to bucket by, it is the pair of the flag key and the targeting key.
    fn fractional<'o>(&mut self, operands: &'o [RuleValue]) -> Option<&'o RuleValue> {
        match operands.split_first()? {
            (RuleValue::Null, _) => None,
            (RuleValue::List { .. }, _) => {
                let user = self.context.members.get("targetingKey");
                let user = user.filter(|user| user.as_text().is_some_and(|text| !text.is_empty()))?;
                let subject = RuleValue::list(vec![self.key.into(), user.clone()]);
                self.work_bytes += subject.bytes();
                bucketing::choose(&subject, operands)
            }
            (subject, buckets) => bucketing::choose(subject, buckets),
        }
    }

    fn missing(&self, paths: &[RuleValue]) -> Result<Vec<RuleValue>, FlagFailure> {
        let mut missing = Vec::new();
        for path in paths {
            if self.variable(path)?.is_null() {
                missing.push(path.clone());
            }
        }
        Ok(missing)
    }

    /// The operator `var`: `given` is a path, or an array of a path and a default.
    fn variable(&self, given: &RuleValue) -> Result<RuleValue, FlagFailure> {
        let (path, default) = match given.as_list() {
            None if given.is_null() => return Ok(RuleValue::Null),
            None => (text(given)?, None),
            Some([]) => ("".into(), None),
            Some([path, rest @ ..]) => {
                let path = path.as_text().ok_or_else(|| wrong_type("a string as its path", path))?;
                (path.into(), rest.first().filter(|_| rest.len() == 1))
            }
        };
        Ok(self.find(&path).filter(|found| !found.is_null()).or(default).cloned().unwrap_or(RuleValue::Null))
    }

    /// Follows a path of names and indexes with dots between them.
    pub(crate) fn find(&self, path: &str) -> Option<&RuleValue> {
        let mut steps = path.split('.').filter(|step| !step.is_empty());
        let start = match steps.next() {
            None => self.whole_context(),
            Some(PROPERTIES) => self.properties(),
            Some(name) => self.context.members.get(name)?,
        };
        steps.try_fold(start, |value, step| match value {
            RuleValue::Object { members, .. } => members.get(step),
            RuleValue::List { items, .. } => items.get(usize::try_from(truncate(parse_number(step)?)).ok()?),
            _ => None,
        })
    }

    #[expect(clippy::cast_precision_loss, reason = "times in seconds are far below 2^53")]
    fn properties(&self) -> &RuleValue {
        self.properties.get_or_init(|| {
            let timestamp = RuleValue::Number(self.unix_seconds as f64);
            RuleValue::object([("flagKey".into(), self.key.into()), ("timestamp".into(), timestamp)].into())
        })
    }

    fn whole_context(&self) -> &RuleValue {
        self.whole_context.get_or_init(|| {
            let mut members = self.context.members.clone();
            members.insert(PROPERTIES.into(), self.properties().clone());
            RuleValue::object(members)
        })
    }
}
