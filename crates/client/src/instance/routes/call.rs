//! A call that has ended, as its source describes it.

use serde::{Deserialize, Serialize};

/// The status of an exception, of a response that is cut off, and of a job that has failed.
pub(in crate::instance) const FAILED: u16 = 500;

#[derive(Clone, Copy, Debug)]
pub(in crate::instance) struct FinishedCall<'a> {
    pub(in crate::instance) target: CallTarget<'a>,
    /// An HTTP status, or the one that stands for the result.
    pub(in crate::instance) status: u16,
    /// The watched flags that it has evaluated.
    pub(in crate::instance) flags: &'a [EvaluatedFlag],
}

/// What was called. A path has no query.
#[derive(Clone, Copy, Debug)]
pub(in crate::instance) enum CallTarget<'a> {
    Request { method: &'a str, path: &'a str, pattern: Option<&'a str> },
    Probe { path: &'a str },
    Grpc { path: &'a str },
    Job { name: &'a str },
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(in crate::instance) struct EvaluatedFlag {
    pub(in crate::instance) key: String,
    pub(in crate::instance) variant: String,
}
