//! Reads declarations with their doc comments from formatted Rust sources, because a program cannot see its comments.
//! A declaration must fit on one line. Anything that cannot be read is a panic, so that no page silently loses a row.

use std::path::{Path, PathBuf};

/// A line of code, with the doc comment and the attributes before it.
#[derive(Debug, Default)]
pub struct Declaration {
    pub line: String,
    pub comment: String,
    pub attributes: String,
}

impl Declaration {
    /// The doc comment, which must exist.
    pub fn meaning(&self) -> String {
        assert!(!self.comment.is_empty(), "no doc comment: {}", self.line);
        self.comment.clone()
    }

    /// The name and the value of a constant.
    pub fn constant(&self) -> (&str, u64) {
        (between(&self.line, "const ", ":"), evaluate(between(&self.line, "= ", ";")))
    }
}

pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

pub fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// The text between the first `start` and the next `end`.
pub fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    let found = text.split_once(start).and_then(|(_, rest)| rest.split_once(end));
    found.unwrap_or_else(|| panic!("expected {start:?} and then {end:?} in: {text}")).0
}

pub fn declarations(text: &str) -> Vec<Declaration> {
    let mut found = Vec::new();
    let mut next = Declaration::default();
    for line in text.lines().map(str::trim) {
        if let Some(comment) = line.strip_prefix("///") {
            next.comment.push_str(if next.comment.is_empty() { comment.trim_start() } else { comment });
        } else if line.starts_with("#[") {
            next.attributes.push_str(line);
        } else if !line.is_empty() && !line.starts_with("//") {
            found.push(Declaration { line: line.to_owned(), ..std::mem::take(&mut next) });
        }
    }
    found
}

/// The declarations in the braces after `head`, such as `struct Context`.
pub fn body(text: &str, head: &str) -> Vec<Declaration> {
    declarations(between(text, &format!("{head} {{\n"), "\n}"))
}

/// The value of a product or a shift of decimal literals.
pub fn evaluate(expression: &str) -> u64 {
    if let Some((value, bits)) = expression.split_once(" << ") {
        return evaluate(value) << evaluate(bits);
    }
    let factors = expression.split(" * ").map(|factor| factor.replace('_', "").parse::<u64>());
    factors
        .map(|factor| factor.unwrap_or_else(|error| panic!("cannot evaluate {expression}: {error}")))
        .product()
}

#[test]
#[should_panic(expected = "cannot evaluate")]
fn an_unknown_expression_is_refused() {
    evaluate("2 * OTHER_MAX");
}
