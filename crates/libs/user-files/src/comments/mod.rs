//! Carries the comments of a JSON or YAML file over to a new version of its document. A comment belongs to the member
//! or item on its line, or else to the next one.

mod outline;
mod search;

use crate::syntax::{Syntax, parse};
use std::collections::BTreeMap;

/// A new text with the comments of an old one.
#[derive(Debug)]
pub struct CommentedText {
    pub text: String,
    /// The lines of the old text, from 1, whose comments have no place in the new one.
    pub lost_lines: Vec<usize>,
}

/// The lines, from 1, on which comments begin. In an invalid text, whatever looks like a comment counts.
pub fn lines(text: &str, syntax: Syntax) -> Vec<usize> {
    let mut lines: Vec<_> =
        search::comments(&with_line_feeds(text), syntax).iter().map(|comment| comment.line).collect();
    lines.dedup();
    lines
}

/// Adds the comments of `old` to `new`, which has none. The result always has the same document as `new`.
pub fn carry(old: &str, new: &str, syntax: Syntax) -> CommentedText {
    merged(&with_line_feeds(old), new, syntax)
        .filter(|merged| parse(&merged.text, syntax) == without_layout(new, syntax))
        .unwrap_or_else(|| CommentedText { text: new.to_owned(), lost_lines: lines(old, syntax) })
}

/// The document, as [`parse`] gives it for a text with comments.
fn without_layout(text: &str, syntax: Syntax) -> Result<String, crate::ReadError> {
    if syntax == Syntax::Yaml { parse(text, syntax) } else { parse(&format!("{text}\n//"), syntax) }
}

fn with_line_feeds(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n")
}

/// `None` if there are no comments, or if a text is invalid.
fn merged(old: &str, new: &str, syntax: Syntax) -> Option<CommentedText> {
    let comments = search::comments(old, syntax);
    if comments.is_empty() {
        return None;
    }
    let moves = outline::moved_lines(old, new, syntax)?;
    let heading_end = heading_end(old, *moves.keys().next()?);
    let mut text = String::new();
    let mut ending = String::new();
    let mut placed = BTreeMap::<usize, Vec<_>>::new();
    let mut lost_lines = Vec::new();
    for comment in comments {
        match moves.range(comment.line..).next() {
            _ if comment.line <= heading_end => text.extend([comment.text, "\n"]),
            Some((from, Some(to))) if comment.starts_line || *from == comment.line => {
                placed.entry(*to).or_default().push(comment);
            }
            None if comment.starts_line => ending.extend([comment.text, "\n"]),
            _ => lost_lines.push(comment.line),
        }
    }
    if !text.is_empty() {
        text.push('\n');
    }
    for (at, line) in new.lines().enumerate() {
        let comments = placed.remove(&(at + 1)).unwrap_or_default();
        let indent = &line[..line.len() - line.trim_start_matches(' ').len()];
        text.extend(
            comments
                .iter()
                .filter(|comment| comment.starts_line)
                .flat_map(|comment| [indent, comment.text, "\n"]),
        );
        text.push_str(line);
        text.extend(
            comments.iter().filter(|comment| !comment.starts_line).flat_map(|comment| [" ", comment.text]),
        );
        text.push('\n');
    }
    lost_lines.dedup();
    Some(CommentedText { text: text + &ending, lost_lines })
}

/// The last empty line or `---` before the first value, or 0. The comments above it are about the whole file.
fn heading_end(text: &str, first_value_line: usize) -> usize {
    let gaps = (1..first_value_line).zip(text.lines());
    let gaps = gaps.filter(|(_, line)| line.trim().is_empty() || line.starts_with("---"));
    gaps.map(|(number, _)| number).max().unwrap_or_default()
}
