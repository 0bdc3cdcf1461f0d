//! Finds the comments of a text. The parser decides what is one: each sign that may begin a comment gets a numbered
//! mark, and the marks that reach the document were in strings.

use crate::syntax::{Syntax, parse};
use std::collections::BTreeSet;

const MARK: &str = "possible-comment-";

pub(super) struct FileComment<'a> {
    /// The text with its signs, such as `# why`.
    pub text: &'a str,
    /// The line of its start, from 1.
    pub line: usize,
    /// Whether only white space is before it on its line.
    pub starts_line: bool,
}

/// The comments of a text whose lines end with line feeds, in order.
pub(super) fn comments(text: &str, syntax: Syntax) -> Vec<FileComment<'_>> {
    let signs = signs(text, syntax);
    if signs.is_empty() {
        return Vec::new();
    }
    let quoted = in_strings(text, syntax, &signs);
    let breaks: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
    let mut found = Vec::new();
    let mut end = 0;
    for (at, sign) in signs {
        if at < end || quoted.contains(&at) {
            continue;
        }
        let closing = if sign == "/*" { "*/" } else { "\n" };
        let inside = at + sign.len();
        end = text[inside..].find(closing).map_or(text.len(), |length| inside + length + closing.len());
        let before = text[..at].trim_end_matches([' ', '\t']);
        found.push(FileComment {
            text: text[at..end].trim_end(),
            line: breaks.partition_point(|line_break| *line_break < at) + 1,
            starts_line: before.is_empty() || before.ends_with('\n'),
        });
    }
    found
}

/// The signs that may begin a comment, with their positions. They do not overlap.
fn signs(text: &str, syntax: Syntax) -> Vec<(usize, &str)> {
    match syntax {
        Syntax::Json | Syntax::Jsonc => {
            let pairs = text.match_indices('/').filter_map(|(at, _)| Some((at, text.get(at..at + 2)?)));
            let mut signs: Vec<_> = pairs.filter(|(_, pair)| matches!(*pair, "//" | "/*")).collect();
            signs.dedup_by(|later, earlier| later.0 == earlier.0 + 1);
            signs
        }
        Syntax::Yaml => {
            let follows_space = |at: usize| at == 0 || text[..at].ends_with([' ', '\t', '\n']);
            text.match_indices('#').filter(|(at, _)| follows_space(*at)).collect()
        }
        Syntax::Toml | Syntax::Properties | Syntax::Env(_) => text.match_indices('#').collect(),
    }
}

/// The positions of the signs that are part of the document.
fn in_strings(text: &str, syntax: Syntax, signs: &[(usize, &str)]) -> BTreeSet<usize> {
    let mut marked = String::new();
    let mut copied = 0;
    for (at, sign) in signs {
        let end = at + sign.len();
        marked.extend([&text[copied..end], MARK, at.to_string().as_str(), "-"]);
        copied = end;
    }
    marked.push_str(&text[copied..]);
    let json = parse(&marked, syntax).unwrap_or_default();
    json.split(MARK).skip(1).filter_map(|rest| rest.split_once('-')?.0.parse().ok()).collect()
}
