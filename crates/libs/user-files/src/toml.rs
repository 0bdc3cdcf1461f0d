//! TOML to JSON. Dates and times become strings.

use crate::error::ReadError;
use crate::literal::{NO_BREAK_CAUSE, NO_BREAK_SPACES, decimal, finite, integer, not_finite, string};
use ::toml::Spanned;
use ::toml::de::{DeTable, DeValue, Error};
use serde::de::DeserializeOwned;

/// The parser keeps this many digits of the fraction of a second.
const FRACTION_DIGITS_MAX: usize = 9;

pub(crate) fn to_json(text: &str) -> Result<String, ReadError> {
    // Strings of several lines must not depend on the system on which the file was saved.
    let text = text.replace("\r\n", "\n");
    let table = DeTable::parse(&text).map_err(|error| placed(malformed(&error), &error, &text))?;
    object(table.get_ref(), &text)
}

pub(crate) fn deserialize<T: DeserializeOwned>(text: &str) -> Result<T, ReadError> {
    ::toml::from_str(text).map_err(|error| placed(ReadError::new(error.message().trim_end()), &error, text))
}

fn malformed(error: &Error) -> ReadError {
    let is_escape = ["escape", "unicode value"].iter().any(|word| error.message().contains(word));
    let advice = if is_escape { "; write a backslash as `\\\\`, or use single quotes" } else { "" };
    ReadError::malformed("TOML", format!("{}{advice}", error.message()))
}

fn placed(unplaced: ReadError, error: &Error, text: &str) -> ReadError {
    match error.span() {
        Some(span) if has_stray_space(text, span.start) => {
            unplaced.with_cause(NO_BREAK_CAUSE).at_byte(text, span.start)
        }
        Some(span) => unplaced.at_byte(text, span.start),
        None => unplaced,
    }
}

/// Whether a no-break space is at this byte, or on its line before any string or comment.
fn has_stray_space(text: &str, at: usize) -> bool {
    let (before, after) = text.split_at(text.floor_char_boundary(at));
    let line = &text[before.rfind('\n').map_or(0, |end| end + 1)..];
    after.starts_with(NO_BREAK_SPACES)
        || line.split(['\n', '"', '\'', '#']).next().is_some_and(|bare| bare.contains(NO_BREAK_SPACES))
}

fn object(table: &DeTable<'_>, text: &str) -> Result<String, ReadError> {
    let mut members = Vec::new();
    for (name, value) in table {
        members.push(format!("{}:{}", string(name.get_ref()), json(value, text)?));
    }
    Ok(format!("{{{}}}", members.join(",")))
}

fn json(value: &Spanned<DeValue<'_>>, text: &str) -> Result<String, ReadError> {
    let number = |digits: &str| decimal(digits).map_or_else(|| Err(not_finite(digits)), finite);
    let converted = match value.get_ref() {
        DeValue::String(value) => Ok(string(value)),
        DeValue::Integer(value) if value.radix() == 10 => number(value.as_str()),
        DeValue::Integer(value) => integer(value.as_str(), value.radix()).map(|value| value.to_string()),
        DeValue::Float(value) => number(value.as_str()),
        DeValue::Boolean(value) => Ok(value.to_string()),
        DeValue::Datetime(time) => {
            let source = text.get(value.span()).unwrap_or_default();
            let fraction = source.split_once('.').unwrap_or_default().1;
            let is_longer = fraction.bytes().take_while(u8::is_ascii_digit).count() > FRACTION_DIGITS_MAX;
            Ok(string(&if is_longer { source.replace(' ', "T").to_uppercase() } else { time.to_string() }))
        }
        DeValue::Array(items) => {
            let items: Result<Vec<_>, _> = items.iter().map(|item| json(item, text)).collect();
            items.map(|items| format!("[{}]", items.join(",")))
        }
        DeValue::Table(table) => object(table, text),
    };
    converted.map_err(|error| error.at_byte(text, value.span().start))
}
