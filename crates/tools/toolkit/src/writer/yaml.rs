//! Documents as YAML. Every document can be written.

use crate::exit;
use crate::failure::{Failure, Result};
use exact_json::{NESTING_MAX, compact, parse};
use format_writers::yaml::from_node;
use guardian_client::api::Document;
use user_files::Syntax;

/// Converts JSON text to YAML that has the same values in YAML 1.1 and 1.2.
pub fn from_json(json: &str) -> Result<String> {
    let failed = |reason: &str| Failure::new(exit::FAILED, format!("cannot be written as YAML: {reason}"));
    let text = compact(json, NESTING_MAX).map_err(|error| failed(&error.to_string()))?;
    Ok(from_node(&parse(&text).ok_or_else(|| failed("not JSON"))?))
}

/// Whether a document keeps its text, except for white space, when it is written as YAML and read again.
pub fn is_exact(document: &Document) -> bool {
    let text = |json: &str| compact(json, NESTING_MAX).ok();
    let back = from_json(document.as_str()).ok().and_then(|yaml| user_files::parse(&yaml, Syntax::Yaml).ok());
    back.is_some_and(|back| text(&back) == text(document.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documents_whose_text_would_change_are_detected() {
        for (text, exact) in [
            (r#"{"b": 1, "a": ["x", null, "no", "1", "<<"]}"#, true),
            ("[1.10, 123456789012345678901234567890]", true),
            (r#"{"<<": {"a": 1}}"#, true),
            ("1e3", false),
            (r#""\u0041""#, false),
        ] {
            assert_eq!(is_exact(&Document::new(text).expect("JSON")), exact, "{text}");
        }
    }
}
