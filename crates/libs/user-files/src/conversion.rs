//! A text as JSON, with what JSON cannot say about it: the values whose type is still open, and those that are copies.

use crate::error::ReadError;
use std::collections::BTreeSet;
use std::fmt::{Display, Write as _};
use std::ops::Range;

/// Maximum number of further lines that a refusal names.
const LINES_NAMED_MAX: usize = 10;

/// The result of reading a text.
#[derive(Clone, Default)]
pub struct Conversion {
    pub(crate) json: String,
    pub(crate) ambiguous: Vec<AmbiguousValue>,
    pub(crate) copies: Vec<ValueCopy>,
    file: Option<String>,
}

/// The types that an ambiguous value can have.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ScalarType {
    Text,
    Boolean,
    Number,
}

/// A value of YAML without quotes that is text for some readers, and a Boolean or a number for others.
#[derive(Clone)]
pub struct AmbiguousValue {
    /// The JSON Pointer.
    pub pointer: String,
    /// Its type for the readers that see no text.
    pub other_type: ScalarType,
    /// The JSON text that it has for them; `None` if they disagree on that too.
    pub(crate) other_json: Option<String>,
    /// The bytes of its string in the JSON text.
    pub(crate) bytes: Range<usize>,
    pub(crate) line: usize,
    pub(crate) column: usize,
}

/// A value that contains another, through a variable or an alias. All three members are JSON Pointers.
#[derive(Clone)]
pub(crate) struct ValueCopy {
    pub(crate) from: String,
    pub(crate) to: String,
    /// `to`, or the outermost list around it.
    pub(crate) member: String,
}

impl From<String> for Conversion {
    fn from(json: String) -> Self {
        Self { json, ..Self::default() }
    }
}

/// The text may have passwords.
impl std::fmt::Debug for Conversion {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Conversion").field("file", &self.file).finish_non_exhaustive()
    }
}

impl std::fmt::Debug for AmbiguousValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("AmbiguousValue").field("pointer", &self.pointer).finish_non_exhaustive()
    }
}

impl Conversion {
    /// Names the file for the refusals of [`Self::typed`].
    #[must_use]
    pub fn in_file(self, name: impl Display) -> Self {
        Self { file: Some(name.to_string()), ..self }
    }

    /// The JSON text, in which all ambiguous values are strings.
    pub fn untyped(&self) -> &str {
        &self.json
    }

    /// Whether it has neither ambiguous values nor copies, so that [`Self::untyped`] says everything.
    pub fn is_settled(&self) -> bool {
        self.ambiguous.is_empty() && self.copies.is_empty()
    }

    /// The JSON text. `meant` gives the type of an ambiguous value; a value without one is refused.
    pub fn typed(&self, meant: impl Fn(&AmbiguousValue) -> Option<ScalarType>) -> Result<String, ReadError> {
        let mut json = String::new();
        let mut done = 0;
        let mut open = Vec::new();
        for value in &self.ambiguous {
            match (meant(value), &value.other_json) {
                (Some(ScalarType::Text), _) => {}
                (Some(wanted), Some(other)) if wanted == value.other_type => {
                    json.extend([&self.json[done..value.bytes.start], other]);
                    done = value.bytes.end;
                }
                _ => open.push(value),
            }
        }

        let Some(first) = open.first() else { return Ok(json + &self.json[done..]) };
        let error = refusal(first, &open);
        Err(match &self.file {
            Some(file) => error.in_file(file),
            None => error,
        })
    }

    /// The JSON Pointers of the members that are not secret, but have a copy of a secret, directly or not.
    pub fn copies_of(&self, is_secret: impl Fn(&str) -> bool) -> Vec<String> {
        let sources = self.copies.iter().map(|copy| copy.from.as_str());
        let mut reached: BTreeSet<&str> = sources.filter(|from| is_secret(from)).collect();
        let mut members = BTreeSet::new();
        let mut known = 0;
        while known < reached.len() {
            known = reached.len();
            for copy in &self.copies {
                if reached.contains(copy.from.as_str()) && reached.insert(&copy.to) && !is_secret(&copy.to) {
                    members.insert(copy.member.clone());
                }
            }
        }
        members.into_iter().collect()
    }
}

/// It quotes no value, because `0123` may be a password.
fn refusal(first: &AmbiguousValue, all: &[&AmbiguousValue]) -> ReadError {
    let mut cause = if first.other_type == ScalarType::Boolean {
        "yes, no, on and off are Booleans for some readers of YAML, and text for others; write true or false, or put \
         quotes around the text"
    } else {
        "readers of YAML disagree on values such as 0666, 22:22 and 1_000; write a plain decimal number or 0o666, or put \
         quotes around the text"
    }
    .to_owned();

    let lines: BTreeSet<usize> =
        all.iter().map(|value| value.line).filter(|line| *line != first.line).collect();
    let named: Vec<String> = lines.iter().take(LINES_NAMED_MAX).map(usize::to_string).collect();
    if !named.is_empty() {
        let more = if lines.len() > named.len() { ", …" } else { "" };
        // Writing to a `String` cannot fail.
        let _ = write!(cause, ". Other lines with such values: {}{more}", named.join(", "));
    }
    ReadError::new(cause).at(first.line, first.column)
}
