//! Media types of bodies.

/// JSON Merge Patch (RFC 7396).
pub(crate) const MERGE_PATCH: &str = "application/merge-patch+json";
/// JSON Patch (RFC 6902).
pub(crate) const JSON_PATCH: &str = "application/json-patch+json";
/// One JSON object on each line.
pub(crate) const NDJSON: &str = "application/x-ndjson";
/// A file of bytes. Exports and imports have this type too, because client generators do not know [`NDJSON`].
pub(crate) const OCTET_STREAM: &str = "application/octet-stream";

/// Whether a `Content-Type` has this media type, ignoring parameters.
pub(crate) fn is_media_type(content_type: &str, expected: &str) -> bool {
    content_type.split(';').next().unwrap_or_default().trim().eq_ignore_ascii_case(expected)
}
