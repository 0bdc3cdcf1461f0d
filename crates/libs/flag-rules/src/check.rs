//! Checks the form of a targeting rule: its operators, the number of their operands, and the operands that are written
//! as constants. A constant that makes an operator fail, or ignore it, is a mistake of the author.

use crate::bucketing::WEIGHT_MAX;
use crate::coercion::{parse_number, truncate};
use crate::fault::{FlagFaults, below, quoted};
use crate::operator::{LOOPS, MANY, OPERATORS, OperatorSyntax, RuleFunction, RuleOperator, RuleTest};
use crate::value::{RuleMembers, RuleValue};
use crate::version::{COMPARISONS, is_version};

/// Maximum nesting of arrays and objects in a rule. An operation with its array of operands is two levels.
pub(crate) const NESTING_MAX: usize = 48;

/// Checks the part of a rule at `pointer`, which is inside of `depth` arrays and objects.
pub(crate) fn check_rule(rule: &RuleValue, pointer: &str, depth: usize, faults: &mut FlagFaults) {
    match rule {
        RuleValue::List { .. } | RuleValue::Object { .. } if depth >= NESTING_MAX => {
            faults.add(pointer, format_args!("the rule is nested deeper than {NESTING_MAX} levels"));
        }
        RuleValue::List { items, .. } => {
            for (index, item) in items.iter().enumerate() {
                check_rule(item, &format!("{pointer}/{index}"), depth + 1, faults);
            }
        }
        RuleValue::Object { members, .. } => {
            let Some((name, given)) = rule.as_operation() else {
                return faults.add(pointer, not_one_operator(members));
            };
            let pointer = below(pointer, name);
            let Some(syntax) = OperatorSyntax::find(name) else {
                return faults.add(&pointer, unknown_operator(name));
            };
            check_operands(syntax, given, &pointer, faults);
            check_rule(given, &pointer, depth + 1, faults);
        }
        RuleValue::Null | RuleValue::Bool(_) | RuleValue::Number(_) | RuleValue::Text(_) => {}
    }
}

fn not_one_operator(members: &RuleMembers) -> String {
    let mut names = members.keys().map(|name| quoted(name));
    match (names.next(), names.next()) {
        (Some(first), Some(second)) => format!(
            "an object in a rule has one operator, but this one has both {first} and {second}; \
             a merge layer or a merge patch must set the operator that it replaces to null"
        ),
        _ => "an object in a rule has one operator, but this one is empty".to_owned(),
    }
}

fn unknown_operator(name: &str) -> String {
    if name == "$ref" {
        return "\"$ref\" is not supported, because flags share no evaluators; write the rule in its place, \
                as `guardian import --from flagd` does"
            .to_owned();
    }
    if LOOPS.contains(&name) {
        return format!(
            "\"{name}\" loops over an array, which is not supported; \"in\" finds an item of an array"
        );
    }
    let known: Vec<_> = OPERATORS.iter().map(|syntax| syntax.name).collect();
    format!("unknown operator {}; the operators are {}", quoted(name), known.join(" "))
}

fn check_operands(syntax: &OperatorSyntax, given: &RuleValue, pointer: &str, faults: &mut FlagFaults) {
    let OperatorSyntax { name, operator, operands_min: min, operands_max: max } = *syntax;
    let operands = match given.as_list() {
        Some(operands) => operands,
        None if syntax.takes_bare_operand() => std::slice::from_ref(given),
        None => return faults.add(pointer, format_args!("\"{name}\" takes an array of operands")),
    };
    if !(min..=max).contains(&operands.len()) {
        let wanted = match (min, max) {
            (1, 1) => "1 operand".to_owned(),
            (_, MANY) => format!("{min} or more operands"),
            _ if min == max => format!("{min} operands"),
            _ => format!("{min} or {max} operands"),
        };
        return faults.add(pointer, format_args!("\"{name}\" takes {wanted}, not {}", operands.len()));
    }
    let RuleOperator::Function(function) = operator else { return };
    if function == RuleFunction::Fractional {
        return check_fractional(operands, pointer, faults);
    }
    if let Some(slip) = slip(function, operands) {
        return faults.add(pointer, format_args!("\"{name}\" {slip}"));
    }
    for (index, operand) in operands.iter().enumerate() {
        if let Some(wanted) = unmet_need(function, index, operand) {
            let place =
                if given.as_list().is_some() { format!("{pointer}/{index}") } else { pointer.to_owned() };
            faults.add(&place, format_args!("\"{name}\" needs {wanted} here"));
        }
    }
}

/// A common mistake that makes a test give the same result for every user.
fn slip(function: RuleFunction, operands: &[RuleValue]) -> Option<&'static str> {
    use RuleTest::{Equal, Identical, In, NotEqual, NotIdentical};
    match (function, operands) {
        (RuleFunction::Test(Equal | NotEqual | Identical | NotIdentical), [left, right])
            if left.as_text().is_some() && right.as_text().is_some() =>
        {
            Some("compares two fixed strings; read a value of the context with {\"var\": \"NAME\"}")
        }
        (RuleFunction::Test(In), [value, _]) if value.as_list().is_some() => {
            Some("takes the value first and the array second")
        }
        _ => None,
    }
}

/// What the operand at `index` should be, if it is something else.
fn unmet_need(function: RuleFunction, index: usize, operand: &RuleValue) -> Option<&'static str> {
    let is_text = operand.as_text().is_some();
    let is_list = operand.as_list().is_some();
    let is_number = matches!(operand, RuleValue::Number(_));
    let (is_met, need) = match (function, index) {
        (RuleFunction::Test(RuleTest::SemVer), 1) => {
            let is_known = operand.as_text().is_some_and(|text| COMPARISONS.contains(&text));
            return (!is_known).then_some("one of the comparisons = != < <= > >= ^ ~");
        }
        (RuleFunction::Test(RuleTest::SemVer), _) => {
            (is_version(operand), "a version such as \"1.2.3\", without leading zeros,")
        }
        (RuleFunction::Test(RuleTest::StartsWith | RuleTest::EndsWith), _) => (is_text, "a string"),
        (RuleFunction::Test(RuleTest::In), 1) => (is_text || is_list, "a string or an array"),
        (RuleFunction::Var, 0) | (RuleFunction::Missing, _) => (is_text, "a path such as \"user.plan\""),
        (RuleFunction::MissingSome, 1) => (is_list, "an array of paths"),
        (RuleFunction::Cat, _) | (RuleFunction::Substr, 0) => {
            (is_text || is_number || operand.is_null(), "a string or a number")
        }
        (RuleFunction::Arithmetic(_) | RuleFunction::Substr | RuleFunction::MissingSome, _) => {
            (is_number || operand.as_text().and_then(parse_number).is_some(), "a number")
        }
        (RuleFunction::Test(_) | RuleFunction::Var | RuleFunction::Merge | RuleFunction::Fractional, _) => {
            return None;
        }
    };
    (!is_met && !operand.is_operation()).then_some(need)
}

fn check_fractional(operands: &[RuleValue], pointer: &str, faults: &mut FlagFaults) {
    let has_subject = operands.first().is_some_and(|first| first.as_list().is_none());
    if has_subject && !operands.first().is_some_and(RuleValue::is_operation) {
        faults.add(
            &format!("{pointer}/0"),
            "\"fractional\" needs a bucket here, or an operation such as {\"var\": \"email\"}; \
             a constant would put all users into one bucket",
        );
    }
    let buckets = operands.iter().enumerate().skip(usize::from(has_subject));
    let weights: Vec<_> =
        buckets.map(|(index, bucket)| check_bucket(bucket, &format!("{pointer}/{index}"), faults)).collect();
    let total: u64 = weights.iter().flatten().sum();
    if total > WEIGHT_MAX {
        faults.add(pointer, format_args!("the weights add up to {total}; the limit is {WEIGHT_MAX}"));
    } else if weights.iter().all(|weight| *weight == Some(0)) {
        faults.add(pointer, "\"fractional\" needs a bucket with a weight above 0");
    }
}

/// The weight of a bucket, if it is a valid constant.
fn check_bucket(bucket: &RuleValue, pointer: &str, faults: &mut FlagFaults) -> Option<u64> {
    let weight = match bucket.as_list() {
        Some([result]) if result.as_list().is_none() => return Some(1),
        Some([result, weight]) if result.as_list().is_none() => weight,
        _ => {
            faults.add(pointer, "a bucket is an array of a variant and a weight, such as [\"on\", 25]");
            return None;
        }
    };
    let whole = match weight {
        RuleValue::Object { .. } => return None,
        RuleValue::Number(number) if number.fract() == 0.0 => u64::try_from(truncate(*number)).ok(),
        _ => None,
    };
    let whole = whole.filter(|weight| *weight <= WEIGHT_MAX);
    if whole.is_none() {
        faults.add(
            &format!("{pointer}/1"),
            format_args!(
                "a weight is a whole number from 0 to {WEIGHT_MAX}; for 0.5 %, use the weights 5 and 995"
            ),
        );
    }
    whole
}
