//! JSON text for users. Numbers, escapes and the order of members are unchanged.

use console::Style;
use exact_json::{JsonNode, NESTING_MAX, parse};

const INDENT: &str = "  ";

/// Removes the white space between JSON tokens. Text that is not JSON stays unchanged.
pub fn compact(text: &str) -> String {
    exact_json::compact(text, NESTING_MAX).unwrap_or_else(|_| text.to_owned())
}

/// The text with one member or item per line.
pub fn pretty(text: &str, colour: bool) -> String {
    let compacted = compact(text);
    let Some(root) = parse(&compacted) else { return compacted };
    let mut printer = Printer { out: String::new(), depth: 0, styles: Styles::new(colour) };
    printer.node(&root);
    printer.out
}

struct Printer {
    out: String,
    depth: usize,
    styles: Styles,
}

struct Styles {
    name: Style,
    text: Style,
    other: Style,
}

impl Styles {
    fn new(colour: bool) -> Self {
        let style = || Style::new().force_styling(colour);
        Self { name: style().blue().bold(), text: style().green(), other: style().yellow() }
    }
}

impl Printer {
    fn node(&mut self, node: &JsonNode<'_>) {
        match node {
            JsonNode::Scalar(text) => {
                let style = if text.starts_with('"') { &self.styles.text } else { &self.styles.other };
                self.out += &style.apply_to(text).to_string();
            }
            JsonNode::Array(items) => self.lines(['[', ']'], items, Self::node),
            JsonNode::Object(members) => self.lines(['{', '}'], members, |printer, member| {
                printer.out += &printer.styles.name.apply_to(&member.written).to_string();
                printer.out += ": ";
                printer.node(&member.value);
            }),
        }
    }

    /// Prints the parts of an array or object, one per line.
    fn lines<T>(&mut self, ends: [char; 2], parts: &[T], part: impl Fn(&mut Self, &T)) {
        self.out.push(ends[0]);
        self.depth += 1;
        for (at, item) in parts.iter().enumerate() {
            self.out += if at > 0 { ",\n" } else { "\n" };
            self.out += &INDENT.repeat(self.depth);
            part(self, item);
        }
        self.depth -= 1;
        if !parts.is_empty() {
            self.out.push('\n');
            self.out += &INDENT.repeat(self.depth);
        }
        self.out.push(ends[1]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_white_space_changes() {
        let text = r#" {"b" : 1.10, "a":[ ], "c":[{"x\"y, ":null},12345678901234567890123 ],"d":{ } } "#;
        let short = r#"{"b":1.10,"a":[],"c":[{"x\"y, ":null},12345678901234567890123],"d":{}}"#;
        assert_eq!(compact(text), short);
        let long = pretty(text, false);
        assert_eq!(compact(&long), short);
        let lines: Vec<&str> = long.lines().collect();
        assert_eq!(lines[1..4], ["  \"b\": 1.10,", "  \"a\": [],", "  \"c\": ["]);
    }

    #[test]
    fn single_values_stay_unchanged() {
        for text in ["\"a\\\\\"", "true", "-1e5", "\"{\""] {
            assert_eq!(pretty(text, false), text);
        }
    }

    #[test]
    fn colours_are_added_only_on_request() {
        assert!(pretty(r#"{"a":1}"#, true).contains("\u{1b}["));
        assert!(!pretty(r#"{"a":1}"#, false).contains('\u{1b}'));
    }
}
