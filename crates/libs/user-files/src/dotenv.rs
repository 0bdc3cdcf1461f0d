//! `.env` files. They have no standard, so this reads what the common libraries agree on. Nothing is expanded, and a
//! reference to a variable is refused, because only some readers would replace it.

use crate::error::ReadError;
use crate::literal::{Property, flat_object};

const BLANKS: [char; 2] = [' ', '\t'];

/// One object of strings.
pub(crate) fn to_json(text: &str) -> Result<String, ReadError> {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let (mut rest, mut line, mut properties) = (text.as_str(), 1, Vec::new());
    while !rest.is_empty() {
        let start = rest.trim_start_matches(BLANKS);
        let after = if start.is_empty() || start.starts_with(['#', '\n']) {
            first_line(start).1
        } else {
            let (property, after) = assignment(start, line).map_err(|error| error.on_line(line))?;
            properties.push(property);
            after
        };
        line += rest[..rest.len() - after.len()].matches('\n').count();
        rest = after;
    }
    flat_object(&properties)
}

fn first_line(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

/// The assignment at the beginning of a text, and the text after it.
fn assignment(text: &str, line: usize) -> Result<(Property, &str), ReadError> {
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
        Some('"') => ended(double_quoted(&start[1..])?)?,
        Some('`') => return Err(ReadError::new("a shell would run this value; put single quotes around it")),
        Some('“' | '„' | '‘') => {
            return Err(ReadError::new("the value begins with a typographic quote; use \" or '"));
        }
        _ => unquoted(right)?,
    };
    Ok((Property { name: name.to_owned(), value, line }, after))
}

/// A comment begins at a `#` after a blank.
fn unquoted(text: &str) -> Result<(String, &str), ReadError> {
    let (line, after) = first_line(text);
    let comment = line.match_indices('#').find(|(at, _)| line[..*at].ends_with(BLANKS));
    let value = line[..comment.map_or(line.len(), |(at, _)| at)].trim_matches(BLANKS);
    value.match_indices('$').try_for_each(|(at, _)| check_dollar(&value[at + 1..]))?;
    Ok((value.to_owned(), after))
}

fn single_quoted(text: &str) -> Result<(String, &str), ReadError> {
    text.split_once('\'').map(|(value, after)| (value.to_owned(), after)).ok_or_else(unclosed)
}

fn double_quoted(text: &str) -> Result<(String, &str), ReadError> {
    let (mut value, mut chars) = (String::new(), text.chars());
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
            '$' => {
                check_dollar(chars.as_str())?;
                value.push('$');
            }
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

fn check_dollar(after: &str) -> Result<(), ReadError> {
    if after.starts_with(|c: char| c.is_ascii_alphabetic() || matches!(c, '_' | '{' | '(')) {
        let cause =
            "variables are not expanded: write the value, or put single quotes around it to keep the `$`";
        return Err(ReadError::new(cause));
    }
    Ok(())
}

fn unclosed() -> ReadError {
    ReadError::new("the quote is not closed")
}
