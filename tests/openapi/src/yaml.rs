//! Writes the document as YAML. An object or a list that fits on one line is written in flow style, so that the text
//! has fewer lines and less indentation.

use yaml_serde::{Error, Value};

/// Maximum length of a line, in bytes. A line with a long string may exceed it.
const LINE: usize = 120;

/// The document, which is an object, as YAML.
pub(super) fn write(document: &Value) -> Result<String, Error> {
    let mut text = String::new();
    for (name, value) in document.as_mapping().into_iter().flatten() {
        text.push_str(&scalar(name)?);
        text.push(':');
        append(&mut text, value, 0)?;
        text.push('\n');
    }
    Ok(text)
}

/// Appends `value` after the key or dash that ends `text` and starts at `column`.
fn append(text: &mut String, value: &Value, column: usize) -> Result<(), Error> {
    let is_item = text.ends_with('-');
    let used = text.len() - text.rfind('\n').map_or(0, |end| end + 1);
    // An item with one member needs no braces.
    let is_one_member = value.as_mapping().is_some_and(|members| members.len() == 1);
    if (value.is_mapping() || value.is_sequence())
        && !(is_item && is_one_member)
        && let Some(line) = flow(value, LINE.saturating_sub(used + 1))
    {
        text.push(' ');
        text.push_str(&line);
        return Ok(());
    }

    // The first part of a list item goes on the same line as the dash.
    let mut continues = is_item;
    let mut begin = |text: &mut String, column: usize| {
        if std::mem::take(&mut continues) {
            text.push(' ');
        } else {
            text.push('\n');
            text.push_str(&" ".repeat(column));
        }
    };

    match value {
        Value::Mapping(members) => {
            for (name, member) in members {
                begin(text, column + 2);
                text.push_str(&scalar(name)?);
                text.push(':');
                append(text, member, column + 2)?;
            }
        }
        Value::Sequence(items) => {
            let column = if is_item { column + 2 } else { column };
            for item in items {
                begin(text, column);
                text.push('-');
                append(text, item, column)?;
            }
        }
        _ => {
            let indentation = " ".repeat(column + 2);
            text.push(' ');
            text.push_str(&scalar(value)?.replace("\n  ", &format!("\n{indentation}")));
        }
    }
    Ok(())
}

/// A value on one line; `None` if it is longer than `room` or contains a text with several lines.
fn flow(value: &Value, room: usize) -> Option<String> {
    let mut line = String::new();
    match value {
        Value::Mapping(members) => {
            for (name, member) in members {
                line.push_str(if line.is_empty() { "{" } else { ", " });
                line.push_str(&flow(name, room)?);
                line.push_str(": ");
                line.push_str(&flow(member, room.checked_sub(line.len())?)?);
            }
            line.push_str(if line.is_empty() { "{}" } else { "}" });
        }
        Value::Sequence(items) => {
            for item in items {
                line.push_str(if line.is_empty() { "[" } else { ", " });
                line.push_str(&flow(item, room.checked_sub(line.len())?)?);
            }
            line.push_str(if line.is_empty() { "[]" } else { "]" });
        }
        _ => {
            line = scalar(value).ok().filter(|text| !text.contains('\n'))?;
            // Brackets, commas and colons end an unquoted string. In some parsers, other characters do too.
            let is_safe =
                |character: char| character.is_ascii_alphanumeric() || " $+-./_".contains(character);
            if !line.starts_with(['\'', '"']) && !line.chars().all(is_safe) {
                line = format!("'{}'", line.replace('\'', "''"));
            }
        }
    }

    (line.len() <= room).then_some(line)
}

/// A text, number or other single value in block style. If it has several lines, those after the first are indented by
/// two spaces.
fn scalar(value: &Value) -> Result<String, Error> {
    let text = yaml_serde::to_string(value)?;
    // The serializer adds a document end marker after a string that ends with empty lines.
    let text = text.strip_suffix("...\n").filter(|text| text.ends_with('\n')).unwrap_or(&text);
    Ok(text.strip_suffix('\n').unwrap_or(text).to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_value_is_read_as_it_was_written() {
        let words =
            r#"a null true 1 -1.5 0x1f 'a' "a" a:b a: #a ?a [a,b] {a} * &a !a % @ `a` ü… \ ... --- 08:00"#;
        let lines = ["one\ntwo", "one\n", "one\n\n", "\none", "  one\n two", "one\n\n  two", "one...\n"];
        let spaces = ["", " ", "a: b", "a #b", "- a", "\t", "a\tb", "\u{7f}"];
        let long = "word ".repeat(30);
        let texts = words.split(' ').chain(lines).chain(spaces).chain([long.as_str()]);
        let mut all: Vec<Value> = texts.map(Value::from).collect();
        all.extend([Value::Null, true.into(), 5.into(), 1.5.into(), Value::Sequence(Vec::new())]);
        let object = |value: Value| Value::Mapping([(Value::from("a: b"), value)].into_iter().collect());
        let objects: Vec<Value> = all.iter().cloned().map(object).collect();
        let lists: Vec<Value> = objects.chunks(3).map(|some| some.to_vec().into()).collect();
        let document = object(vec![Value::from(all), Value::from(objects), Value::from(lists)].into());
        let text = write(&document).expect("it can be written");
        assert_eq!(yaml_serde::from_str::<Value>(&text).expect("it is YAML"), document, "{text}");
    }

    #[test]
    fn only_what_fits_is_on_one_line() {
        let long = "x".repeat(90);
        let text = format!(
            "short: {{a: [1, 'x, y'], b: {{}}}}\nlong:\n- only: {long}\n- {{two: 2, three: {long}}}\n\
             - four: {long}\n  five: {long}\n- - - 6\n"
        );
        let document: Value = yaml_serde::from_str(&text).expect("YAML");
        assert_eq!(write(&document).expect("it can be written"), text.replace("- - - 6", "- [[6]]"));
    }
}
