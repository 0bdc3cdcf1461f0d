//! The difference of two documents as a unified diff, with one value on each line.

use crate::JsonNode;
use crate::line_hunks::line_hunks;

/// Maximum length of a diff, in bytes. A longer diff is truncated at the end of a line.
const TEXT_BYTES_MAX: usize = 1024 * 1024;
/// Maximum size of an indented text of a document, in bytes. A larger document is not indented, because indenting
/// deeply nested values could exhaust the memory.
const INDENTED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Number of spaces for each level.
const INDENT: usize = 2;

/// One side of the comparison.
#[derive(Debug)]
pub struct DiffSide<'a> {
    /// The title in the header of the diff.
    pub title: String,
    /// The document; `None` if there is none.
    pub document: Option<&'a JsonNode<'a>>,
}

/// Returns the unified diff and whether it was truncated. The diff is empty if no line differs.
pub fn unified(from: &DiffSide<'_>, to: &DiffSide<'_>) -> (String, bool) {
    let from_text = pretty(from.document);
    let to_text = pretty(to.document);
    let old: Vec<_> = from_text.lines().collect();
    let new: Vec<_> = to_text.lines().collect();
    if old == new {
        return (String::new(), false);
    }

    let mut text = format!("--- {}\n+++ {}\n", from.title, to.title);
    for hunk in line_hunks(&old, &new) {
        text.extend([&hunk.header, "\n"]);
        for (sign, line) in hunk.lines {
            if text.len() + line.len() + 2 > TEXT_BYTES_MAX {
                return (text, true);
            }
            text.push(sign);
            text.extend([line, "\n"]);
        }
    }
    (text, false)
}

/// The document with one value on each line, indented unless the indented text would be too long.
fn pretty(document: Option<&JsonNode<'_>>) -> String {
    let Some(node) = document else { return String::new() };
    let mut text = String::new();
    if !write(node, INDENT, 0, &mut text) {
        text.clear();
        write(node, 0, 0, &mut text);
    }
    text
}

/// Appends a value; false if the indented text is too long.
fn write(node: &JsonNode<'_>, indent: usize, depth: usize, out: &mut String) -> bool {
    let new_line = |out: &mut String, depth: usize| {
        out.push('\n');
        out.extend(std::iter::repeat_n(' ', indent * depth));
    };
    match node {
        JsonNode::Scalar(text) => out.push_str(text),
        JsonNode::Array(items) if items.is_empty() => out.push_str("[]"),
        JsonNode::Object(members) if members.is_empty() => out.push_str("{}"),
        JsonNode::Array(items) => {
            out.push('[');
            for (n, item) in items.iter().enumerate() {
                out.push_str(if n > 0 { "," } else { "" });
                new_line(out, depth + 1);
                if !write(item, indent, depth + 1, out) {
                    return false;
                }
            }
            new_line(out, depth);
            out.push(']');
        }
        JsonNode::Object(members) => {
            out.push('{');
            for (n, member) in members.iter().enumerate() {
                out.push_str(if n > 0 { "," } else { "" });
                new_line(out, depth + 1);
                out.push_str(&member.written);
                out.push_str(": ");
                if !write(&member.value, indent, depth + 1, out) {
                    return false;
                }
            }
            new_line(out, depth);
            out.push('}');
        }
    }
    indent == 0 || out.len() <= INDENTED_BYTES_MAX
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    #[test]
    fn distant_changes_in_a_long_document_are_separate_hunks() {
        let items = |ends: &str, middle: &str| format!("[{ends},{0}{middle}{0}{ends}]", "0,".repeat(20_000));
        let from = items("1", "");
        let to = items("2", "3,");
        let from = parse(&from);
        let to = parse(&to);
        let side = |document| DiffSide { title: String::new(), document };
        let (text, _) = unified(&side(from.as_ref()), &side(to.as_ref()));
        let changed: Vec<&str> = text.lines().skip(2).filter(|line| line.starts_with(['+', '-'])).collect();
        assert_eq!(changed, ["-  1,", "+  2,", "+  3,", "-  1", "+  2"]);
    }
}
