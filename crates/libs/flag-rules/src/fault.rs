//! Why a document is no flag, and why an evaluation has no result.

use std::fmt;

/// Maximum number of faults that are reported for one document.
const FAULTS_MAX: usize = 100;
/// Maximum number of characters of a user's text in a message.
const QUOTE_CHARS_MAX: usize = 64;

/// Why a document is no flag.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct FlagFault {
    /// The place in the document, as a JSON Pointer.
    pub pointer: String,
    pub message: String,
}

/// Why an evaluation has no result.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct FlagFailure {
    pub message: String,
}

impl FlagFailure {
    pub(crate) fn new(message: impl Into<String>) -> Self {
        Self { message: message.into() }
    }
}

impl fmt::Display for FlagFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for FlagFailure {}

/// The first faults of a document.
#[derive(Debug, Default)]
pub(crate) struct FlagFaults(pub(crate) Vec<FlagFault>);

impl FlagFaults {
    pub(crate) fn add(&mut self, pointer: &str, message: impl fmt::Display) {
        if self.0.len() < FAULTS_MAX {
            self.0.push(FlagFault { pointer: pointer.to_owned(), message: message.to_string() });
        }
    }
}

/// The pointer to a member.
pub(crate) fn below(pointer: &str, name: &str) -> String {
    format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"))
}

/// A user's text for a message: shortened, in quotes, and with control characters escaped.
pub(crate) fn quoted(text: &str) -> String {
    let start: String = text.chars().take(QUOTE_CHARS_MAX).collect();
    format!("{start:?}{}", if start.len() < text.len() { "…" } else { "" })
}
