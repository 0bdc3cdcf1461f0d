//! JSON, with or without comments and trailing commas. Strings and numbers keep their text.

use crate::error::ReadError;
use crate::literal::{not_finite, repeated};
use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// Checks JSON as RFC 8259 defines it, and trims it. For arguments, in which `10//2` must not become `10`.
pub fn strict(text: &str) -> Result<String, ReadError> {
    convert(text, false)
}

/// Converts JSON with comments and trailing commas. A text without them is only trimmed.
pub(crate) fn lenient(text: &str) -> Result<String, ReadError> {
    convert(text, true)
}

/// Whether a text has only white space and comments.
pub(crate) fn is_blank(text: &str) -> bool {
    matches!(tree(text, true), Ok(None))
}

fn convert(text: &str, is_lenient: bool) -> Result<String, ReadError> {
    let root = tree(text, is_lenient)?.ok_or_else(|| ReadError::malformed("JSON", "it is empty"))?;
    let mut json = String::new();
    write(text, &root, &mut json)?;
    let is_json = serde_json::from_str::<&RawValue>(text.trim()).is_ok();
    Ok(if is_json { text.trim().to_owned() } else { json })
}

pub(crate) fn tree(text: &str, is_lenient: bool) -> Result<Option<Value<'_>>, ReadError> {
    let options = ParseOptions {
        allow_comments: is_lenient,
        allow_trailing_commas: is_lenient,
        allow_loose_object_property_names: false,
        allow_missing_commas: false,
        allow_single_quoted_strings: false,
        allow_hexadecimal_numbers: false,
        allow_unary_plus_numbers: false,
        allow_bare_decimal_point_numbers: false,
        allow_non_finite_numbers: false,
        allow_extended_string_escapes: false,
    };
    let parsed = parse_to_ast(text, &CollectOptions::default(), &options).map_err(|error| {
        let at = error.range().start;
        let rest = text.get(at..).unwrap_or_default();
        let word = rest.trim_start_matches(['-', '+']).split(|c: char| !c.is_alphanumeric()).next();
        if let Some(word @ ("NaN" | "Infinity")) = word {
            return ReadError::malformed("JSON", not_finite(word).to_string()).at_byte(text, at);
        }
        let cause = match rest.chars().next() {
            _ if rest.starts_with("```") || rest.starts_with("~~~") => {
                "this is the fence of a Markdown code block; remove both fences".to_owned()
            }
            Some(quote @ ('“' | '”' | '„' | '‘' | '’')) => {
                format!("{quote} is a typographic quote; use \"")
            }
            Some('\\') => "invalid escape; write a backslash as `\\\\`".to_owned(),
            _ => error.kind().to_string(),
        };
        let mut letters = cause.chars();
        let first = letters.next().unwrap_or_default().to_ascii_lowercase();
        ReadError::malformed("JSON", format!("{first}{}", letters.as_str())).at_byte(text, at)
    })?;
    Ok(parsed.value)
}

fn write(text: &str, value: &Value<'_>, json: &mut String) -> Result<(), ReadError> {
    match value {
        Value::Object(object) => {
            let mut places = BTreeMap::new();
            json.push('{');
            for (index, member) in object.properties.iter().enumerate() {
                let name = member.name.as_str();
                let at = member.name.start();
                if let Some(first) = places.insert(name, at) {
                    return Err(repeated(name, text[..first].matches('\n').count() + 1).at_byte(text, at));
                }
                json.push_str(if index == 0 { "" } else { "," });
                json.push_str(token(text, &member.name)?);
                json.push(':');
                write(text, &member.value, json)?;
            }
            json.push('}');
        }
        Value::Array(array) => {
            json.push('[');
            for (index, item) in array.elements.iter().enumerate() {
                json.push_str(if index == 0 { "" } else { "," });
                write(text, item, json)?;
            }
            json.push(']');
        }
        scalar => json.push_str(token(text, scalar)?),
    }
    Ok(())
}

/// The text of a string, a number or a word. The parser accepts a few that JSON does not have.
fn token<'a>(text: &'a str, place: &impl Ranged) -> Result<&'a str, ReadError> {
    let token = &text[place.start()..place.end()];
    if serde_json::from_str::<&RawValue>(token).is_ok() {
        return Ok(token);
    }
    let cause = if token.contains(char::is_control) {
        "this string has a line break, a tab or another control character; write it as \\n or \\t"
    } else {
        "this is no valid string or number"
    };
    Err(ReadError::malformed("JSON", cause).at_byte(text, place.start()))
}
