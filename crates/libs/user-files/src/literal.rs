//! The JSON text of strings, numbers and objects, for the syntaxes that are converted to JSON.

use crate::error::ReadError;
use std::collections::BTreeMap;

/// A name with its value, in a properties file or a `.env` file.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Property {
    pub name: String,
    pub value: String,
    /// The line on which the name is, from 1.
    pub line: usize,
}

pub(crate) fn string(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// An object of strings. A repeated name is refused, because one of its values would be lost.
pub(crate) fn flat_object(properties: &[Property]) -> Result<String, ReadError> {
    let mut lines = BTreeMap::new();
    let mut members = Vec::new();
    for Property { name, value, line } in properties {
        if let Some(first) = lines.insert(name, *line) {
            return Err(repeated(name, first).on_line(*line));
        }
        members.push(format!("{}:{}", string(name), string(value)));
    }
    Ok(format!("{{{}}}", members.join(",")))
}

/// The error for a name that is already on an earlier line.
pub(crate) fn repeated(name: &str, first_line: usize) -> ReadError {
    ReadError::new(format!("duplicate key {}: it is also on line {first_line}; remove one", string(name)))
}

/// A decimal number in JSON's syntax, with the same digits: `+1.10` is `1.10`, `.5` is `0.5`, and `5.` is `5.0`.
/// `None` if the text is no decimal number.
pub(crate) fn decimal(text: &str) -> Option<String> {
    let is_digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
    let (sign, unsigned) = split_sign(text);
    let (mantissa, exponent) = unsigned.split_at(unsigned.find(['e', 'E']).unwrap_or(unsigned.len()));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let is_exponent = |power: &str| !power.is_empty() && is_digits(power);
    let is_number = is_digits(whole)
        && is_digits(fraction)
        && whole.len() + fraction.len() > 0
        && exponent.get(1..).is_none_or(|power| is_exponent(split_sign(power).1));
    let or_zero = |digits: &str| if digits.is_empty() { "0".to_owned() } else { digits.to_owned() };
    let fraction = if mantissa.contains('.') { format!(".{}", or_zero(fraction)) } else { String::new() };
    is_number.then(|| format!("{sign}{}{fraction}{exponent}", or_zero(whole.trim_start_matches('0'))))
}

/// An integer of base 2, 8 or 16 in decimal digits. `digits` has no sign and no prefix.
pub(crate) fn integer(digits: &str, radix: u32) -> Result<u128, ReadError> {
    let too_large = |_| ReadError::new(format!("a number of base {radix} may have at most 128 bits"));
    u128::from_str_radix(digits, radix).map_err(too_large)
}

/// The sign as JSON writes it, and the rest.
pub(crate) fn split_sign(text: &str) -> (&'static str, &str) {
    text.strip_prefix('-').map_or_else(|| ("", text.strip_prefix('+').unwrap_or(text)), |rest| ("-", rest))
}

/// Refuses infinity, NaN, and numbers beyond the range of a double, which few readers of JSON accept.
pub(crate) fn finite(number: String) -> Result<String, ReadError> {
    if number.parse().is_ok_and(f64::is_finite) { Ok(number) } else { Err(not_finite(&number)) }
}

pub(crate) fn not_finite(number: &str) -> ReadError {
    ReadError::new(format!(
        "{number} is not a JSON number of finite size; put quotes around it if it is text"
    ))
    .quoting(number)
}

/// Whether a text without quotes has a no-break space where an ordinary one would be dropped: at an end, or before a
/// comment.
pub(crate) fn has_stray_space(text: &str) -> bool {
    text.starts_with(NO_BREAK_SPACES)
        || text.ends_with(NO_BREAK_SPACES)
        || text.match_indices('#').any(|(at, _)| text[..at].ends_with(NO_BREAK_SPACES))
}

/// The spaces that web pages, word processors and input methods put in place of ordinary ones.
pub(crate) const NO_BREAK_SPACES: [char; 7] =
    ['\u{a0}', '\u{2002}', '\u{2003}', '\u{2007}', '\u{2009}', '\u{202f}', '\u{3000}'];
pub(crate) const NO_BREAK_CAUSE: &str = "the line has a no-break space; replace it with an ordinary space, or put quotes around text that needs it";
