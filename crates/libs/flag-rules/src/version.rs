//! Versions for the operator `sem_ver`: Semantic Versioning 2.0.0, with an optional `v`, and with `1` and `1.2` as
//! short forms of `1.0.0` and `1.2.0`. Numbers may have any length.

use crate::value::RuleValue;
use std::borrow::Cow;
use std::cmp::Ordering;

pub(crate) const COMPARISONS: [&str; 8] = ["=", "!=", "<", "<=", ">", ">=", "^", "~"];

/// `None` if an operand is no version, or the comparison is unknown.
pub(crate) fn compare(a: &RuleValue, comparison: &str, b: &RuleValue) -> Option<bool> {
    let a = version_text(a)?;
    let b = version_text(b)?;
    let a = SemanticVersion::parse(&a)?;
    let b = SemanticVersion::parse(&b)?;
    Some(match comparison {
        "=" => a.precedence(&b).is_eq(),
        "!=" => a.precedence(&b).is_ne(),
        "<" => a.precedence(&b).is_lt(),
        "<=" => a.precedence(&b).is_le(),
        ">" => a.precedence(&b).is_gt(),
        ">=" => a.precedence(&b).is_ge(),
        "^" => a.numbers[..1] == b.numbers[..1],
        "~" => a.numbers[..2] == b.numbers[..2],
        _ => return None,
    })
}

pub(crate) fn is_version(value: &RuleValue) -> bool {
    version_text(value).is_some_and(|text| SemanticVersion::parse(&text).is_some())
}

/// Whether a version is one of the calendar, such as `2026.1.5`.
pub(crate) fn begins_with_year(text: &str) -> bool {
    text.trim_start_matches(['v', 'V'])
        .split_once('.')
        .is_some_and(|(first, _)| first.len() == 4 && is_numeric(first))
}

/// A number counts with its text, unless flagd would write it with an exponent.
fn version_text(value: &RuleValue) -> Option<Cow<'_, str>> {
    match value {
        RuleValue::Text(text) => Some(Cow::Borrowed(text)),
        RuleValue::Number(number) if *number == 0.0 || (1e-4..1e6).contains(number) => {
            Some(number.to_string().into())
        }
        _ => None,
    }
}

struct SemanticVersion<'a> {
    numbers: [&'a str; 3],
    pre_release: Option<&'a str>,
}

impl<'a> SemanticVersion<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let split = |text: &'a str, mark| text.split_once(mark).map_or((text, None), |(a, b)| (a, Some(b)));
        let (text, build) = split(text.strip_prefix(['v', 'V']).unwrap_or(text), '+');
        let (text, pre_release) = split(text, '-');
        let mut parts = text.split('.');
        let numbers = [parts.next(), parts.next(), parts.next()];
        let is_valid = parts.next().is_none()
            && (numbers[2].is_some() || build.or(pre_release).is_none())
            && numbers.iter().flatten().all(|part| is_numeric(part) && !has_leading_zero(part))
            && build.is_none_or(|build| build.split('.').all(is_identifier))
            && pre_release.is_none_or(|text| {
                text.split('.').all(|part| is_identifier(part) && !has_leading_zero(part))
            });
        is_valid.then(|| Self { numbers: numbers.map(|part| part.unwrap_or("0")), pre_release })
    }

    fn precedence(&self, other: &Self) -> Ordering {
        self.numbers.map(rank).cmp(&other.numbers.map(rank)).then_with(|| {
            match (self.pre_release, other.pre_release) {
                (Some(a), Some(b)) => a.split('.').map(rank).cmp(b.split('.').map(rank)),
                (a, b) => a.is_none().cmp(&b.is_none()),
            }
        })
    }
}

/// Sorts numbers by their value, and words after all numbers.
fn rank(part: &str) -> (usize, &str) {
    (if is_numeric(part) { part.len() } else { usize::MAX }, part)
}

fn is_numeric(part: &str) -> bool {
    !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit())
}

fn has_leading_zero(part: &str) -> bool {
    part.len() > 1 && part.starts_with('0') && is_numeric(part)
}

fn is_identifier(part: &str) -> bool {
    !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
}
