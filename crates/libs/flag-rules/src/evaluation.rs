//! One evaluation of a rule for a context.
//!
//! The size of every value that a part of the rule returns counts as work. No operator does more than a constant times
//! the size of its operands, so the limit on work bounds both time and memory. Values are borrowed from the rule and the
//! context wherever possible, so that threads which share a flag write to no shared memory.

use crate::bucketing::{self, SplitBuckets};
use crate::coercion::{is_truthy, number, text, truncate, wrong_type};
use crate::context::{FlagContext, TARGETING_KEY};
use crate::fault::FlagFailure;
use crate::functions::{self, operand};
use crate::operator::{RuleFunction, RuleTest};
use crate::path::{AttributePath, descend, steps_of};
use crate::step::RuleStep;
use crate::value::{RuleMembers, RuleValue, VALUE_BYTES};
use std::cell::{Cell, OnceCell};

/// Maximum work of one evaluation, in bytes.
pub(crate) const WORK_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The member that the evaluation adds to the context. It hides a member of the client with this name.
pub(crate) const PROPERTIES: &str = "$flagd";

pub(crate) struct RuleEvaluation<'a> {
    key: &'a str,
    context: &'a FlagContext,
    unix_seconds: i64,
    properties: OnceCell<RuleValue>,
    whole_context: OnceCell<RuleValue>,
    work_bytes: Cell<usize>,
    work_bytes_max: usize,
    /// Whether the rule has read a targeting key that is no string.
    has_read_odd_key: Cell<bool>,
}

/// It fits into two registers. Returning values themselves would take most of the time of a simple rule.
type StepValue<'v> = Result<&'v RuleValue, Box<FlagFailure>>;
/// The caller's place for a value that a step has to compute.
type ValueSlot = Option<RuleValue>;

impl<'a> RuleEvaluation<'a> {
    pub(crate) fn new(key: &'a str, context: &'a FlagContext, unix_seconds: i64) -> Self {
        Self {
            key,
            context,
            unix_seconds,
            properties: OnceCell::new(),
            whole_context: OnceCell::new(),
            work_bytes: Cell::new(0),
            work_bytes_max: WORK_BYTES_MAX,
            has_read_odd_key: Cell::new(false),
        }
    }

    /// The same with a limit on work that may be lower.
    pub(crate) fn within(self, work_bytes: usize) -> Self {
        Self { work_bytes_max: work_bytes.min(WORK_BYTES_MAX), ..self }
    }

    pub(crate) fn work_bytes(&self) -> usize {
        self.work_bytes.get()
    }

    /// Why the targeting key is of no use, if the rule has read such a key.
    pub(crate) fn key_fault(&self) -> Option<&'static str> {
        self.has_read_odd_key.get().then(|| self.context.fault()).flatten()
    }

    /// Returns whether the work is still within its limit.
    pub(crate) fn spend(&self, bytes: usize) -> bool {
        self.work_bytes.set(self.work_bytes() + bytes);
        self.work_bytes() <= self.work_bytes_max
    }

    /// Constants are half of the steps of a rule, so they cost no call.
    #[inline]
    pub(crate) fn evaluate<'v>(&'v self, step: &'v RuleStep, slot: &'v mut ValueSlot) -> StepValue<'v> {
        let value = if let RuleStep::Constant(value) = step { value } else { self.operation(step, slot)? };
        if self.spend(value.bytes()) { Ok(value) } else { Err(too_much_work()) }
    }

    fn operation<'v>(&'v self, step: &'v RuleStep, slot: &'v mut ValueSlot) -> StepValue<'v> {
        match step {
            RuleStep::Constant(value) => Ok(value),
            RuleStep::Attribute { path, default } => Ok(self.attribute(path).unwrap_or(default)),
            RuleStep::If(operands) => self.branch(operands, slot),
            RuleStep::Junction { decisive, operands } => self.junction(*decisive, operands, slot),
            RuleStep::Test { name, test, operands } => self.test(name, *test, operands),
            RuleStep::Member { part, list } => {
                Ok(truth(Some(list.contains(self.evaluate(part, &mut None)?))))
            }
            RuleStep::Split(buckets) => {
                Ok(self.hash_of_user().and_then(|hash| buckets.choose(hash)).unwrap_or(&RuleValue::Null))
            }
            RuleStep::Text(operand) => self.text(operand, slot),
            RuleStep::List(items) => self.list(items, slot),
            RuleStep::Call { name, function, operands } => self.general_call(name, *function, operands, slot),
        }
    }

    fn attribute(&self, path: &AttributePath) -> Option<&RuleValue> {
        self.spend(path.bytes);
        self.follow(path.steps()).filter(|found| !found.is_null())
    }

    fn branch<'v>(&'v self, operands: &'v [RuleStep], slot: &'v mut ValueSlot) -> StepValue<'v> {
        let (branches, otherwise) = operands.as_chunks::<2>();
        for [condition, result] in branches {
            if is_truthy(self.evaluate(condition, slot)?) {
                return self.evaluate(result, slot);
            }
        }
        otherwise.first().map_or(Ok(&RuleValue::Null), |result| self.evaluate(result, slot))
    }

    fn junction<'v>(
        &'v self,
        decisive: bool,
        operands: &'v [RuleStep],
        slot: &'v mut ValueSlot,
    ) -> StepValue<'v> {
        let Some((last, others)) = operands.split_last() else { return Ok(&RuleValue::Null) };
        for operand in others {
            let value = self.evaluate(operand, slot)?;
            if is_truthy(value) == decisive {
                let kept = value.clone();
                return Ok(slot.insert(kept));
            }
        }
        self.evaluate(last, slot)
    }

    fn test(&self, name: &str, test: RuleTest, [first, second]: &[RuleStep; 2]) -> StepValue<'static> {
        let (mut first_slot, mut second_slot) = (None, None);
        let operands = [self.evaluate(first, &mut first_slot)?, self.evaluate(second, &mut second_slot)?];
        functions::test(test, &operands).map(truth).map_err(|cause| of_operator(name, &cause))
    }

    fn text<'v>(&'v self, operand: &'v RuleStep, slot: &'v mut ValueSlot) -> StepValue<'v> {
        if let RuleStep::Attribute { path, .. } = operand
            && let Some(found @ RuleValue::Text(_)) = self.attribute(path)
        {
            return Ok(found);
        }
        let joined = functions::concatenate(std::slice::from_ref(self.evaluate(operand, slot)?));
        Ok(slot.insert(joined.map_err(|cause| of_operator("cat", &cause))?))
    }

    #[inline(never)]
    fn list<'v>(&self, items: &[RuleStep], slot: &'v mut ValueSlot) -> StepValue<'v> {
        let values = items.iter().map(|item| self.evaluate(item, slot).cloned()).collect::<Result<_, _>>()?;
        Ok(slot.insert(RuleValue::list(values)))
    }

    #[inline(never)]
    fn general_call<'v>(
        &self,
        name: &str,
        function: RuleFunction,
        operands: &RuleStep,
        slot: &'v mut ValueSlot,
    ) -> StepValue<'v> {
        let result = self.call(function, self.evaluate(operands, slot)?);
        Ok(slot.insert(result.map_err(|cause| of_operator(name, &cause))?))
    }

    pub(crate) fn call(&self, function: RuleFunction, given: &RuleValue) -> Result<RuleValue, FlagFailure> {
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
            RuleFunction::Fractional => self.fractional(operands).unwrap_or(RuleValue::Null),
            RuleFunction::Test(test) => match operands {
                [only] => truth(functions::test(test, &[only])?).clone(),
                _ => truth(functions::test(test, &operands.iter().collect::<Vec<_>>())?).clone(),
            },
            RuleFunction::Arithmetic(arithmetic) => {
                RuleValue::Number(functions::calculate(arithmetic, operands)?)
            }
            RuleFunction::Cat => functions::concatenate(operands)?,
            RuleFunction::Substr => functions::substring(operands)?,
            RuleFunction::Merge => functions::merge(operands),
        })
    }

    /// Without a value to bucket by, it is the pair of the flag key and the targeting key.
    fn fractional(&self, operands: &[RuleValue]) -> Option<RuleValue> {
        let (hash, buckets) = match operands.split_first()? {
            (RuleValue::Null, _) => return None,
            (RuleValue::List { .. }, _) => (self.hash_of_user()?, operands),
            (subject, buckets) => (bucketing::hash(subject), buckets),
        };
        SplitBuckets::read(buckets)?.choose(hash).cloned()
    }

    fn targeting_key(&self) -> Option<&RuleValue> {
        self.has_read_odd_key.set(self.context.fault().is_some());
        self.context.targeting_key.as_ref()
    }

    fn hash_of_user(&self) -> Option<u32> {
        let user = self.targeting_key()?.as_text().filter(|user| !user.is_empty())?;
        self.spend(3 * VALUE_BYTES + self.key.len() + user.len());
        Some(bucketing::hash_of_user(self.key, user))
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
        self.follow(steps_of(path))
    }

    fn follow<'p>(&self, mut steps: impl Iterator<Item = &'p str>) -> Option<&RuleValue> {
        let start = match steps.next() {
            None => self.whole_context(),
            Some(PROPERTIES) => self.properties(),
            Some(TARGETING_KEY) => self.targeting_key()?,
            Some(name) => self.context.member(name)?,
        };
        steps.try_fold(start, descend)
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
            let mut members: RuleMembers = self.context.members.iter().cloned().collect();
            members.extend(self.context.targeting_key.clone().map(|key| (TARGETING_KEY.into(), key)));
            members.insert(PROPERTIES.into(), self.properties().clone());
            // `missing` reads it without returning it.
            let whole = RuleValue::object(members);
            self.spend(whole.bytes());
            whole
        })
    }
}

/// The result of a test as a value.
fn truth(result: Option<bool>) -> &'static RuleValue {
    match result {
        Some(true) => &RuleValue::Bool(true),
        Some(false) => &RuleValue::Bool(false),
        None => &RuleValue::Null,
    }
}

#[cold]
#[expect(clippy::unnecessary_box_returns, reason = "see `StepValue`")]
fn of_operator(name: &str, cause: &FlagFailure) -> Box<FlagFailure> {
    Box::new(FlagFailure::new(format!("the operator \"{name}\" {cause}")))
}

#[cold]
#[expect(clippy::unnecessary_box_returns, reason = "see `StepValue`")]
fn too_much_work() -> Box<FlagFailure> {
    let message =
        format!("the rule handles more than {WORK_BYTES_MAX} bytes for this context; send a smaller context");
    Box::new(FlagFailure::new(message))
}
