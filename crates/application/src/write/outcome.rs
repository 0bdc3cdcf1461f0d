//! The two ways in which a write succeeds.

use super::summary::ChangeSummary;
use crate::commit::{ChangeResult, ChangeWarning, LayerEffects, add_warnings};
use crate::error::Error;

#[derive(Clone, Debug)]
pub enum WriteOutcome<T> {
    /// The change was committed, replayed, or evaluated in a dry run.
    Changed(ChangeResult<T>),
    /// The change became this change request, now or in an earlier try. Nothing else has changed.
    Proposed(Box<ChangeResult<ChangeSummary>>),
}

impl<T> WriteOutcome<T> {
    /// The result for a caller that has proposed nothing. A change request is then an internal error.
    pub fn changed(self) -> Result<ChangeResult<T>, Error> {
        match self {
            Self::Changed(changed) => Ok(changed),
            Self::Proposed(_) => Err(Error::unexpected_receipt()),
        }
    }

    /// Converts the result of a change. A change request stays as it is.
    pub(crate) fn and_then<U>(
        self,
        answer: impl FnOnce(ChangeResult<T>) -> Result<ChangeResult<U>, Error>,
    ) -> Result<WriteOutcome<U>, Error> {
        match self {
            Self::Changed(changed) => answer(changed).map(WriteOutcome::Changed),
            Self::Proposed(request) => Ok(WriteOutcome::Proposed(request)),
        }
    }

    /// As [`Self::and_then`], for an answer that reads the state.
    pub(crate) async fn and_then_async<U, F: Future<Output = Result<ChangeResult<U>, Error>>>(
        self,
        answer: impl FnOnce(ChangeResult<T>) -> F,
    ) -> Result<WriteOutcome<U>, Error> {
        match self {
            Self::Changed(changed) => answer(changed).await.map(WriteOutcome::Changed),
            Self::Proposed(request) => Ok(WriteOutcome::Proposed(request)),
        }
    }

    /// The same outcome with another entity.
    pub(crate) fn map<U>(self, form: impl FnOnce(T) -> Result<U, Error>) -> Result<WriteOutcome<U>, Error> {
        self.and_then(|changed| changed.map(form))
    }

    pub(crate) fn with_warnings(mut self, warnings: Vec<ChangeWarning>) -> Self {
        match &mut self {
            Self::Changed(changed) => add_warnings(&mut changed.warnings, warnings),
            Self::Proposed(request) => {
                add_warnings(&mut request.warnings, warnings);
                request.item.warnings.clone_from(&request.warnings);
            }
        }
        self
    }

    /// Adds the effects on effective documents to the result of a change.
    pub(crate) fn with_layers(self, effects: LayerEffects) -> Self {
        match self {
            Self::Changed(changed) => Self::Changed(changed.with_layers(effects)),
            Self::Proposed(_) => self,
        }
    }
}
