//! The operators whose result depends only on their operands. Each takes time in proportion to the size of its
//! operands, which the limit on an evaluation relies on.

use crate::coercion::{is_equal, is_truthy, number, order, text, truncate, wrong_type};
use crate::fault::FlagFailure;
use crate::operator::{RuleArithmetic, RuleTest};
use crate::value::RuleValue;
use crate::version;
use std::cmp::Ordering;
use std::mem::discriminant;

/// The operand at an index. The check of a rule has made sure that it exists.
pub(crate) fn operand(operands: &[RuleValue], index: usize) -> &RuleValue {
    operands.get(index).unwrap_or(&RuleValue::Null)
}

/// `None` if the test does not apply to operands of these types.
pub(crate) fn test(test: RuleTest, operands: &[&RuleValue]) -> Result<Option<bool>, FlagFailure> {
    let operand = |index: usize| operands.get(index).copied().unwrap_or(&RuleValue::Null);
    let (a, b) = (operand(0), operand(1));
    let is_identical = || discriminant(a) == discriminant(b) && is_equal(a, b);
    let is_chain = |direction: Ordering, or_equal: bool| {
        let mut pairs = operands.iter().zip(operands.iter().skip(1));
        pairs.all(|(a, b)| order(a, b) == Some(direction) || (or_equal && is_equal(a, b)))
    };
    let texts = a.as_text().zip(b.as_text());
    Ok(match test {
        RuleTest::Not => Some(!is_truthy(a)),
        RuleTest::Truthy => Some(is_truthy(a)),
        RuleTest::Equal => Some(is_equal(a, b)),
        RuleTest::NotEqual => Some(!is_equal(a, b)),
        RuleTest::Identical => Some(is_identical()),
        RuleTest::NotIdentical => Some(!is_identical()),
        RuleTest::Less => Some(is_chain(Ordering::Less, false)),
        RuleTest::AtMost => Some(is_chain(Ordering::Less, true)),
        RuleTest::Greater => Some(is_chain(Ordering::Greater, false)),
        RuleTest::AtLeast => Some(is_chain(Ordering::Greater, true)),
        RuleTest::In => Some(contains(b, a)?),
        RuleTest::StartsWith => texts.map(|(text, start)| text.starts_with(start)),
        RuleTest::EndsWith => texts.map(|(text, end)| text.ends_with(end)),
        RuleTest::SemVer => b.as_text().and_then(|how| version::compare(a, how, operand(2))),
    })
}

/// The operator `in`: a part of a string, or an item of an array. An array within the array is a range of numbers.
fn contains(whole: &RuleValue, part: &RuleValue) -> Result<bool, FlagFailure> {
    if let Some(whole) = whole.as_text() {
        return Ok(whole.contains(part.as_text().ok_or_else(|| wrong_type("a string", part))?));
    }
    // Converted at most once: a long string is not parsed again for each range.
    let as_number = std::cell::LazyCell::new(|| number(part));
    for item in whole.as_list().unwrap_or_default() {
        let is_found = match (item, part) {
            (RuleValue::List { items, .. }, _) => {
                let [low, high, ..] = &**items else {
                    return Err(FlagFailure::new("needs two numbers in a range"));
                };
                let value = (*as_number).clone()?;
                number(low)? <= value && value <= number(high)?
            }
            (_, RuleValue::Number(value)) => number(item)?.partial_cmp(value) == Some(Ordering::Equal),
            (RuleValue::Object { .. }, RuleValue::Object { .. }) => {
                return Err(FlagFailure::new("cannot compare objects"));
            }
            _ => discriminant(item) == discriminant(part) && is_equal(item, part),
        };
        if is_found {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(crate) fn calculate(arithmetic: RuleArithmetic, operands: &[RuleValue]) -> Result<f64, FlagFailure> {
    let first = number(operand(operands, 0))?;
    let start = match arithmetic {
        RuleArithmetic::Subtract if operands.len() == 1 => -first,
        // A sum is never the negative zero.
        RuleArithmetic::Add => 0.0 + first,
        _ => first,
    };
    operands.iter().skip(1).try_fold(start, |a, b| {
        let b = number(b)?;
        Ok(match arithmetic {
            RuleArithmetic::Add => a + b,
            RuleArithmetic::Subtract => a - b,
            RuleArithmetic::Multiply => a * b,
            RuleArithmetic::Divide => a / b,
            RuleArithmetic::Remainder => a % b,
            RuleArithmetic::Min if b < a => b,
            RuleArithmetic::Max if b > a => b,
            RuleArithmetic::Min | RuleArithmetic::Max => a,
        })
    })
}

/// The operator `cat`. Like flagd, it trims the result of two or more operands.
pub(crate) fn concatenate(operands: &[RuleValue]) -> Result<RuleValue, FlagFailure> {
    let joined = operands.iter().map(text).collect::<Result<String, _>>()?;
    Ok(if operands.len() > 1 { joined.trim() } else { &joined }.into())
}

/// The operator `substr`, in characters. Negative numbers count from the end. A start outside of the string selects
/// the whole string.
pub(crate) fn substring(operands: &[RuleValue]) -> Result<RuleValue, FlagFailure> {
    let whole = text(operand(operands, 0))?;
    let count = whole.chars().count();
    let offset = |base: usize, distance: i64| {
        let base = if distance < 0 { count } else { base };
        base.checked_add_signed(isize::try_from(distance).ok()?)
    };
    let Some(start) = offset(0, truncate(number(operand(operands, 1))?)).filter(|start| *start <= count)
    else {
        return Ok((*whole).into());
    };
    let end = match operands.get(2) {
        Some(length) => offset(start, truncate(number(length)?)),
        None => Some(count),
    };
    let length = end.and_then(|end| end.checked_sub(start));
    let length = length.ok_or_else(|| FlagFailure::new("got an end that is before the start"))?;
    Ok(whole.chars().skip(start).take(length).collect::<String>().as_str().into())
}

/// The operator `merge`: the items of arrays, and other operands themselves.
pub(crate) fn merge(operands: &[RuleValue]) -> RuleValue {
    let items = operands.iter().flat_map(|value| value.as_list().unwrap_or(std::slice::from_ref(value)));
    RuleValue::list(items.cloned().collect())
}
