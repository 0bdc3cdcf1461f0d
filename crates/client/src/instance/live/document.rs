//! A config as the live layer holds it: its text, which all copies share, and whether it is a flag.

use crate::flag::FLAG_SCHEMA;
use guardian_api::{Document, SchemaRefBody};
use serde::de::IgnoredAny;
use std::collections::BTreeMap;
use std::ops::Deref;
use std::ptr;

const KEY_BYTES_MAX: usize = 255;

pub(super) type LiveDocuments = BTreeMap<String, LiveDocument>;

#[derive(Clone)]
pub(super) struct LiveDocument {
    content: Document,
    pub(super) is_flag: bool,
}

impl LiveDocument {
    pub(super) fn new(content: Document, is_flag: bool) -> Self {
        Self { content, is_flag }
    }

    pub(super) fn with_schema(content: Document, schema: Option<&SchemaRefBody>) -> Self {
        Self::new(content, schema.is_some_and(|schema| schema.name == FLAG_SCHEMA))
    }

    /// Where no schema is known, an object with `state` and `variants` is a flag.
    pub(super) fn by_shape(content: Document) -> Self {
        let members = content.parse::<BTreeMap<String, Option<IgnoredAny>>>().unwrap_or_default();
        Self::new(content, members.contains_key("state") && members.contains_key("variants"))
    }

    /// Reads no text that both share.
    pub(super) fn is_same_text(left: Option<&Self>, right: Option<&Self>) -> bool {
        match (left, right) {
            (Some(left), Some(right)) => {
                ptr::eq(left.as_str(), right.as_str()) || left.as_str() == right.as_str()
            }
            _ => left.is_none() && right.is_none(),
        }
    }
}

impl PartialEq for LiveDocument {
    fn eq(&self, other: &Self) -> bool {
        self.is_flag == other.is_flag
            && self.secrets() == other.secrets()
            && Self::is_same_text(Some(self), Some(other))
    }
}

impl Deref for LiveDocument {
    type Target = Document;

    fn deref(&self) -> &Document {
        &self.content
    }
}

/// Whether the config is a flag in `newest`, or was one if it is deleted there.
pub(super) fn is_flag_change(key: &str, old: &LiveDocuments, newest: &LiveDocuments) -> bool {
    newest.get(key).or_else(|| old.get(key)).is_some_and(|document| document.is_flag)
}

/// The documents with the flags of `newest`. A refused config must not hold back a kill switch.
pub(super) fn with_newest_flags(documents: &LiveDocuments, newest: &LiveDocuments) -> LiveDocuments {
    let others = documents.iter().filter(|(key, _)| !is_flag_change(key, documents, newest));
    let flags = newest.iter().filter(|(_, document)| document.is_flag);
    others.chain(flags).map(|(key, document)| (key.clone(), document.clone())).collect()
}

/// A server refuses a whole report that names anything else as a key.
pub(super) fn is_key(text: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric();
    let is_segment = |segment: &str| {
        segment.starts_with(is_plain)
            && segment.ends_with(is_plain)
            && segment.chars().all(|c| is_plain(c) || "._:@+~-".contains(c))
    };
    text.len() <= KEY_BYTES_MAX && text.split('/').all(is_segment)
}
