//! YAML in block style, with the order of the members. Every document can be written. There is no library here because
//! libraries quote for one version of YAML, and round numbers.

use crate::yaml_scalar::{block_header, inline, number};
use exact_json::JsonNode;
use std::iter::repeat_n;

/// Maximum length of a key without the indicator `?`. Readers look ahead 1024 characters or bytes for the colon.
const KEY_BYTES_MAX: usize = 1000;
const INDENT: usize = 2;

/// Converts a value to YAML that has the same values in YAML 1.1 and 1.2.
pub fn from_node(node: &JsonNode<'_>) -> String {
    let mut out = String::new();
    write(&mut out, node, 0);
    out
}

/// Writes a value and its last line break. The first line continues the current one; the others start at `column`.
fn write(out: &mut String, node: &JsonNode<'_>, column: usize) {
    match node {
        JsonNode::Object(members) if !members.is_empty() => {
            for member in members {
                indent(out, column);
                write_member(out, &member.name(), &member.value, column);
            }
        }
        JsonNode::Array(items) if !items.is_empty() => {
            for item in items {
                indent(out, column);
                out.push_str("- ");
                write(out, item, column + INDENT);
            }
        }
        JsonNode::Scalar(json) if json.starts_with('"') => {
            write_string(out, &serde_json::from_str::<String>(json).unwrap_or_default(), column);
        }
        JsonNode::Scalar(json) if json.ends_with(|c: char| c.is_ascii_digit()) => {
            out.extend([&number(json), "\n"]);
        }
        same_as_json => out.extend([&same_as_json.text(), "\n"]),
    }
}

fn write_member(out: &mut String, name: &str, value: &JsonNode<'_>, column: usize) {
    let key = inline(name);
    if key.len() > KEY_BYTES_MAX {
        out.extend(["? ", &key, "\n"]);
        indent(out, column);
    } else {
        out.push_str(&key);
    }
    let (separator, column) = match value {
        JsonNode::Object(members) if !members.is_empty() => (":\n", column + INDENT),
        JsonNode::Array(items) if !items.is_empty() => (":\n", column),
        _ => (": ", column + INDENT),
    };
    out.push_str(separator);
    write(out, value, column);
}

fn write_string(out: &mut String, text: &str, column: usize) {
    let Some(header) = block_header(text, column == 0) else {
        out.extend([&inline(text), "\n"]);
        return;
    };
    out.extend([&header, "\n"]);
    for line in text.lines() {
        if !line.is_empty() {
            indent(out, column.max(INDENT));
        }
        out.extend([line, "\n"]);
    }
}

/// Indents the current line if it is still empty.
fn indent(out: &mut String, column: usize) {
    if out.ends_with('\n') {
        out.extend(repeat_n(' ', column));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(json: &str, expected: &str) {
        assert_eq!(from_node(&exact_json::parse(json).expect("JSON")), expected, "{json}");
    }

    #[test]
    fn collections_are_written_in_block_style() {
        check(
            r#"{"z":[{"a":1,"b":[[1,2],{}]},[]],"a":{"b":null}}"#,
            "z:\n- a: 1\n  b:\n  - - 1\n    - 2\n  - {}\n- []\na:\n  b: null\n",
        );
        let long = "k".repeat(2000);
        check(&format!(r#"[{{"{long}":true}}]"#), &format!("- ? {long}\n  : true\n"));
    }

    #[test]
    fn lines_stay_readable() {
        check(r#"{"a":"x\n\n\ty\n","b":[" x\ny"]}"#, "a: |\n  x\n\n  \ty\nb:\n- |2-\n   x\n  y\n");
        check(r#""x\ny""#, "|-\n  x\n  y\n");
        check(r#"["x \ny","x\n\n","x\r\n"]"#, "- \"x \\ny\"\n- \"x\\n\\n\"\n- \"x\\r\\n\"\n");
    }
}
