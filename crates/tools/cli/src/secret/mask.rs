//! Replaces secrets in text for users.

use crate::output::compact;
use exact_json::{JsonNode, PasswordMask};
use guardian_client::api::{CIPHERTEXT_PREFIX, Document};
use guardian_toolkit::document::{Leaf, leaves};
use std::collections::{BTreeMap, BTreeSet};

/// The values that a diff must not show, besides ciphertext and the values that it replaces or is replaced by.
#[derive(Clone, Debug, Default)]
pub struct DiffMask {
    /// The pointers at which the new document will be sealed.
    pub sealed: BTreeSet<String>,
    /// Pointers of values that stay plaintext on the server, but do not belong in a log.
    pub hidden: BTreeSet<String>,
    /// The key, if the documents are those of a config. The values that look like its passwords are hidden too.
    pub key: Option<String>,
}

impl DiffMask {
    /// Replaces the values in both sides of a diff. A changed value still differs afterwards.
    pub fn apply<'a>(&self, before: Option<&mut JsonNode<'a>>, after: Option<&mut JsonNode<'a>>) {
        self.apply_at("", before, after);
    }

    fn apply_at<'a>(
        &self,
        pointer: &str,
        before: Option<&mut JsonNode<'a>>,
        after: Option<&mut JsonNode<'a>>,
    ) {
        let is_sealed =
            |node: Option<&JsonNode<'_>>| matches!(node, Some(JsonNode::Scalar(json)) if is_ciphertext(json));
        let was_secret = is_sealed(before.as_deref());
        let is_secret = is_sealed(after.as_deref()) || self.sealed.contains(pointer);

        if !was_secret && !is_secret && !self.hidden.contains(pointer) {
            let mut old = parts(before);
            for (token, new) in parts(after) {
                self.apply_at(&format!("{pointer}/{token}"), old.remove(&token), Some(new));
            }
            for (token, old) in old {
                self.apply_at(&format!("{pointer}/{token}"), Some(old), None);
            }
            return;
        }

        // In a layer, `null` removes the value.
        let before = before.filter(|node| !node.is_null());
        let after = after.filter(|node| !node.is_null());
        let differs = matches!((&before, &after), (Some(old), Some(new)) if old.text() != new.text());
        if let Some(before) = before {
            *before = label(was_secret, false);
        }
        if let Some(after) = after {
            *after = label(is_secret, differs && was_secret == is_secret);
        }
    }
}

fn label<'a>(is_secret: bool, is_changed: bool) -> JsonNode<'a> {
    JsonNode::Scalar(match (is_secret, is_changed) {
        (true, false) => r#""(secret)""#,
        (true, true) => r#""(secret changed)""#,
        (false, false) => r#""(hidden)""#,
        (false, true) => r#""(hidden, changed)""#,
    })
}

/// The values inside a value, by their token in a pointer.
fn parts<'n, 'a>(node: Option<&'n mut JsonNode<'a>>) -> BTreeMap<String, &'n mut JsonNode<'a>> {
    let Some(node) = node else { return BTreeMap::new() };
    match node {
        JsonNode::Object(members) => members
            .iter_mut()
            .map(|member| (member.name().replace('~', "~0").replace('/', "~1"), &mut member.value))
            .collect(),
        JsonNode::Array(items) => {
            items.iter_mut().enumerate().map(|(at, item)| (at.to_string(), item)).collect()
        }
        JsonNode::Scalar(_) => BTreeMap::new(),
    }
}

/// Whether a JSON text is ciphertext.
pub fn is_ciphertext(json: &str) -> bool {
    json.strip_prefix('"').is_some_and(|text| text.starts_with(CIPHERTEXT_PREFIX))
}

/// The pointers of the ciphertexts in a document that came without the list of its secrets.
pub fn sealed_pointers(document: &Document) -> Vec<String> {
    if !document.as_str().contains(CIPHERTEXT_PREFIX) {
        return Vec::new();
    }
    leaves(document, false).iter().filter(|leaf| is_ciphertext(&leaf.json)).map(Leaf::pointer).collect()
}

/// Hides what looks like a password in a config, or in a member with this name.
pub fn passwords(key: &str) -> PasswordMask<'_> {
    PasswordMask { key, ciphertext_prefix: CIPHERTEXT_PREFIX }
}

/// A JSON text without its passwords.
pub fn without_passwords(key: &str, json: &str) -> String {
    exact_json::parse(&compact(json)).map_or_default(|document| passwords(key).document(&document))
}

/// A JSON text, which may be cut off, with `(secret)` in place of each ciphertext.
pub fn masked(json: &str) -> String {
    let mut parts = json.split(CIPHERTEXT_PREFIX);
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        text.push_str("(secret)");
        text.push_str(part.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_'));
    }
    text
}
