//! Values by the text of a JSON Pointer that leads through objects only.

use crate::node::{decoded, find, quoted};
use crate::pointer::{self, Pointer};
use crate::{JsonMember, JsonNode};

/// The reason why a pointer names no member.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum PlaceFault {
    /// The rule that the text breaks.
    Malformed(&'static str),
    InArray,
    Absent,
}

impl<'a> JsonNode<'a> {
    pub fn place(&self, pointer: &str) -> Result<&Self, PlaceFault> {
        let pointer = Pointer::parse(pointer).map_err(PlaceFault::Malformed)?;
        pointer.tokens().iter().try_fold(self, |node, token| match node {
            Self::Object(members) => Ok(find(members, token).ok_or(PlaceFault::Absent)?.1),
            Self::Array(_) => Err(PlaceFault::InArray),
            Self::Scalar(_) => Err(PlaceFault::Absent),
        })
    }

    /// Sets a value, with the objects that lead to it. Does nothing if something else than an object is in the way.
    pub fn set_place(&mut self, pointer: &str, value: JsonNode<'a>) {
        let Ok(pointer) = Pointer::parse(pointer) else { return };
        let mut node = self;
        for token in pointer.tokens() {
            let Self::Object(members) = node else { return };
            let at = find(members, token).map_or(members.len(), |(at, _)| at);
            if at == members.len() {
                members.push(JsonMember { written: quoted(token).into(), value: Self::Object(Vec::new()) });
            }
            node = &mut members[at].value;
        }
        *node = value;
    }

    /// Removes a member, if it exists.
    pub fn remove_place(&mut self, pointer: &str) {
        if self.place(pointer).is_ok()
            && let Ok(pointer) = Pointer::parse(pointer)
            && let Some((name, parents)) = pointer.tokens().split_last()
            && let Ok(Self::Object(members)) = pointer::get_mut(self, parents)
        {
            members.retain(|member| member.name() != **name);
        }
    }

    /// Whether this merge patch replaces or removes the scalar that its target has at the pointer.
    pub fn overrides(&self, pointer: &str) -> bool {
        let Ok(pointer) = Pointer::parse(pointer) else { return false };
        let reached = pointer.tokens().iter().try_fold(self, |node, token| match node {
            Self::Object(members) => find(members, token).map(|(_, value)| value),
            other => Some(other),
        });
        reached.is_some()
    }

    /// Calls `each` with the pointer and the content of every string value, also in arrays, until it fails.
    pub fn try_strings<E>(&self, each: &mut dyn FnMut(&str, &str) -> Result<(), E>) -> Result<(), E> {
        self.strings_below(&mut String::new(), each)
    }

    fn strings_below<E>(
        &self,
        path: &mut String,
        each: &mut dyn FnMut(&str, &str) -> Result<(), E>,
    ) -> Result<(), E> {
        let length = path.len();
        let mut inner = |token: &str, value: &Self| {
            path.truncate(length);
            pointer::push(path, token);
            value.strings_below(path, each)
        };
        match self {
            Self::Object(members) => {
                members.iter().try_for_each(|member| inner(&member.name(), &member.value))
            }
            Self::Array(items) => {
                items.iter().enumerate().try_for_each(|(at, item)| inner(&at.to_string(), item))
            }
            Self::Scalar(text) if text.starts_with('"') => each(path, &decoded(text)),
            Self::Scalar(_) => Ok(()),
        }
    }
}
