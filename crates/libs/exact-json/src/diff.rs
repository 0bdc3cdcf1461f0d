//! Computes the operations (RFC 6902) that turn one document into another.
//!
//! Scalars are compared as text. Numbers are never rounded, so even numbers beyond 64 bits are distinguished. The order
//! of members is ignored: it has no meaning in JSON, and no operation changes it.

use crate::node::Compare;
use crate::{JsonMember, JsonNode, pointer};
use std::borrow::Cow;
use std::collections::BTreeMap;

/// An operation of a patch.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct JsonChange {
    /// The name: `add`, `remove` or `replace`.
    pub op: &'static str,
    /// The path, as a JSON Pointer.
    pub path: String,
    /// The JSON text of the value; `None` for `remove`.
    pub value: Option<String>,
}

/// The operations that turn `from` into `to`. If their values and paths exceed `bytes_max` bytes in total, returns one
/// operation that replaces the whole document.
pub fn changes(from: &JsonNode<'_>, to: &JsonNode<'_>, bytes_max: usize) -> Vec<JsonChange> {
    let mut diff = Diff { changes: Vec::new(), bytes: 0, bytes_max };
    match diff.values(from, to, &mut String::new()) {
        Ok(()) => diff.changes,
        Err(TooLong) => vec![replacement(to)],
    }
}

/// The operation that replaces the whole document.
pub fn replacement(to: &JsonNode<'_>) -> JsonChange {
    JsonChange { op: "replace", path: String::new(), value: Some(to.text()) }
}

struct TooLong;

struct Diff {
    changes: Vec<JsonChange>,
    /// The size of values and paths so far.
    bytes: usize,
    bytes_max: usize,
}

impl Diff {
    fn push(&mut self, op: &'static str, path: &str, value: Option<&JsonNode<'_>>) -> Result<(), TooLong> {
        self.bytes += path.len() + value.map_or(0, JsonNode::bytes);
        if self.bytes > self.bytes_max {
            return Err(TooLong);
        }
        self.changes.push(JsonChange { op, path: path.to_owned(), value: value.map(JsonNode::text) });
        Ok(())
    }

    fn values(&mut self, from: &JsonNode<'_>, to: &JsonNode<'_>, path: &mut String) -> Result<(), TooLong> {
        match (from, to) {
            (JsonNode::Object(from), JsonNode::Object(to)) => self.members(from, to, path),
            (JsonNode::Array(from), JsonNode::Array(to)) => self.items(from, to, path),
            (JsonNode::Scalar(from), JsonNode::Scalar(to)) if from == to => Ok(()),
            _ => self.push("replace", path, Some(to)),
        }
    }

    fn members(
        &mut self,
        from: &[JsonMember<'_>],
        to: &[JsonMember<'_>],
        path: &mut String,
    ) -> Result<(), TooLong> {
        let mut left: BTreeMap<Cow<'_, str>, &JsonNode<'_>> =
            to.iter().map(|member| (member.name(), &member.value)).collect();
        for member in from {
            let name = member.name();
            let value = left.remove(&name);
            below(path, &name, |path| match value {
                Some(value) => self.values(&member.value, value, path),
                None => self.push("remove", path, None),
            })?;
        }
        for member in to {
            let name = member.name();
            if left.contains_key(&name) {
                below(path, &name, |path| self.push("add", path, Some(&member.value)))?;
            }
        }
        Ok(())
    }

    /// Compares arrays item by item. If their lengths differ, common items at the start and the end are skipped, so
    /// that an insertion in the middle is one operation. If the lengths are equal, nothing is skipped: the result would
    /// be the same, and looking for common items would compare deeply nested values once for every enclosing array.
    fn items(
        &mut self,
        from: &[JsonNode<'_>],
        to: &[JsonNode<'_>],
        path: &mut String,
    ) -> Result<(), TooLong> {
        let (begin, end) = if from.len() == to.len() { (0, 0) } else { in_common(from, to) };
        let from = &from[begin..from.len() - end];
        let to = &to[begin..to.len() - end];
        let both = from.len().min(to.len());
        for (n, (from, to)) in from.iter().zip(to).enumerate() {
            below(path, &(begin + n).to_string(), |path| self.values(from, to, path))?;
        }
        for n in (both..from.len()).rev() {
            below(path, &(begin + n).to_string(), |path| self.push("remove", path, None))?;
        }
        for (n, value) in to.iter().enumerate().skip(both) {
            below(path, &(begin + n).to_string(), |path| self.push("add", path, Some(value)))?;
        }
        Ok(())
    }
}

/// The numbers of common items at the start and at the end.
fn in_common(from: &[JsonNode<'_>], to: &[JsonNode<'_>]) -> (usize, usize) {
    let same = |(a, b): &(&JsonNode<'_>, &JsonNode<'_>)| a.same(b, Compare::Text);
    let begin = from.iter().zip(to).take_while(same).count();
    let from = &from[begin..];
    let to = &to[begin..];
    (begin, from.iter().rev().zip(to.iter().rev()).take_while(same).count())
}

/// Runs `then` with the token appended to the path, and then restores the path.
fn below<T>(path: &mut String, token: &str, then: impl FnOnce(&mut String) -> T) -> T {
    let length = path.len();
    pointer::push(path, token);
    let done = then(path);
    path.truncate(length);
    done
}
