//! Reads the Raft log, real or simulated, for continuous backups.

use crate::type_config::{LogEntry, TypeConfig};
use async_trait::async_trait;
use openraft::RaftLogReader;
use std::io;
use tokio::sync::Mutex;

#[async_trait]
pub(crate) trait LogEntries: Send + Sync {
    /// The entries in `from..end`, or a prefix of that range; at least one entry if the log has any in that range.
    async fn read(&self, from: u64, end: u64) -> io::Result<Vec<LogEntry>>;
}

/// The reader of a log, for one task at a time.
pub(super) struct SharedReader<R>(Mutex<R>);

impl<R> SharedReader<R> {
    pub(super) fn new(reader: R) -> Self {
        Self(Mutex::new(reader))
    }
}

#[async_trait]
impl<R: RaftLogReader<TypeConfig>> LogEntries for SharedReader<R> {
    async fn read(&self, from: u64, end: u64) -> io::Result<Vec<LogEntry>> {
        self.0.lock().await.limited_get_log_entries(from, end).await
    }
}
