//! Small parts of the document that several steps build.

use utoipa::openapi::RefOr;
use utoipa::openapi::header::{Header, HeaderBuilder};
use utoipa::openapi::schema::{ObjectBuilder, Type};

pub(super) const RETRY_ADVICE: &str = "Where or when a retry can succeed: `next-node`, `later` or `never`";

/// The word with its first letter in upper case.
pub(super) fn capitalised(word: &str) -> String {
    let mut letters = word.chars();
    letters.next().map_or_default(|first| first.to_ascii_uppercase().to_string() + letters.as_str())
}

pub(super) fn header(description: &str, kind: Type) -> RefOr<Header> {
    let schema = ObjectBuilder::new().schema_type(kind).build();
    HeaderBuilder::new().schema(Some(schema)).description(Some(description)).build().into()
}
