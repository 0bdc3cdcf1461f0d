//! `.env` files. They have no standard, so this reads what the common libraries agree on.

use crate::conversion::{Conversion, ValueCopy};
use crate::error::ReadError;
use crate::literal::{NO_BREAK_CAUSE, Property, flat_object, has_stray_space};
use crate::references::{EnvReferences, EnvScope};

const BLANKS: [char; 2] = [' ', '\t'];

/// One object of strings.
pub(crate) fn convert(text: &str, references: EnvReferences) -> Result<Conversion, ReadError> {
    let mut scope = EnvScope::new(references);
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let mut rest = text.as_str();
    let mut line = 1;
    let mut properties = Vec::new();
    let mut copies = Vec::new();
    while !rest.is_empty() {
        let start = rest.trim_start_matches(BLANKS);
        let after = if start.is_empty() || start.starts_with(['#', '\n']) {
            first_line(start).1
        } else {
            let (property, after) =
                assignment(start, line, &mut scope).map_err(|error| error.on_line(line))?;
            // No name has a character that a pointer escapes.
            for used in scope.set(&property.name, &property.value) {
                let to = format!("/{}", property.name);
                copies.push(ValueCopy { from: format!("/{used}"), member: to.clone(), to });
            }
            properties.push(property);
            after
        };
        line += rest[..rest.len() - after.len()].matches('\n').count();
        rest = after;
    }
    let mut conversion = Conversion::from(flat_object(&properties)?);
    conversion.copies = copies;
    Ok(conversion)
}

fn first_line(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

/// The assignment at the beginning of a text, and the text after it.
fn assignment<'a>(
    text: &'a str,
    line: usize,
    scope: &mut EnvScope,
) -> Result<(Property, &'a str), ReadError> {
    let left = first_line(text).0.split_once('=').ok_or_else(|| ReadError::new("expected NAME=VALUE"))?.0;
    let name = match left.trim_end_matches(BLANKS).split_once(BLANKS) {
        Some(("set", _)) => return Err(ReadError::new("remove `set`; a line is NAME=VALUE")),
        Some(("export", name)) => name.trim_start_matches(BLANKS),
        _ => left.trim_end_matches(BLANKS),
    };
    if name.is_empty() || !name.chars().all(|c| c.is_alphanumeric() || matches!(c, '_' | '.' | '-')) {
        return Err(ReadError::new("a name has only letters, digits, `_`, `.` and `-`"));
    }
    let right = &text[left.len() + 1..];
    let start = right.trim_start_matches(BLANKS);
    let (value, after) = match start.chars().next() {
        Some('\'') => ended(single_quoted(&start[1..])?)?,
        Some('"') => ended(double_quoted(&start[1..], scope)?)?,
        Some('`') => return Err(ReadError::new("a shell would run this value; put single quotes around it")),
        Some('“' | '„' | '‘') => {
            return Err(ReadError::new("the value begins with a typographic quote; use \" or '"));
        }
        _ => unquoted(right, scope)?,
    };
    Ok((Property { name: name.to_owned(), value, line }, after))
}

/// A comment begins at a `#` after a blank.
fn unquoted<'a>(text: &'a str, scope: &mut EnvScope) -> Result<(String, &'a str), ReadError> {
    let (line, after) = first_line(text);
    let comment = line.match_indices('#').find(|(at, _)| line[..*at].ends_with(BLANKS));
    let mut rest = line[..comment.map_or(line.len(), |(at, _)| at)].trim_matches(BLANKS);
    if has_stray_space(rest) {
        return Err(ReadError::new(NO_BREAK_CAUSE));
    }
    let mut value = String::new();
    while let Some((plain, reference)) = rest.split_once('$') {
        value.push_str(plain);
        rest = scope.dollar(reference, &mut value)?;
    }
    Ok((value + rest, after))
}

fn single_quoted(text: &str) -> Result<(String, &str), ReadError> {
    text.split_once('\'').map(|(value, after)| (value.to_owned(), after)).ok_or_else(unclosed)
}

fn double_quoted<'a>(text: &'a str, scope: &mut EnvScope) -> Result<(String, &'a str), ReadError> {
    let mut value = String::new();
    let mut chars = text.chars();
    loop {
        match chars.next().ok_or_else(unclosed)? {
            '"' => return Ok((value, chars.as_str())),
            '\\' => match chars.next().ok_or_else(unclosed)? {
                'n' => value.push('\n'),
                'r' => value.push('\r'),
                't' => value.push('\t'),
                plain @ ('\\' | '"' | '$' | '`') => value.push(plain),
                other => value.extend(['\\', other]),
            },
            '$' => chars = scope.dollar(chars.as_str(), &mut value)?.chars(),
            other => value.push(other),
        }
    }
}

/// Only a comment may follow the closing quote.
fn ended((value, text): (String, &str)) -> Result<(String, &str), ReadError> {
    let (line, after) = first_line(text.trim_start_matches(BLANKS));
    if line.is_empty() || line.starts_with('#') {
        return Ok((value, after));
    }
    Err(ReadError::new("text follows the closing quote; put the whole value in one pair of quotes"))
}

fn unclosed() -> ReadError {
    ReadError::new("the quote is not closed")
}
