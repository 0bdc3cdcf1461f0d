//! Information about each attempt of a call, for logs and metrics.

use reqwest::Method;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// A finished attempt of a call at one node.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Attempt<'a> {
    pub method: &'a Method,
    /// The URL of the node.
    pub endpoint: &'a str,
    /// The path, without the query.
    pub path: &'a str,
    /// The request id, shared by all attempts of a call.
    pub request_id: &'a str,
    /// The HTTP status; `None` if there was no response.
    pub status: Option<u16>,
    /// The time until the response was complete.
    pub elapsed: Duration,
}

/// A function that is called after each attempt.
#[derive(Clone)]
pub(crate) struct AttemptHook(pub(crate) Arc<dyn Fn(&Attempt<'_>) + Send + Sync>);

impl fmt::Debug for AttemptHook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AttemptHook")
    }
}
