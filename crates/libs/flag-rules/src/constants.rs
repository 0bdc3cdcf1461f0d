//! Finds constants that an operator accepts, but does not read as their author means them. They are not a concern of
//! [`Flag::parse`](crate::Flag::parse), so a stored flag that has one is still evaluated.

use crate::coercion::parse_number;
use crate::fault::{FlagFault, quoted};
use crate::segment::{SEGMENT_MARK, copied_segment};
use crate::value::RuleValue;
use crate::version::{begins_with_year, is_version};
use crate::walk::{WrittenOperation, each_operation, items, string, variable};
use exact_json::JsonNode;

const TIMESTAMP: &str = "$flagd.timestamp";
/// As seconds, this is in the year 5138. As milliseconds, it is in 1973.
const SECONDS_MAX: f64 = 1e11;
/// From 2^53 on, neighbouring integers are the same float.
const EXACT_MAX: f64 = 9_007_199_254_740_991.0;

/// The first misread constant of each operation. A message does not depend on the place of its operation.
pub fn misread_constants(definition: &str) -> Vec<FlagFault> {
    let mut faults = Vec::new();
    each_operation(definition, &mut |operation| {
        faults.extend(
            misread(operation).map(|message| FlagFault { pointer: operation.pointer.to_owned(), message }),
        );
    });
    faults
}

fn misread(operation: &WrittenOperation<'_>) -> Option<String> {
    let WrittenOperation { name, operands, .. } = *operation;
    if name == "var" {
        let path = string(operands.first()?)?;
        let is_known = matches!(path.strip_prefix("$flagd.")?, "timestamp" | "flagKey");
        return (!is_known)
            .then(|| format!("{} never has a value; $flagd has timestamp and flagKey", quoted(&path)));
    }
    if matches!(name, "if" | "and" | "or" | "!" | "!!") {
        if name == "if" && copied_segment(operands).is_some() {
            return None;
        }
        // In an `if`, every second operand is a result.
        let conditions = operands.chunks_exact(if name == "if" { 2 } else { 1 });
        let mark =
            conditions.filter_map(|branch| string(&branch[0])).find(|text| text.starts_with(SEGMENT_MARK))?;
        let mark = quoted(&mark);
        return Some(format!("{mark} alone is true for everyone; write {{\"if\": [{mark}, false, false]}}"));
    }
    let is_strict = matches!(name, "===" | "!==" | "in");
    let is_equality = is_strict || matches!(name, "==" | "!=");
    let reads = |path| operands.iter().filter_map(variable).any(|read| read == path);
    let is_time = (is_equality || operation.is_ordering()) && reads(TIMESTAMP);
    let needs_string = is_strict && reads("targetingKey");
    operands.iter().flat_map(items).find_map(|constant| {
        let JsonNode::Scalar(written) = constant else { return None };
        let value = RuleValue::from(constant);
        let text = value.as_text().unwrap_or(written);
        let is_number = matches!(value, RuleValue::Number(_));
        let is_within = |max| parse_number(text).is_some_and(|number| number.abs() <= max);
        let cause = if is_time && !value.is_null() && !is_within(SECONDS_MAX) {
            "$flagd.timestamp is the seconds since 1970, such as 1583053200, and cannot be compared with"
        } else if is_number && needs_string {
            "a targeting key is a string, and never this number; write"
        } else if is_number && is_equality && !is_within(EXACT_MAX) {
            "a number of this size equals its neighbours; send a string in the context, and write"
        } else if is_number
            && name == "sem_ver"
            && text.contains('.')
            && text.ends_with('0')
            && !text.ends_with(".0")
        {
            "as a number, this version loses its last zero; write"
        } else if operation.is_ordering()
            && text.matches('.').count() >= 2
            && is_version(&value)
            && !begins_with_year(text)
        {
            "this compares text, in which 1.9.0 is after 1.10.0; use \"sem_ver\" for"
        } else {
            return None;
        };
        Some(format!("{cause} {}", quoted(text)))
    })
}
