//! Threads for work on large documents, so that one tenant does not hold the threads that serve all requests.

use crate::error::Error;
use async_trait::async_trait;
use std::fmt;
use std::time::Duration;

/// Maximum size of documents for work on the threads that serve requests, in bytes. Parsing them takes less than 1 ms.
pub const INLINE_BYTES_MAX: usize = 64 * 1024;

/// Work that owns its data. Returns what it costs the tenant, as the bytes of documents that take as long to parse.
pub type DetachedWork = Box<dyn FnOnce() -> usize + Send>;

/// The blocking threads that one request may use.
#[async_trait]
pub trait BlockingThreads: fmt::Debug + Send + Sync {
    /// Runs work on a blocking thread, in the tenant's turn. Fails with [`Error::Overloaded`]
    /// if the turn does not come in time. Work that has not begun is dropped with the future.
    async fn run(&self, work: DetachedWork) -> Result<(), Error>;

    /// Lets time pass while another request does work that this request needs too.
    async fn pause(&self, time: Duration);
}
