//! The difference of two documents as a unified diff, with one value on each line.

use crate::JsonNode;
use similar::{Algorithm, DiffOp, DiffTag, capture_diff_slices, group_diff_ops};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// Up to this number of lines, the diff is always minimal. It is counted over both documents without their common prefix
/// and suffix. More lines all count as changed, unless they are [similar](is_similar).
const LINES_COMPARED_MAX: usize = 4000;
/// Maximum number of comparisons of lines that decide whether two long texts are similar.
const STEPS_MAX: usize = 2_000_000;
/// Maximum length of a diff, in bytes. A longer diff is truncated at the end of a line.
const TEXT_BYTES_MAX: usize = 1024 * 1024;
/// Maximum size of an indented text of a document, in bytes. A larger document is not indented, because indenting
/// deeply nested values could exhaust the memory.
const INDENTED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Number of spaces for each level.
const INDENT: usize = 2;
/// Number of unchanged lines around a change.
const CONTEXT_LINES: usize = 3;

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
    let operations = compared(&old, &new);
    if operations.iter().all(|operation| operation.tag() == DiffTag::Equal) {
        return (String::new(), false);
    }
    let mut text = format!("--- {}\n+++ {}\n", from.title, to.title);
    for hunk in group_diff_ops(operations, CONTEXT_LINES) {
        if !write_hunk(&mut text, &hunk, &old, &new) {
            return (text, true);
        }
    }
    (text, false)
}

fn compared(old: &[&str], new: &[&str]) -> Vec<DiffOp> {
    let begin = old.iter().zip(new).take_while(|(a, b)| a == b).count();
    let old = &old[begin..];
    let new = &new[begin..];
    let end = old.iter().rev().zip(new.iter().rev()).take_while(|(a, b)| a == b).count();
    let old = &old[..old.len() - end];
    let new = &new[..new.len() - end];
    let mut operations = vec![DiffOp::Equal { old_index: 0, new_index: 0, len: begin }];
    let old_len = old.len();
    let new_len = new.len();
    if old_len + new_len <= LINES_COMPARED_MAX || is_similar(old, new) {
        let mut numbers = BTreeMap::new();
        let mut number = |line| {
            let next = numbers.len();
            *numbers.entry(line).or_insert(next)
        };
        let old: Vec<usize> = old.iter().map(|line| number(*line)).collect();
        let new: Vec<usize> = new.iter().map(|line| number(*line)).collect();
        let inner = capture_diff_slices(Algorithm::Myers, &old, &new);
        operations.extend(inner.into_iter().map(|operation| moved(operation, begin)));
    } else {
        operations.push(DiffOp::Replace { old_index: begin, old_len, new_index: begin, new_len });
    }
    operations.push(DiffOp::Equal { old_index: begin + old_len, new_index: begin + new_len, len: end });
    operations.retain(|operation| !operation.old_range().is_empty() || !operation.new_range().is_empty());
    operations
}

/// Whether the search for the shortest edit script (Myers, 1986) ends within [`STEPS_MAX`]. The library can only be given
/// a deadline, with which the result would depend on the machine.
fn is_similar(old: &[&str], new: &[&str]) -> bool {
    // For each number of insertions among the edits so far: how many old lines the best script has passed.
    let mut passed = vec![0];
    let mut steps = 0;
    while steps < STEPS_MAX {
        let edits = passed.len() - 1;
        for (insertions, at) in passed.iter_mut().enumerate() {
            let other = *at + insertions - (edits - insertions);
            let pairs = old.get(*at..).unwrap_or_default().iter().zip(new.get(other..).unwrap_or_default());
            let common = pairs.take_while(|(a, b)| a == b).count();
            *at += common;
            steps += common + 1;
            if *at >= old.len() && other + common >= new.len() {
                return true;
            }
        }
        let by_deletion = passed.iter().map(|at| at + 1).chain([0]);
        let by_insertion = [0].into_iter().chain(passed.iter().copied());
        passed = by_deletion.zip(by_insertion).map(|(a, b)| a.max(b)).collect();
    }
    false
}

fn moved(operation: DiffOp, by: usize) -> DiffOp {
    match operation {
        DiffOp::Equal { old_index, new_index, len } => {
            DiffOp::Equal { old_index: old_index + by, new_index: new_index + by, len }
        }
        DiffOp::Delete { old_index, old_len, new_index } => {
            DiffOp::Delete { old_index: old_index + by, old_len, new_index: new_index + by }
        }
        DiffOp::Insert { old_index, new_index, new_len } => {
            DiffOp::Insert { old_index: old_index + by, new_index: new_index + by, new_len }
        }
        DiffOp::Replace { old_index, old_len, new_index, new_len } => {
            DiffOp::Replace { old_index: old_index + by, old_len, new_index: new_index + by, new_len }
        }
    }
}

/// Appends a hunk; false if it did not fit completely.
fn write_hunk(text: &mut String, hunk: &[DiffOp], old: &[&str], new: &[&str]) -> bool {
    let (Some(first), Some(last)) = (hunk.first(), hunk.last()) else { return true };
    let range = |start: usize, end: usize| match end - start {
        0 => format!("{start},0"),
        1 => format!("{}", start + 1),
        length => format!("{},{length}", start + 1),
    };
    let olds = range(first.old_range().start, last.old_range().end);
    let news = range(first.new_range().start, last.new_range().end);
    // Writing to a string cannot fail.
    let _ = writeln!(text, "@@ -{olds} +{news} @@");
    let mut write = |sign: char, lines: &[&str]| {
        lines.iter().all(|line| {
            let fits = text.len() + line.len() + 2 <= TEXT_BYTES_MAX;
            if fits {
                text.push(sign);
                text.push_str(line);
                text.push('\n');
            }
            fits
        })
    };
    hunk.iter().all(|operation| match operation.tag() {
        DiffTag::Equal => write(' ', &old[operation.old_range()]),
        _ => write('-', &old[operation.old_range()]) && write('+', &new[operation.new_range()]),
    })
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
