//! Differences between documents, for users.

use super::{compact, inert, shortened};
use crate::secret::mask::DiffMask;
use console::style;
use exact_json::{DiffSide, parse};
use guardian_client::api::Document;
use std::fmt::Write as _;

/// The unified diff of two pretty-printed documents, without the two header lines. Empty if the documents are equal.
pub fn unified(before: Option<&Document>, after: Option<&Document>) -> String {
    unified_with(before, after, &DiffMask::default())
}

/// As [`unified`], which shows no ciphertext, and also without the values of the mask.
pub fn unified_with(before: Option<&Document>, after: Option<&Document>, mask: &DiffMask) -> String {
    let text = |document: Option<&Document>| document.map(|document| compact(document.as_str()));
    let before = text(before);
    let after = text(after);
    let mut before = before.as_deref().and_then(parse);
    let mut after = after.as_deref().and_then(parse);
    mask.apply(before.as_mut(), after.as_mut());
    let side = |document| DiffSide { title: String::new(), document };
    let (text, is_cut) = exact_json::unified(&side(before.as_ref()), &side(after.as_ref()));
    text.split_inclusive('\n')
        .skip(2)
        .chain(is_cut.then_some("(the diff is too long, and is cut off here)\n"))
        .collect()
}

/// A unified diff for users: shortened, escaped, and with colours if standard output supports them.
pub fn coloured(diff: &str) -> String {
    let mut out = String::new();
    for line in shortened(diff).lines().map(inert) {
        let line = line.as_str();
        let styled_line = match line.as_bytes().first() {
            _ if line.starts_with("+++") || line.starts_with("---") => style(line).bold(),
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
