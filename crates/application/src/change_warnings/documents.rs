//! The warnings that follow from one effective document before and after a change. None of them quotes a value.

use super::stack::EditedStack;
use super::targeting::{flag_warnings, segment_warnings};
use super::words::{ShortList, place_name};
use crate::commit::{ChangeWarning, WarningCode};
use domain::{CIPHERTEXT_PREFIX, ConfigId, Content, SecretPlace, is_within};
use exact_json::{CommentSearch, JsonNode, JsonPlace, StringSuspicion, examine_string, parse, visit};
use flag_rules::{has_flag_shape, is_killed};
use std::collections::BTreeSet;

/// A shorter list may double without a warning.
const DOUBLED_ITEMS_MIN: usize = 20;

/// An effective document on one side of a change.
pub(super) struct ExaminedDocument<'a> {
    pub(super) root: JsonNode<'a>,
    secrets: &'a [SecretPlace],
    is_bound: bool,
    is_flag: bool,
    is_segment: bool,
}

impl<'a> ExaminedDocument<'a> {
    pub(super) fn new(content: Option<&'a Content>, stack: &EditedStack<'_>) -> Option<Self> {
        let content = content?;
        let root = parse(content.as_str())?;
        Some(Self {
            root,
            secrets: content.secrets(),
            is_bound: stack.is_bound,
            is_flag: stack.is_flag,
            is_segment: stack.is_segment,
        })
    }

    pub(super) fn is_killed(&self) -> bool {
        self.is_flag && is_killed(&self.root)
    }

    /// Whether no earlier document could lead to a warning about this one, so that none needs to be read.
    pub(super) fn is_unremarkable(&self, id: &ConfigId) -> bool {
        !self.is_segment
            && !is_blank(&self.root)
            && !has_notable_size(&self.root)
            && !has_flag_shape(&self.root)
            && self.plaintext_secrets(id, None).is_none()
    }

    /// Leaves out what was true of the earlier document too. `is_written` is false if the change is only inherited.
    pub(super) fn warnings(
        &self,
        id: &ConfigId,
        before: Option<&Self>,
        is_written: bool,
    ) -> Vec<ChangeWarning> {
        let mut warnings = match before {
            _ if self.is_flag => flag_warnings(
                &id.key,
                &self.root,
                before.filter(|before| before.is_flag).map(|before| &before.root),
            ),
            Some(before) => size_warnings(&before.root, &self.root),
            None => Vec::new(),
        };
        if self.is_segment {
            warnings.extend(segment_warnings(
                &self.root,
                before.filter(|before| before.is_segment).map(|before| &before.root),
            ));
        }
        if is_written && let Some(places) = self.plaintext_secrets(id, before) {
            let text = format!("{places}; every reader sees a value that is not stored as a secret");
            warnings.push((WarningCode::PlaintextSecret, text));
        }
        if is_written && self.is_unbound_flag() && !before.is_some_and(Self::is_unbound_flag) {
            let text =
                "this looks like a flag, but is not evaluated as one until it has the schema guardian.flag";
            warnings.push((WarningCode::UnboundFlag, text.to_owned()));
        }

        let ConfigId { environment, key, .. } = id;
        warnings
            .into_iter()
            .map(|(code, text)| ChangeWarning::new(code, format!("{environment}/{key}: {text}")).about(id))
            .collect()
    }

    pub(super) fn is_unbound_flag(&self) -> bool {
        !self.is_bound && has_flag_shape(&self.root)
    }

    /// The new values that look like secrets. A place that was secret stays so, unless it is unsealed on purpose.
    fn plaintext_secrets(&self, id: &ConfigId, before: Option<&Self>) -> Option<String> {
        let secrets = || self.secrets.iter().chain(before.into_iter().flat_map(|before| before.secrets));
        let mut places = ShortList::default();
        // In `{"name": …, "value": …}`, the first member names the second.
        let mut pair_name = None;
        visit(&self.root, before.map(|before| &before.root), &mut |place| {
            let named = pair_name.take().filter(|_| place.name == "value");
            if place.name == "name" {
                pair_name = place.scalars().next().map(String::from);
            }
            if !place.is_leaf() || place.other.is_some_and(|other| other.equals(place.value)) {
                return;
            }

            let own_name = if place.pointer.is_empty() { id.key.as_str() } else { place.name };
            let name = named.as_ref().map_or(own_name, String::as_str);
            let found = new_passwords(place, name);
            if !found.is_empty() && !secrets().any(|secret| is_within(place.pointer, &secret.pointer)) {
                for sentence in found {
                    places.push(sentence);
                }
            }
        });
        places.text()
    }
}

/// Describes a changed value that looks like a secret. Of a text, it describes the lines that the earlier text lacks.
fn new_passwords(place: JsonPlace<'_>, name: &str) -> Vec<String> {
    let is_document = place.pointer.is_empty();
    let mut found = Vec::new();

    for value in place.scalars().filter(|value| !value.starts_with(CIPHERTEXT_PREFIX)) {
        match examine_string(name, &value, is_document, CommentSearch::Skip) {
            StringSuspicion::Whole(reason) if reason.is_encrypted() => {}
            StringSuspicion::Whole(reason) => {
                return vec![format!("{} {}", place_name(place.pointer), reason.text())];
            }
            StringSuspicion::Lines(lines) => {
                found.extend(
                    lines.iter().map(|line| (line.number, line.reason, [line.lead, line.value].concat())),
                );
            }
        }
    }
    if found.is_empty() {
        return Vec::new();
    }

    let earlier = place.other.map(|value| JsonPlace { value, ..place });
    let earlier: Vec<_> = earlier.iter().flat_map(JsonPlace::scalars).collect();
    let known: BTreeSet<&str> = earlier.iter().flat_map(|text| text.lines()).collect();
    found.retain(|(_, _, text)| !text.lines().all(|line| known.contains(line)));

    let of_place = if is_document { String::new() } else { format!(" of {}", place_name(place.pointer)) };
    found.iter().map(|(number, reason, _)| format!("line {number}{of_place} {}", reason.text())).collect()
}

fn size_warnings(before: &JsonNode<'_>, after: &JsonNode<'_>) -> Vec<(WarningCode, String)> {
    if is_blank(after) && !is_blank(before) {
        return vec![(WarningCode::Emptied, "the document becomes empty".to_owned())];
    }
    let mut emptied = ShortList::default();
    let mut doubled = ShortList::default();
    // In a list of another length, the same index may be another item.
    let mut shifted: Option<String> = None;
    visit(after, Some(before), &mut |place| {
        let Some((old, new)) = place.other.and_then(item_count).zip(item_count(place.value)) else { return };
        if old == new || shifted.as_ref().is_some_and(|list| is_within(place.pointer, list)) {
            return;
        }
        if matches!(place.value, JsonNode::Array(_)) {
            shifted = Some(place.pointer.to_owned());
        }

        if new == 0 {
            emptied.push(format!("{} becomes empty", place_name(place.pointer)));
        } else if old >= DOUBLED_ITEMS_MIN && new >= 2 * old {
            doubled.push(format!("{} grows from {old} to {new} items", place_name(place.pointer)));
        }
    });
    let lists = [(WarningCode::Emptied, emptied), (WarningCode::Doubled, doubled)];
    lists.into_iter().filter_map(|(code, list)| Some((code, list.text()?))).collect()
}

/// Whether a list or an object in the value may have been emptied or doubled.
fn has_notable_size(node: &JsonNode<'_>) -> bool {
    let is_notable = |count: usize| count == 0 || count >= 2 * DOUBLED_ITEMS_MIN;
    match node {
        JsonNode::Scalar(_) => false,
        JsonNode::Array(items) => is_notable(items.len()) || items.iter().any(has_notable_size),
        JsonNode::Object(members) => {
            is_notable(members.len()) || members.iter().any(|member| has_notable_size(&member.value))
        }
    }
}

fn item_count(node: &JsonNode<'_>) -> Option<usize> {
    match node {
        JsonNode::Scalar(_) => None,
        JsonNode::Array(items) => Some(items.len()),
        JsonNode::Object(members) => Some(members.len()),
    }
}

fn is_blank(node: &JsonNode<'_>) -> bool {
    matches!(node, JsonNode::Scalar("null" | "\"\"")) || item_count(node) == Some(0)
}
