//! The bound on the work for one response. A small document can have far larger properties.

use drop_in::{Code, DropInError};

/// Maximum size of a response together with the texts that are made on the way to it, in bytes.
pub(super) const WORK_BYTES_MAX: usize = 32 * 1024 * 1024;
/// What each step costs in addition to its text, so that many empty texts count too.
const STEP_BYTES: usize = 16;

/// The bytes that a response may still use.
#[derive(Debug)]
pub(super) struct WorkBudget(usize);

/// Why there is no body.
#[derive(Debug, Eq, PartialEq)]
pub(super) enum RenderFault {
    TooLarge,
    /// The documents have no such form; the text is for the client.
    Invalid(String),
}

impl WorkBudget {
    pub(super) fn new(bytes: usize) -> Self {
        Self(bytes)
    }

    pub(super) fn left(&self) -> usize {
        self.0
    }

    /// Pays for a step that reads or writes this many bytes.
    pub(super) fn spend(&mut self, bytes: usize) -> Result<(), RenderFault> {
        self.0 = self.0.checked_sub(bytes + STEP_BYTES).ok_or(RenderFault::TooLarge)?;
        Ok(())
    }

    /// Appends texts, in one step.
    pub(super) fn write(&mut self, out: &mut String, texts: &[&str]) -> Result<(), RenderFault> {
        self.spend(texts.iter().map(|text| text.len()).sum())?;
        out.extend(texts.iter().copied());
        Ok(())
    }
}

/// The budget that suffices for most documents of this size.
pub(super) fn usual(document_bytes: usize) -> usize {
    (document_bytes * 16 + 8 * 1024).min(WORK_BYTES_MAX)
}

pub(super) fn too_large(subject: &str, bytes_max: usize) -> DropInError {
    DropInError::Refused(Code::DocumentTooLarge, format!("{subject} exceed the limit of {bytes_max} bytes"))
}
