//! Java properties with the names that Spring uses: `a.b[0]`.

use crate::document::{PathStep, leaves};
use format_writers::properties::{escaped_name, escaped_value};
use guardian_client::api::Document;
use std::collections::BTreeMap;

/// Converts a document. The error is the reason why properties cannot express it.
pub fn write(document: &Document) -> Result<String, String> {
    let mut text = String::new();
    let mut pointers = BTreeMap::new();
    for leaf in leaves(document, true) {
        let value = match leaf.json.as_str() {
            "{}" if leaf.path.is_empty() => break,
            _ if leaf.path.is_empty() => return Err("only an object can be written as properties".to_owned()),
            // Spring binds an empty value to an empty list, and `[]` to a list with this text as its item.
            "null" | "[]" => String::new(),
            _ => leaf.plain(),
        };
        let name = escaped_name(&name(&leaf.path));
        if let Some(other) = pointers.insert(name.clone(), leaf.pointer()) {
            return Err(format!("{other} and {} both map to the property {name}", leaf.pointer()));
        }
        text.extend([name.as_str(), "=", &escaped_value(&value), "\n"]);
    }
    Ok(text)
}

fn name(path: &[PathStep]) -> String {
    let parts = path.iter().enumerate().map(|(at, step)| match step {
        PathStep::Member(member) if at == 0 => member.clone(),
        PathStep::Member(member) => format!(".{member}"),
        PathStep::Item(index) => format!("[{index}]"),
    });
    parts.collect()
}
