//! Differences between documents, for users.

use super::long_lines::shortened;
use super::text_diff::with_open_texts;
use super::{compact, inert};
use crate::secret::mask::{DiffMask, passwords};
use console::style;
use exact_json::{DiffSide, JsonNode, parse};
use guardian_client::api::Document;
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// The unified diff of two pretty-printed documents, without the two header lines. Empty if the documents are equal.
pub fn unified(before: Option<&Document>, after: Option<&Document>) -> String {
    unified_with(before, after, &DiffMask::default())
}

/// As [`unified`], for the documents of a config, whose passwords it hides.
pub fn config_diff(key: &str, before: Option<&Document>, after: Option<&Document>) -> String {
    unified_with(before, after, &DiffMask { key: Some(key.to_owned()), ..DiffMask::default() })
}

/// As [`unified`], which shows no ciphertext, and also without the values of the mask.
pub fn unified_with(before: Option<&Document>, after: Option<&Document>, mask: &DiffMask) -> String {
    let text = |document: Option<&Document>| document.map(|document| compact(document.as_str()));
    let before = text(before);
    let after = text(after);
    let mut before = before.as_deref().and_then(parse);
    let mut after = after.as_deref().and_then(parse);
    mask.apply(before.as_mut(), after.as_mut());
    let shown = mask.key.as_deref().map(passwords).map(|mask| {
        (
            before.as_ref().map(|old| mask.document(old)),
            after.as_ref().map(|new| mask.after(before.as_ref(), new)),
        )
    });
    let (before, after) = match &shown {
        Some((before, after)) => (before.as_deref().and_then(parse), after.as_deref().and_then(parse)),
        None => (before, after),
    };
    let side = |document| DiffSide { title: String::new(), document };
    let (text, is_cut) = exact_json::unified(&side(before.as_ref()), &side(after.as_ref()));
    if is_cut && let Some(diff) = of_scalars(before.as_ref(), after.as_ref()) {
        return diff;
    }

    text.split_inclusive('\n')
        .skip(2)
        .chain(is_cut.then_some("(the diff is too long, and is cut off here)\n"))
        .collect()
}

/// The whole diff of two texts, which the server cuts off if they are large; `None` for other documents.
pub fn uncut_texts(key: &str, before: Option<&Document>, after: Option<&Document>) -> Option<String> {
    let are_texts = before.iter().chain(&after).all(|document| document.as_str().starts_with('"'));
    are_texts.then(|| config_diff(key, before, after))
}

/// The diff of documents that are one line each, whatever their size.
fn of_scalars(before: Option<&JsonNode<'_>>, after: Option<&JsonNode<'_>>) -> Option<String> {
    match (before, after) {
        (Some(JsonNode::Scalar(old)), Some(JsonNode::Scalar(new))) => {
            Some(format!("@@ -1 +1 @@\n-{old}\n+{new}\n"))
        }
        (Some(JsonNode::Scalar(old)), None) => Some(format!("@@ -1 +0,0 @@\n-{old}\n")),
        (None, Some(JsonNode::Scalar(new))) => Some(format!("@@ -0,0 +1 @@\n+{new}\n")),
        _ => None,
    }
}

/// A diff of documents in which texts are compared line by line, and long lines are shortened. It is not escaped yet.
pub fn readable(diff: &str) -> String {
    shortened(&with_open_texts(diff))
}

/// As [`inert`], but a tab stays a tab, because it differs from a space in many files.
pub fn inert_with_tabs(line: &str) -> String {
    line.split('\t').map(inert).collect::<Vec<_>>().join("\t")
}

/// A unified diff for users: [`readable`], escaped, and with colours if standard output supports them.
pub fn coloured(diff: &str) -> String {
    // A removed line of a text may look like a title.
    let titles: BTreeSet<&str> =
        diff.lines().filter(|line| line.starts_with("--- ") || line.starts_with("+++ ")).collect();
    let mut out = String::new();
    for line in readable(diff).lines() {
        let is_title = titles.contains(line);
        let line = inert_with_tabs(line);
        let line = line.as_str();
        let styled_line = match line.as_bytes().first() {
            _ if is_title => style(line).bold(),
            Some(b'+') => style(line).green(),
            Some(b'-') => style(line).red(),
            Some(b'@') => style(line).cyan(),
            _ => style(line),
        };
        // Writing to a `String` does not fail.
        let _ = writeln!(out, "{styled_line}");
    }
    out
}
