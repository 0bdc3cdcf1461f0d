//! Parsing the text of a document: one JSON value of limited depth and size, without duplicate members.
//!
//! The text is stored as written except for insignificant white space, so numbers and escapes are returned
//! unchanged. The content is validated by schemas, not here.

use crate::error::DocumentFault;
use domain::Content;
use domain::limits::{DOCUMENT_BYTES_MAX, NESTING_MAX};
use exact_json::CompactError;

/// Checks `text` and removes insignificant white space. `field` names the text in errors.
pub fn compact(field: &'static str, text: &str, bytes_max: usize) -> Result<Content, DocumentFault> {
    let compacted = exact_json::compact(text, NESTING_MAX).map_err(|error| match error {
        CompactError::TooDeep => DocumentFault::TooDeep { field },
        CompactError::Syntax(message) => DocumentFault::Syntax { field, message },
    })?;
    if compacted.len() > bytes_max {
        return Err(DocumentFault::TooLarge { field, bytes: compacted.len(), bytes_max });
    }
    Content::from_compact(&compacted).map_err(|error| DocumentFault::TooLarge {
        field,
        bytes: error.bytes,
        bytes_max: DOCUMENT_BYTES_MAX,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_field_and_the_limit() {
        let check = |text: &str, expected: &str| {
            let fault = compact("content", text, 100).expect_err("no document");
            assert_eq!(fault.to_string(), expected);
        };
        check("[1,", "content is not valid JSON: EOF while parsing a value at line 1 column 3");
        check(&("[".repeat(65) + &"]".repeat(65)), "content is nested deeper than 64 levels");
        check(&format!("\"{}\"", "x".repeat(99)), "content has 101 bytes, at most 100 are allowed");
        assert!(compact("content", &format!(" \"{}\" ", "x".repeat(98)), 100).is_ok());
    }
}
