//! Parses the entity tags of configs, which clients send in headers and in the operations of a transaction.

use domain::{LayerTag, Precondition, Revision, Version};

/// What a client expects a resource to be.
pub(crate) enum Match {
    Any,
    Version(u64),
    /// The tag of an effective document, such as `"7.1042"`.
    Tag(LayerTag),
}

impl From<Match> for Precondition {
    fn from(expected: Match) -> Self {
        match expected {
            Match::Any => Self::Present,
            Match::Version(version) => Self::Version(Version(version)),
            Match::Tag(tag) => Self::Tag(tag),
        }
    }
}

/// Parses an entity tag of a config, such as `"7"` or `"7.1042"`.
pub(crate) fn entity_tag(text: &str) -> Option<Precondition> {
    matched(text).map(Into::into)
}

pub(crate) fn matched(tag: &str) -> Option<Match> {
    unquoted(tag)
        .map(Match::Version)
        .or_else(|| layer_tag(tag).or_else(|| candidate_tag(tag)).map(Match::Tag))
}

/// Parses the tag of a candidate, such as `"7-c1042"`, as a tag that matches no stable config. A write that is based on
/// a candidate thus fails its precondition.
fn candidate_tag(tag: &str) -> Option<LayerTag> {
    let found = layer_tag(&tag.replacen("-c", ".", 1))?;
    Some(LayerTag { revision: Revision(u64::MAX), ..found })
}

/// Parses the tag of an effective document, such as `"7.1042"`.
fn layer_tag(tag: &str) -> Option<LayerTag> {
    let (version, revision) = tag.strip_prefix('"')?.strip_suffix('"')?.split_once('.')?;
    let number = |digits: &str| unquoted(&format!("\"{digits}\""));
    Some(LayerTag { version: Version(number(version)?), revision: Revision(number(revision)?) })
}

/// Parses a tag such as `"7"`. Tags are compared as text, so `"07"` is not a version.
pub(crate) fn unquoted(tag: &str) -> Option<u64> {
    let digits = tag.strip_prefix('"')?.strip_suffix('"')?;
    let canonical = digits == "0" || !digits.starts_with('0');
    digits.parse().ok().filter(|_| canonical && digits.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tag_has_no_leading_zeros() {
        let tag = LayerTag { version: Version(0), revision: Revision(42) };
        assert_eq!((layer_tag("\"0.42\""), unquoted("\"0.42\"")), (Some(tag), None));
        for other in ["\"0.042\"", "\"0.\"", "\".42\"", "\"1.2.3\"", "0.42"] {
            assert_eq!(layer_tag(other), None, "{other}");
        }
        assert_eq!((unquoted("\"0\""), unquoted("\"10\"")), (Some(0), Some(10)));
        for other in ["\"01\"", "\"+1\"", "\" 1\"", "\"1 \"", "\"\"", "\"1", "1", "\"18446744073709551616\""]
        {
            assert_eq!(unquoted(other), None, "{other}");
        }
    }
}
