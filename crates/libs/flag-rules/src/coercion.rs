//! How operators convert their operands. flagd is lenient in comparisons and strict in arithmetic, and so is this.

use crate::fault::FlagFailure;
use crate::value::RuleValue;
use std::borrow::Cow;
use std::cmp::Ordering;

/// False for `null`, `false`, zero, and empty strings, arrays and objects.
pub(crate) fn is_truthy(value: &RuleValue) -> bool {
    match value {
        RuleValue::Null => false,
        RuleValue::Bool(value) => *value,
        RuleValue::Number(number) => *number != 0.0,
        RuleValue::Text(text) => !text.is_empty(),
        RuleValue::List { items, .. } => !items.is_empty(),
        RuleValue::Object { members, .. } => !members.is_empty(),
    }
}

/// Two strings are ordered by their bytes, anything else as numbers. `None` if one is not a number.
pub(crate) fn order(a: &RuleValue, b: &RuleValue) -> Option<Ordering> {
    match (a, b) {
        (RuleValue::Text(a), RuleValue::Text(b)) => Some(a.cmp(b)),
        _ => comparable(a)?.partial_cmp(&comparable(b)?),
    }
}

/// The operator `==`. `null` equals only itself; arrays and objects equal nothing.
pub(crate) fn is_equal(a: &RuleValue, b: &RuleValue) -> bool {
    match (a, b) {
        (RuleValue::Text(a), RuleValue::Text(b)) => **a == **b,
        _ => a.is_null() == b.is_null() && order(a, b) == Some(Ordering::Equal),
    }
}

fn comparable(value: &RuleValue) -> Option<f64> {
    match value {
        RuleValue::Null => Some(0.0),
        RuleValue::Bool(value) => Some(f64::from(*value)),
        RuleValue::Number(number) => Some(*number),
        RuleValue::Text(text) if text.trim().is_empty() => Some(0.0),
        // The word "inf" is a number here, but digits that overflow are none.
        RuleValue::Text(text) => {
            parse_number(text).filter(|number| number.is_finite() || !text.contains(char::is_numeric))
        }
        RuleValue::List { .. } | RuleValue::Object { .. } => None,
    }
}

/// The number of an operand in arithmetic. A string that is not a number counts as zero.
pub(crate) fn number(value: &RuleValue) -> Result<f64, FlagFailure> {
    match value {
        RuleValue::Number(number) => Ok(*number),
        RuleValue::Text(text) => Ok(parse_number(text).unwrap_or(0.0)),
        other => Err(wrong_type("a number", other)),
    }
}

/// The text of an operand. `null` is the empty string.
pub(crate) fn text(value: &RuleValue) -> Result<Cow<'_, str>, FlagFailure> {
    match value {
        RuleValue::Null => Ok("".into()),
        RuleValue::Text(text) => Ok(Cow::Borrowed(text)),
        RuleValue::Number(number) if number.is_infinite() => {
            Ok(if *number > 0.0 { "+Inf" } else { "-Inf" }.into())
        }
        RuleValue::Number(number) => Ok(number.to_string().into()),
        other => Err(wrong_type("a string or a number", other)),
    }
}

/// The name of the variant that a result of a rule selects: a boolean or a number stands for its text.
pub(crate) fn variant_name(result: &RuleValue) -> Option<Cow<'_, str>> {
    match result {
        RuleValue::Bool(value) => Some(if *value { "true" } else { "false" }.into()),
        RuleValue::Number(number) => number.is_finite().then(|| number.to_string().into()),
        RuleValue::Text(text) => Some(Cow::Borrowed(text)),
        RuleValue::Null | RuleValue::List { .. } | RuleValue::Object { .. } => None,
    }
}

/// Reads a decimal number as Go does: an underscore may stand between two digits, and "nan" has no sign.
pub(crate) fn parse_number(text: &str) -> Option<f64> {
    let is_digit =
        |at: Option<usize>| at.and_then(|at| text.as_bytes().get(at)).is_some_and(u8::is_ascii_digit);
    let number: f64 = if text.contains('_') {
        let between_digits = |(at, _): (usize, _)| is_digit(at.checked_sub(1)) && is_digit(Some(at + 1));
        text.match_indices('_').all(between_digits).then(|| text.replace('_', ""))?.parse().ok()?
    } else {
        text.parse().ok()?
    };
    (!number.is_nan() || !text.starts_with(['+', '-'])).then_some(number)
}

/// Drops the fraction. What does not fit becomes the lowest integer, as in Go on x86-64.
#[expect(
    clippy::cast_possible_truncation,
    reason = "the range is checked, and the fraction is to be dropped"
)]
pub(crate) fn truncate(number: f64) -> i64 {
    if number.abs() < 2_f64.powi(63) { number as i64 } else { i64::MIN }
}

pub(crate) fn wrong_type(wanted: &str, got: &RuleValue) -> FlagFailure {
    let hint = if got.is_null() { "; is a member missing from the context?" } else { "" };
    FlagFailure::new(format!("needs {wanted}, but got {}{hint}", got.kind()))
}
