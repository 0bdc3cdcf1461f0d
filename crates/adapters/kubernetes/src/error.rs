//! The failures of the client.

use std::iter::successors;

/// Maximum length of the text of an error in a log. A refusal may list thousands of keys.
const LINE_CHARS_MAX: usize = 1000;

/// A request to Kubernetes failed, or was not made.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Request(#[from] reqwest::Error),
    /// The text names the object and the cause.
    #[error("{0}")]
    Failed(String),
    /// The server has answered with an error. The text names the object and the cause.
    #[error("{text}")]
    Refused {
        status: u16,
        /// The codes of the causes, such as `FieldManagerConflict`.
        causes: Vec<String>,
        text: String,
    },
}

impl Error {
    /// The error and its sources as one line of bounded length.
    pub fn with_causes(&self) -> String {
        let first: &dyn std::error::Error = self;
        let chain: Vec<String> =
            successors(Some(first), |error| error.source()).map(ToString::to_string).collect();
        chain.join(": ").chars().map(|c| if c.is_control() { ' ' } else { c }).take(LINE_CHARS_MAX).collect()
    }
}

pub type Result<T> = std::result::Result<T, Error>;
