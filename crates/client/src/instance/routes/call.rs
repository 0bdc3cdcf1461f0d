//! A call that has ended, as its source describes it.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The status of an exception, of a response that is cut off, and of a job that has failed.
pub(crate) const FAILED: u16 = 500;

#[derive(Clone, Copy, Debug)]
pub(crate) struct FinishedCall<'a> {
    pub(crate) target: CallTarget<'a>,
    /// An HTTP status, or the one that stands for the result.
    pub(crate) status: u16,
    /// The duration that the work has counted for it, if any.
    pub(crate) took: Option<Duration>,
    /// The watched flags that it has evaluated.
    pub(crate) flags: &'a [EvaluatedFlag],
}

/// What was called. A path has no query.
#[derive(Clone, Copy, Debug)]
pub(crate) enum CallTarget<'a> {
    Request { method: &'a str, path: &'a str, pattern: Option<&'a str> },
    Probe { path: &'a str },
    Grpc { path: &'a str },
    Job { name: &'a str },
    Backend { name: &'a str },
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct EvaluatedFlag {
    pub(crate) key: String,
    pub(crate) variant: String,
}
