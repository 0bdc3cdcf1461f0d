//! Threads for work on large documents, so that one tenant does not hold the threads that serve all requests.

use crate::Error;
use async_trait::async_trait;
use std::fmt;

/// The blocking threads that one request may use. Call it only from the task of that request.
#[async_trait]
pub trait BlockingThreads: fmt::Debug + Send + Sync {
    /// Announces work on `bytes` of documents. If that is large, waits for the tenant's turn and returns `true`: the
    /// caller then runs on a blocking thread until its next wait. Fails with [`Error::Overloaded`] if the turn does not
    /// come in time.
    async fn enter(&self, bytes: usize) -> Result<bool, Error>;
}
