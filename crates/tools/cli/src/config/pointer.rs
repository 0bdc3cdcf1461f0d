//! Puts a value into a document at a JSON Pointer (RFC 6901). The text of all other values stays unchanged.

use exact_json::{JsonMember, JsonNode};
use std::borrow::Cow;

/// A pointer to a part of a document, never to the whole.
#[derive(Clone, Debug)]
pub struct PartPointer {
    pub text: String,
    names: Vec<String>,
}

impl PartPointer {
    /// Parses an argument.
    pub fn parse(text: &str) -> Result<Self, String> {
        let Some(rest) = text.strip_prefix('/') else {
            return Err("a pointer begins with /, and has a / between names, as in /db/pool".to_owned());
        };
        if !rest.split('~').skip(1).all(|after| after.starts_with(['0', '1'])) {
            return Err("in a name, write ~ as ~0, and / as ~1".to_owned());
        }
        let names: Vec<String> =
            rest.split('/').map(|name| name.replace("~1", "/").replace("~0", "~")).collect();
        if names.len() > exact_json::NESTING_MAX {
            return Err("no document is nested this deeply".to_owned());
        }
        Ok(Self { text: text.to_owned(), names })
    }

    /// The document with the value at this pointer. Creates missing parents; `-` appends to a list.
    pub fn put<'a>(
        &self,
        document: Option<JsonNode<'a>>,
        value: JsonNode<'a>,
    ) -> Result<JsonNode<'a>, String> {
        self.put_from(0, document, value)
    }

    fn put_from<'a>(
        &self,
        depth: usize,
        node: Option<JsonNode<'a>>,
        value: JsonNode<'a>,
    ) -> Result<JsonNode<'a>, String> {
        let Some(name) = self.names.get(depth) else { return Ok(value) };
        let node = match (node, name.as_str()) {
            (Some(node), _) => node,
            (None, "-") => JsonNode::Array(Vec::new()),
            (None, "0") => {
                let parent = self.parent(depth);
                return Err(format!(
                    "{parent} does not exist, and may be a list or an object; - begins a list"
                ));
            }
            (None, _) => JsonNode::Object(Vec::new()),
        };

        match node {
            JsonNode::Object(mut members) => {
                match members.iter_mut().find(|member| member.name() == name.as_str()) {
                    Some(old) => old.value = self.put_from(depth + 1, Some(take(&mut old.value)), value)?,
                    None => members.push(member(name, self.put_from(depth + 1, None, value)?)),
                }
                Ok(JsonNode::Object(members))
            }
            JsonNode::Array(mut items) => {
                let length = items.len();
                // RFC 6901 allows no sign and no leading zero in an index, but `parse` accepts both.
                let index = name.parse::<usize>().ok().filter(|index| index.to_string() == *name);
                let Some(index) = index.or((name == "-").then_some(length)).filter(|index| *index <= length)
                else {
                    let parent = self.parent(depth);
                    return Err(format!(
                        "{parent} is a list of length {length}, and has no item `{name}`; - appends"
                    ));
                };
                match items.get_mut(index) {
                    Some(old) => *old = self.put_from(depth + 1, Some(take(old)), value)?,
                    None => items.push(self.put_from(depth + 1, None, value)?),
                }
                Ok(JsonNode::Array(items))
            }
            JsonNode::Scalar(_) => Err(format!("{} is neither an object nor a list", self.parent(depth))),
        }
    }

    /// The merge patch (RFC 7396) that turns `old` into `new`, which differ only at this pointer. A merge patch replaces
    /// a list as a whole; the second result is the pointer of such a list.
    pub fn merge_patch<'a>(
        &self,
        old: &JsonNode<'a>,
        new: &JsonNode<'a>,
    ) -> Result<(JsonNode<'a>, Option<String>), String> {
        let mut old = Some(old);
        let mut new = new;
        let mut depth = 0;
        while let Some(name) = self.names.get(depth)
            && let Some(inner) = child(new, name)
        {
            old = old.and_then(|old| child(old, name));
            new = inner;
            depth += 1;
        }
        if depth == 0 {
            return Err("the inherited document is a list, which a layer cannot change in part".to_owned());
        }
        let patch = replacement(old, new).ok_or("a layer that merges cannot set a member to null")?;
        let wrap = |inner, name: &String| JsonNode::Object(vec![member(name, inner)]);
        let list = (depth < self.names.len()).then(|| self.parent(depth));
        Ok((self.names[..depth].iter().rfold(patch, wrap), list))
    }

    /// The first `depth` names, for a message.
    fn parent(&self, depth: usize) -> String {
        if depth == 0 {
            return "the document".to_owned();
        }
        self.text.split('/').take(depth + 1).collect::<Vec<_>>().join("/")
    }
}

/// Removes each value from a layer that is not an object where a patch has one. Such a value, `null` for example, covers
/// what the base has there. Returns whether there was any.
pub fn uncover(layer: &mut JsonNode<'_>, patch: &JsonNode<'_>) -> bool {
    let JsonNode::Object(members) = layer else { return false };
    let mut found = false;
    members.retain_mut(|member| {
        let Some(inner @ JsonNode::Object(_)) = child(patch, &member.name()) else { return true };
        let is_object = matches!(member.value, JsonNode::Object(_));
        found |= !is_object || uncover(&mut member.value, inner);
        is_object
    });
    found
}

/// The merge patch that sets all of `new` and removes the rest of `old`; `None` if a member of `new` is `null`.
fn replacement<'a>(old: Option<&JsonNode<'a>>, new: &JsonNode<'a>) -> Option<JsonNode<'a>> {
    let JsonNode::Object(members) = new else { return (!new.is_null()).then(|| new.clone()) };
    let mut patch = Vec::new();
    for kept in members {
        let value = replacement(old.and_then(|old| child(old, &kept.name())), &kept.value)?;
        patch.push(JsonMember { written: kept.written.clone(), value });
    }
    if let Some(JsonNode::Object(members)) = old {
        let removed = members.iter().filter(|member| child(new, &member.name()).is_none());
        patch.extend(
            removed.map(|member| JsonMember { written: member.written.clone(), value: JsonNode::null() }),
        );
    }
    Some(JsonNode::Object(patch))
}

/// The member of an object.
fn child<'n, 'a>(node: &'n JsonNode<'a>, name: &str) -> Option<&'n JsonNode<'a>> {
    let JsonNode::Object(members) = node else { return None };
    members.iter().find(|member| member.name() == name).map(|member| &member.value)
}

fn member<'a>(name: &str, value: JsonNode<'a>) -> JsonMember<'a> {
    JsonMember { written: Cow::Owned(serde_json::Value::from(name).to_string()), value }
}

fn take<'a>(node: &mut JsonNode<'a>) -> JsonNode<'a> {
    std::mem::replace(node, JsonNode::null())
}
