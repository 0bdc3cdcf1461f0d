//! JSON Merge Patch (RFC 7396).

use crate::node::Compare;
use crate::{JsonMember, JsonNode};
use std::collections::{BTreeMap, BTreeSet};

/// Applies a merge patch. Existing members keep their order and text; new ones are appended.
pub fn merge<'a>(target: JsonNode<'a>, patch: JsonNode<'a>) -> JsonNode<'a> {
    let JsonNode::Object(changes) = patch else { return patch };
    let members = match target {
        JsonNode::Object(members) => members,
        JsonNode::Scalar(_) | JsonNode::Array(_) => Vec::new(),
    };
    let places: BTreeMap<String, usize> =
        members.iter().enumerate().map(|(at, member)| (member.name().into_owned(), at)).collect();
    let mut members: Vec<Option<JsonMember<'a>>> = members.into_iter().map(Some).collect();
    for JsonMember { written, value } in changes {
        let change = JsonMember { written, value: JsonNode::null() };
        let place = places.get(change.name().as_ref()).copied();
        let earlier = place.and_then(|at| members[at].take());
        if value.is_null() {
            continue;
        }
        match (place, earlier) {
            (Some(at), Some(earlier)) => {
                members[at] = Some(JsonMember { value: merge(earlier.value, value), ..earlier });
            }
            _ => members.push(Some(JsonMember { value: merge(JsonNode::null(), value), ..change })),
        }
    }
    JsonNode::Object(members.into_iter().flatten().collect())
}

/// The merge patch that turns one value into another. The order of members is ignored.
///
/// `None` if no merge patch can do this, because a merge patch cannot set a member to `null`.
pub fn merge_patch<'a>(from: &JsonNode<'a>, to: &JsonNode<'a>) -> Option<JsonNode<'a>> {
    let JsonNode::Object(new) = to else { return Some(to.clone()) };
    let old: &[JsonMember<'a>] = if let JsonNode::Object(members) = from { members } else { &[] };
    let old: BTreeMap<_, _> = old.iter().map(|member| (member.name(), member)).collect();
    let mut changes = Vec::new();
    for member in new {
        let earlier = old.get(&member.name()).map(|earlier| &earlier.value);
        if earlier.is_some_and(|earlier| earlier.same(&member.value, Compare::Text)) {
            continue;
        }
        if member.value.is_null() {
            return None;
        }
        let value = merge_patch(earlier.unwrap_or(&JsonNode::null()), &member.value)?;
        changes.push(JsonMember { written: member.written.clone(), value });
    }
    let new_names: BTreeSet<_> = new.iter().map(JsonMember::name).collect();
    let removed = old.iter().filter(|(name, _)| !new_names.contains(*name));
    changes.extend(
        removed.map(|(_, member)| JsonMember { written: member.written.clone(), value: JsonNode::null() }),
    );
    Some(JsonNode::Object(changes))
}

/// The merge patch that has the effect of `first` followed by `second` on every target.
///
/// `None` if no such merge patch exists. This happens if `first` sets a member to a non-object value and `second` sets
/// the same member to an object. Applied in turn, they discard the member's old content. A single patch with that
/// object would merge it into the old content instead.
pub fn compose<'a>(first: JsonNode<'a>, second: JsonNode<'a>) -> Option<JsonNode<'a>> {
    let changes = match second {
        JsonNode::Object(changes) => changes,
        other => return Some(other),
    };
    let JsonNode::Object(mut members) = first else { return None };
    let places: BTreeMap<String, usize> =
        members.iter().enumerate().map(|(at, member)| (member.name().into_owned(), at)).collect();
    for change in changes {
        let place = places.get(change.name().as_ref()).copied();
        match place {
            Some(at) => {
                let earlier = std::mem::replace(&mut members[at].value, JsonNode::null());
                members[at].value = compose(earlier, change.value)?;
            }
            None => members.push(change),
        }
    }
    Some(JsonNode::Object(members))
}
