//! The refusals of a text as a document.

use domain::limits::NESTING_MAX;

/// The reason why a text is not accepted as a document.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum DocumentFault {
    /// The text is not JSON (RFC 8259), or an object has duplicate members.
    #[error("{field} is not valid JSON: {message}")]
    Syntax {
        /// The field of the request.
        field: &'static str,
        /// The problem and its position.
        message: String,
    },
    /// Arrays and objects are nested too deeply.
    #[error("{field} is nested deeper than {NESTING_MAX} levels")]
    TooDeep {
        /// The field of the request.
        field: &'static str,
    },
    /// The text is too large.
    #[error("{field} has {bytes} bytes, at most {bytes_max} are allowed")]
    TooLarge {
        /// The field of the request.
        field: &'static str,
        /// The size of the compact text, in bytes.
        bytes: usize,
        /// The limit, in bytes.
        bytes_max: usize,
    },
}
