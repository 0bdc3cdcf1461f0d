//! Makes the operator `~` convert its operands with the filter `string`. The engine's own conversion gives `True` and
//! `None`, and has no setting, so the filter is inserted into the source. Lines keep their numbers.

use minijinja::machinery::parse;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Serde, ValueKind};
use minijinja::{Error, Value};

/// Operators that bind more weakly than a filter, and may be in an operand without parentheses. A filter after such an
/// operand would apply to its last part only. None of them gives a boolean or null.
const UNFILTERED: &[&str] = &["Concat", "Mul", "Div", "FloorDiv", "Rem", "Pow"];

/// The source with `|string` after the operands of `~`. Fails if it has a syntax error.
pub fn with_filters(source: &str, syntax: &SyntaxConfig) -> Result<String, Error> {
    let mut ends = Vec::new();
    if source.contains('~') {
        collect(&Value::from(Serde(parse(source, "template", syntax.clone())?)), source, &mut ends);
    }
    ends.sort_unstable();
    let mut text = String::new();
    let mut from = 0;
    for end in ends {
        text.extend([&source[from..end], "|string "]);
        from = end;
    }
    Ok(text + &source[from..])
}

/// Finds the offsets at which the operands end, after their parentheses.
fn collect(node: &Value, source: &str, ends: &mut Vec<usize>) {
    if field(node, 0, "op").as_str() == Some("Concat") {
        let end = |node: &Value| field(node, 1, "end_offset").as_usize();
        let left = field(node, 0, "left");
        let right = field(node, 0, "right");
        let operator = end(&left).and_then(|end| Some(end + source.get(end..)?.find('~')?));
        for (operand, end) in [(left, operator), (right, end(node))] {
            if !field(&operand, 0, "op").as_str().is_some_and(|op| UNFILTERED.contains(&op)) {
                ends.extend(end);
            }
        }
    }
    for item in node.as_object().and_then(minijinja::value::DynObject::try_iter).into_iter().flatten() {
        let child =
            if node.kind() == ValueKind::Map { node.get_item(&item).unwrap_or_default() } else { item };
        collect(&child, source, ends);
    }
}

/// A field of a node of the syntax tree, or undefined. Part 0 of a node is its content, and part 1 its position.
fn field(node: &Value, part: usize, name: &str) -> Value {
    let part = node.get_attr("inner").and_then(|parts| parts.get_item_by_index(part));
    part.and_then(|part| part.get_attr(name)).unwrap_or_default()
}
