//! JSON Patch (RFC 6902): parses the operations and applies them in order, within limits.

use crate::node::{Compare, decoded, find, quoted};
use crate::pointer::{Pointer, beyond, get, get_mut, index, no_container, no_member};
use crate::{JsonMember, JsonNode};
use std::borrow::Cow;

/// Maximum length of a pointer in an error, in characters; longer ones are truncated.
const POINTER_SHOWN_CHARS: usize = 512;

/// The operations of a patch, in order.
#[derive(Debug)]
pub struct JsonOperations<'a>(Vec<JsonOperation<'a>>);

/// An operation of a patch.
#[derive(Debug)]
pub struct JsonOperation<'a> {
    path: Pointer,
    written: String,
    action: PatchAction<'a>,
}

#[derive(Debug)]
enum PatchAction<'a> {
    Add(JsonNode<'a>),
    Remove,
    Replace(JsonNode<'a>),
    Move(Pointer),
    Copy(Pointer),
    Test(JsonNode<'a>),
}

/// The limits of a patched document. They are checked after each operation, because each `copy` can double the size.
#[derive(Clone, Copy, Debug)]
pub struct PatchLimits {
    /// The largest compact text, in bytes.
    pub bytes_max: usize,
    /// The deepest nesting of arrays and objects.
    pub nesting_max: usize,
}

/// The reason why a patch was not parsed or not applied.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum PatchError {
    /// The text is not a patch.
    #[error("{place} {message}")]
    Malformed {
        /// The index of the operation; `None` for the patch as a whole.
        operation: Option<usize>,
        /// The place in the patch, such as `[3].path`.
        place: String,
        /// The rule that is broken.
        message: String,
    },
    /// An operation cannot be applied to the document.
    #[error("operation {operation} at {pointer:?}: {message}")]
    Failed {
        /// The index of the operation.
        operation: usize,
        /// The path of the operation.
        pointer: String,
        message: String,
    },
    /// The document would be nested too deeply.
    #[error("the document would be nested too deeply")]
    TooDeep,
    /// The document would be too large.
    #[error("the document would have {bytes} bytes")]
    TooLarge {
        /// The size of the document, in bytes.
        bytes: usize,
    },
}

/// The reason why one operation was not applied.
enum PatchFault {
    Failed(String),
    TooDeep,
    TooLarge(usize),
}

impl From<String> for PatchFault {
    fn from(why: String) -> Self {
        Self::Failed(why)
    }
}

impl<'a> JsonOperations<'a> {
    /// Parses a patch of at most `operations_max` operations.
    pub fn parse(patch: JsonNode<'a>, operations_max: usize) -> Result<Self, PatchError> {
        let JsonNode::Array(operations) = patch else {
            return Err(malformed(None, "", "must be an array of operations".to_owned()));
        };
        if operations.len() > operations_max {
            let message =
                format!("has {} operations, at most {operations_max} are allowed", operations.len());
            return Err(malformed(None, "", message));
        }
        let parsed = operations.into_iter().enumerate().map(|(at, operation)| parse_operation(at, operation));
        parsed.collect::<Result<_, _>>().map(Self)
    }
}

impl<'a> IntoIterator for JsonOperations<'a> {
    type Item = JsonOperation<'a>;
    type IntoIter = std::vec::IntoIter<JsonOperation<'a>>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

fn parse_operation(at: usize, operation: JsonNode<'_>) -> Result<JsonOperation<'_>, PatchError> {
    let JsonNode::Object(mut members) = operation else {
        return Err(malformed(Some(at), "", "must be an object".to_owned()));
    };
    let text = |name: &'static str| match find(&members, name) {
        Some((_, JsonNode::Scalar(text))) if text.starts_with('"') => Ok(decoded(text).into_owned()),
        Some(_) => Err(malformed(Some(at), name, "must be a string".to_owned())),
        None => Err(malformed(Some(at), name, "is missing".to_owned())),
    };
    let pointer = |name: &'static str, text: &str| {
        Pointer::parse(text).map_err(|rule| malformed(Some(at), name, format!("{rule} (RFC 6901)")))
    };
    let op = text("op")?;
    let written = text("path")?;
    let path = pointer("path", &written)?;
    let from = match op.as_str() {
        "move" | "copy" => Some(pointer("from", &text("from")?)?),
        _ => None,
    };
    let mut value = || match find(&members, "value").map(|(place, _)| place) {
        Some(place) => Ok(members.swap_remove(place).value),
        None => Err(malformed(Some(at), "value", "is missing".to_owned())),
    };
    let action = match (op.as_str(), from) {
        ("add", _) => PatchAction::Add(value()?),
        ("remove", _) => PatchAction::Remove,
        ("replace", _) => PatchAction::Replace(value()?),
        ("test", _) => PatchAction::Test(value()?),
        ("move", Some(from)) => PatchAction::Move(from),
        ("copy", Some(from)) => PatchAction::Copy(from),
        _ => {
            let rule = "must be add, remove, replace, move, copy or test".to_owned();
            return Err(malformed(Some(at), "op", rule));
        }
    };
    Ok(JsonOperation { path, written, action })
}

/// The error for a member of an operation, an operation, or the whole patch.
fn malformed(operation: Option<usize>, member: &str, message: String) -> PatchError {
    let place = match (operation, member) {
        (None, _) => ".".to_owned(),
        (Some(at), "") => format!("[{at}]"),
        (Some(at), member) => format!("[{at}].{member}"),
    };
    PatchError::Malformed { operation, place, message }
}

/// A document to which operations are applied.
#[derive(Debug)]
pub struct PatchedDocument<'a> {
    root: JsonNode<'a>,
    limits: PatchLimits,
    /// An upper bound on the length of the text. The exact length is measured only when this bound exceeds the size
    /// limit.
    bytes_at_most: usize,
}

impl<'a> PatchedDocument<'a> {
    /// The document before the first operation.
    pub fn new(root: JsonNode<'a>, limits: PatchLimits) -> Self {
        Self { bytes_at_most: root.bytes(), root, limits }
    }

    /// An upper bound on the length of the document's text, in bytes.
    pub fn bytes_at_most(&self) -> usize {
        self.bytes_at_most
    }

    /// The document after the last operation.
    pub fn into_root(self) -> JsonNode<'a> {
        self.root
    }

    /// Applies the operation with the index `at`. After an error, the document is in an undefined state.
    pub fn apply(&mut self, at: usize, operation: JsonOperation<'a>) -> Result<(), PatchError> {
        let JsonOperation { path, written, action } = operation;
        self.act(&path, action).map_err(|refusal| match refusal {
            PatchFault::TooDeep => PatchError::TooDeep,
            PatchFault::TooLarge(bytes) => PatchError::TooLarge { bytes },
            PatchFault::Failed(message) => {
                let pointer = written.chars().take(POINTER_SHOWN_CHARS).collect();
                PatchError::Failed { operation: at, pointer, message }
            }
        })
    }

    fn act(&mut self, path: &Pointer, action: PatchAction<'a>) -> Result<(), PatchFault> {
        match action {
            PatchAction::Add(value) => self.add(path, value),
            PatchAction::Remove => self.remove(path).map(drop),
            PatchAction::Replace(value) => {
                get(&self.root, path.tokens())?;
                self.fits(path, &value)?;
                *get_mut(&mut self.root, path.tokens())? = value;
                self.within_limit()
            }
            PatchAction::Move(from) if from == *path => {
                get(&self.root, from.tokens()).map(drop).map_err(|why| format!("from: {why}").into())
            }
            PatchAction::Move(from) => {
                if from.is_above(path) {
                    return Err("a value cannot be moved into itself".to_owned().into());
                }
                let value = self.remove(&from).map_err(|refusal| match refusal {
                    PatchFault::Failed(why) => PatchFault::Failed(format!("from: {why}")),
                    other => other,
                })?;
                self.add(path, value)
            }
            PatchAction::Copy(from) => {
                let found = get(&self.root, from.tokens()).map_err(|why| format!("from: {why}"))?;
                let value = found.clone();
                self.add(path, value)
            }
            PatchAction::Test(value) => {
                let found = get(&self.root, path.tokens())?;
                let same = found.same(&value, Compare::Value);
                same.then_some(()).ok_or_else(|| "the value at this path differs".to_owned().into())
            }
        }
    }

    fn add(&mut self, path: &Pointer, value: JsonNode<'a>) -> Result<(), PatchFault> {
        self.fits(path, &value)?;
        let Some((last, above)) = path.tokens().split_last() else {
            self.root = value;
            return self.within_limit();
        };
        match get_mut(&mut self.root, above)? {
            JsonNode::Object(members) => match find(members, last).map(|(at, _)| at) {
                Some(at) => members[at].value = value,
                None => members.push(JsonMember { written: Cow::Owned(quoted(last)), value }),
            },
            JsonNode::Array(items) if last == "-" => items.push(value),
            JsonNode::Array(items) => {
                let at = index(last, items.len())?;
                if at > items.len() {
                    return Err(beyond(at, items.len()).into());
                }
                items.insert(at, value);
            }
            JsonNode::Scalar(_) => return Err(no_container(last).into()),
        }
        self.within_limit()
    }

    fn remove(&mut self, path: &Pointer) -> Result<JsonNode<'a>, PatchFault> {
        let Some((last, above)) = path.tokens().split_last() else {
            return Err("the whole document cannot be removed".to_owned().into());
        };
        match get_mut(&mut self.root, above)? {
            JsonNode::Object(members) => {
                let at = find(members, last).ok_or_else(|| no_member(last))?.0;
                Ok(members.remove(at).value)
            }
            JsonNode::Array(items) => {
                let at = index(last, items.len())?;
                if at >= items.len() {
                    return Err(beyond(at, items.len()).into());
                }
                Ok(items.remove(at))
            }
            JsonNode::Scalar(_) => Err(no_container(last).into()),
        }
    }

    /// Prepares to insert `value`: fails if it would be nested too deeply, otherwise adds its size to `bytes_at_most`.
    fn fits(&mut self, path: &Pointer, value: &JsonNode<'_>) -> Result<(), PatchFault> {
        if path.tokens().len() + value.depth() > self.limits.nesting_max {
            return Err(PatchFault::TooDeep);
        }
        let name = path.tokens().last().map_or(0, |last| quoted(last).len());
        // Also count a comma and a colon.
        self.bytes_at_most += value.bytes() + name + 2;
        Ok(())
    }

    fn within_limit(&mut self) -> Result<(), PatchFault> {
        if self.bytes_at_most > self.limits.bytes_max {
            self.bytes_at_most = self.root.bytes();
        }
        if self.bytes_at_most > self.limits.bytes_max {
            return Err(PatchFault::TooLarge(self.bytes_at_most));
        }
        Ok(())
    }
}
