//! The difference between two versions of a config.

use crate::error::Error;
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{CIPHERTEXT_PREFIX, Content, SecretPlace, Version};
use exact_json::{DiffSide, JsonChange, JsonNode, PasswordMask, changes, parse, replacement, unified};

/// What the text of a diff shows for a secret, for a changed one, and for the value that a secret replaces.
pub(crate) const MASKS: [&str; 3] = [r#""(secret)""#, r#""(secret changed)""#, r#""(hidden)""#];

/// What an earlier version shows for plaintext at a pointer that was sealed since. Clients take it for ciphertext.
pub(crate) const WITHHELD: &str = r#""guardian:secret:v1:withheld""#;

/// Two versions of a config to compare.
#[derive(Clone, Debug)]
pub struct Versions {
    /// The key; `None` if the documents are not those of a config, so that no value counts as a password.
    pub key: Option<String>,
    /// The earlier version; 0 means before the first.
    pub from: Version,
    /// Its document; `None` for version 0 and for a deletion.
    pub from_content: Option<Content>,
    /// The later version; 0 means before the first.
    pub to: Version,
    /// Its document; `None` for version 0 and for a deletion.
    pub to_content: Option<Content>,
}

/// The difference between two versions.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Difference {
    /// The operations that turn the first document into the second. A missing document counts as `null`.
    pub patch: Vec<JsonChange>,
    /// The difference as a unified diff, without secrets and passwords; empty if no line differs.
    pub text: String,
    /// Whether the text was truncated.
    pub truncated: bool,
}

/// A document to compare.
#[derive(Clone, Debug)]
pub struct ComparedDocument<'a> {
    /// The title in the unified diff.
    pub title: String,
    /// The document; `None` if there is none.
    pub content: Option<&'a Content>,
}

/// Compares two versions. Runs synchronously and takes up to a second for large documents.
pub fn difference(versions: &Versions) -> Result<Difference, Error> {
    let Versions { key, from, from_content, to, to_content } = versions;
    let document =
        |version: Version, content| ComparedDocument { title: format!("version {version}"), content };
    difference_between(
        key.as_deref(),
        document(*from, from_content.as_ref()),
        document(*to, to_content.as_ref()),
    )
}

/// Compares two documents, which are those of a config if there is a key. Blocks for up to a second if they are large.
pub fn difference_between(
    key: Option<&str>,
    first: ComparedDocument<'_>,
    second: ComparedDocument<'_>,
) -> Result<Difference, Error> {
    let from = read(first.content)?;
    let to = read(second.content)?;
    let patch = match (&from, &to) {
        (Some(from), Some(to)) => changes(from, to, DOCUMENT_BYTES_MAX),
        (None, None) => Vec::new(),
        // Even if the document is `null`, its creation or deletion is a difference.
        (None, Some(to)) => vec![replacement(to)],
        (Some(_), None) => vec![replacement(&JsonNode::null())],
    };

    let (from, to) = masked([(from, first.content), (to, second.content)]);
    let shown = key.map(|key| without_passwords(key, from.as_ref(), to.as_ref()));
    let (from, to) = match &shown {
        Some((from, to)) => (from.as_deref().and_then(parse), to.as_deref().and_then(parse)),
        None => (from, to),
    };
    let (text, truncated) = unified(&side(first.title, from.as_ref()), &side(second.title, to.as_ref()));
    Ok(Difference { patch, text, truncated })
}

/// The texts of two documents as a diff shows them, with words in place of their ciphertext and their passwords.
pub(crate) fn masked_documents(
    key: &str,
    first: Option<&Content>,
    second: Option<&Content>,
) -> Result<(Option<String>, Option<String>), Error> {
    let (from, to) = masked([(read(first)?, first), (read(second)?, second)]);
    Ok(without_passwords(key, from.as_ref(), to.as_ref()))
}

/// Hides the passwords of a config where its values are shown without being asked for.
pub(crate) fn password_mask(key: &str) -> PasswordMask<'_> {
    PasswordMask { key, ciphertext_prefix: CIPHERTEXT_PREFIX }
}

fn without_passwords(
    key: &str,
    from: Option<&JsonNode<'_>>,
    to: Option<&JsonNode<'_>>,
) -> (Option<String>, Option<String>) {
    let mask = password_mask(key);
    (from.map(|from| mask.document(from)), to.map(|to| mask.after(from, to)))
}

/// The two documents with words in place of their ciphertext.
fn masked<'a>(
    [(mut from, first), (mut to, second)]: [(Option<JsonNode<'a>>, Option<&Content>); 2],
) -> (Option<JsonNode<'a>>, Option<JsonNode<'a>>) {
    let [secret, changed, hidden] = MASKS;
    let mut before = first.map_or(&[][..], Content::secrets).to_vec();
    let after = second.map_or(&[][..], Content::secrets);
    // A withheld value was no secret yet, so ciphertext in its place shows that it was sealed, not that it has changed.
    before.retain(|SecretPlace { pointer, .. }| {
        let is_withheld = |document: Option<&JsonNode<'_>>| {
            matches!(document.map(|document| document.place(pointer)), Some(Ok(JsonNode::Scalar(WITHHELD))))
        };
        !is_withheld(from.as_ref())
            || is_withheld(to.as_ref())
            || after.iter().all(|new| new.pointer != *pointer)
    });

    if let Some(to) = &mut to {
        for place in after {
            let text = |document: &JsonNode<'_>| document.place(&place.pointer).ok().map(JsonNode::text);
            let is_changed = before.iter().any(|old| old.pointer == place.pointer)
                && from.as_ref().and_then(text) != text(to);
            to.set_place(&place.pointer, JsonNode::Scalar(if is_changed { changed } else { secret }));
        }
    }

    if let Some(from) = &mut from {
        for place in &before {
            from.set_place(&place.pointer, JsonNode::Scalar(secret));
        }
        // Reviews and logs of pipelines should not spread a password while it is being sealed.
        for place in after.iter().filter(|new| before.iter().all(|old| old.pointer != new.pointer)) {
            if from.place(&place.pointer).is_ok() {
                from.set_place(&place.pointer, JsonNode::Scalar(hidden));
            }
        }
    }
    (from, to)
}

fn read(content: Option<&Content>) -> Result<Option<JsonNode<'_>>, Error> {
    let unreadable = || Error::Internal("a document is not JSON".into());
    content.map(|content| parse(content.as_str()).ok_or_else(unreadable)).transpose()
}

fn side<'a>(title: String, document: Option<&'a JsonNode<'a>>) -> DiffSide<'a> {
    let title = if document.is_some() { title } else { format!("{title} (no document)") };
    DiffSide { title, document }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::documents::compact;
    use domain::limits::NESTING_MAX;
    use serde_json::Value;

    fn versions(from: Option<&str>, to: Option<&str>) -> Versions {
        let content = |text: Option<&str>| {
            text.map(|text| compact("test", text, DOCUMENT_BYTES_MAX).expect("a document"))
        };
        Versions {
            key: Some("a".to_owned()),
            from: Version(1),
            from_content: content(from),
            to: Version(2),
            to_content: content(to),
        }
    }

    /// The patch as JSON text, and the unified diff.
    fn differs(from: Option<&str>, to: Option<&str>) -> (String, String) {
        let diff = difference(&versions(from, to)).expect("documents");
        (patch_text(&diff.patch), diff.text)
    }

    fn patch_text(changes: &[JsonChange]) -> String {
        let operation = |change: &JsonChange| {
            let value = change.value.as_ref().map_or_default(|value| format!(",\"value\":{value}"));
            format!("{{\"op\":\"{}\",\"path\":{}{value}}}", change.op, Value::from(change.path.as_str()))
        };
        format!("[{}]", changes.iter().map(operation).collect::<Vec<_>>().join(","))
    }

    #[test]
    fn differences_are_small_and_exact() {
        let (patch, text) =
            differs(Some(r#"{"a":1,"b":[1,2,3],"c":"x"}"#), Some(r#"{"a":1,"b":[1,3],"d":true}"#));
        assert_eq!(
            patch,
            r#"[{"op":"remove","path":"/b/1"},{"op":"remove","path":"/c"},{"op":"add","path":"/d","value":true}]"#
        );
        let expected = "--- version 1\n+++ version 2\n@@ -2,8 +2,7 @@\n   \"a\": 1,\n   \"b\": [\n     1,\n-    2,\n     \
                        3\n   ],\n-  \"c\": \"x\"\n+  \"d\": true\n }\n";
        assert_eq!(text, expected);
        let (patch, _) = differs(Some(r#"{"a/b":{"m~n":1}}"#), Some(r#"{"a/b":{"m~n":2}}"#));
        assert_eq!(patch, r#"[{"op":"replace","path":"/a~1b/m~0n","value":2}]"#);
        assert_eq!(differs(Some("{}"), Some("{}")), ("[]".to_owned(), String::new()));
    }

    #[test]
    fn the_text_has_no_password() {
        let (_, text) = differs(Some(r#""requirepass hunter2\n""#), Some(r#""requirepass hunter3\n""#));
        assert!(
            text.ends_with("-\"requirepass (hidden)\\n\"\n+\"requirepass (hidden, changed)\\n\"\n"),
            "{text}"
        );
    }

    #[test]
    fn every_difference_is_reported() {
        for (from, to) in [
            ("1.0", "1.10"),
            ("1", "1.0"),
            ("18446744073709551616", "18446744073709551617"),
            ("9007199254740992", "9007199254740993"),
            ("-0", "0"),
            (r#""\u00e9""#, r#""é""#),
            ("null", "false"),
            ("{}", "[]"),
        ] {
            let (patch, text) = differs(Some(&format!("{{\"n\":{from}}}")), Some(&format!("{{\"n\":{to}}}")));
            assert_eq!(patch, format!(r#"[{{"op":"replace","path":"/n","value":{to}}}]"#));
            assert!(!text.is_empty());
        }
        // No operation changes the order of members, but the unified diff shows it.
        let (patch, text) = differs(Some(r#"{"a":1,"b":2}"#), Some(r#"{"b":2,"a":1}"#));
        assert_eq!(patch, "[]");
        assert!(text.contains("-  \"a\": 1,\n"), "{text}");
    }

    #[test]
    fn a_document_that_does_not_exist_counts_as_null() {
        let (patch, text) = differs(None, Some("[1]"));
        assert_eq!(patch, r#"[{"op":"replace","path":"","value":[1]}]"#);
        assert_eq!(text, "--- version 1 (no document)\n+++ version 2\n@@ -0,0 +1,3 @@\n+[\n+  1\n+]\n");
        assert_eq!(differs(Some("[1]"), None).0, r#"[{"op":"replace","path":"","value":null}]"#);
        // Creating or deleting a document is a difference, even if the document is `null`.
        assert_eq!(differs(None, Some("null")).0, r#"[{"op":"replace","path":"","value":null}]"#);
        assert_eq!(differs(None, None), ("[]".to_owned(), String::new()));
    }

    /// Without the limits, long paths with many members or deeply nested documents would exhaust the memory.
    #[test]
    fn large_differences_are_truncated() {
        let members = |n: usize| (0..2000).map(|m| format!("\"{m}\":{n}")).collect::<Vec<_>>().join(",");
        let long = |n| format!("{{\"{}\":{{{}}}}}", "k".repeat(500_000), members(n));
        let (patch, text) = differs(Some(&long(1)), Some(&long(2)));
        assert!(patch.starts_with(r#"[{"op":"replace","path":"","value":"#), "{}", &patch[..80]);
        assert!(text.len() <= DOCUMENT_BYTES_MAX);
        let deep = |n: usize| {
            let inner = vec![n.to_string(); 200_000].join(",");
            format!("{}{inner}{}", "[".repeat(NESTING_MAX), "]".repeat(NESTING_MAX))
        };
        let diff = difference(&versions(Some(&deep(1)), Some(&deep(2)))).expect("documents");
        assert!(diff.truncated && diff.text.len() <= DOCUMENT_BYTES_MAX && diff.text.ends_with('\n'));
    }
}
