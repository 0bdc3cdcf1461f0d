//! URIs of schemas (RFC 3986) and JSON Pointers (RFC 6901).

use domain::{SchemaName, SchemaVersion};
use jsonschema::Uri;
use percent_encoding::percent_decode_str;

/// The URI of a document without `$id`.
const NO_ID: &str = "json-schema:///";

/// The initial base URI of a document.
pub(crate) fn document() -> String {
    NO_ID.to_owned()
}

/// The URI of another schema of the project. It contains `@`, which schema names cannot contain, so a plain name in
/// `$ref` never resolves to it by accident.
pub(crate) fn of(name: &SchemaName, version: SchemaVersion) -> String {
    format!("{NO_ID}{name}@{version}/")
}

/// Resolves `reference` against `base` and splits off the fragment; `None` if the URI is invalid.
pub(crate) fn resolve(base: &str, reference: &str) -> Option<(String, String)> {
    let base = Uri::parse(base).ok()?;
    let resolved = jsonschema::uri::resolve_against(&base, reference).ok()?;
    let (address, fragment) = resolved.as_str().split_once('#').unwrap_or((resolved.as_str(), ""));
    Some((address.to_owned(), percent_decode_str(fragment).decode_utf8().ok()?.into_owned()))
}

/// Appends a member name to a pointer.
pub(crate) fn join(pointer: &str, member: &str) -> String {
    format!("{pointer}/{}", member.replace('~', "~0").replace('/', "~1"))
}
