//! The Raft log on disk: one write-ahead log (crate `raft-log`) for entries, votes and markers, so that
//! nothing is reordered. Group commit: while one `fdatasync` runs, appended records wait for the next. Any
//! write failure is fatal for the process.
//!
//! # Flush before acknowledgement
//!
//! Raft is safe only if a node remembers, after a power failure, what it has told the others.
//!
//! | Record | Counts as stored | If it counted sooner |
//! |---|---|---|
//! | entry | when its flush calls openraft back | a committed write could be missing from a majority |
//! | vote | when `save_vote` returns, after its flush | the node could follow a leader that it has helped to depose |
//!
//! `append` returns before the flush. Only the callback lets a follower acknowledge the entries
//! (`network/append_serve.rs`), and lets the leader count itself towards their majority.
//!
//! Read next: `flush.rs` runs the flushes and calls back.

mod flush;
mod open;
mod reader;
#[cfg(test)]
mod tests;
mod wal;

use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use openraft::OptionalSend;
use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use raft_log::api::raft_log_writer::RaftLogWriter as _;
use tokio::sync::oneshot;
use tokio::time::Instant;

use self::flush::{FlushQueue, FlushWaiter, Gate, TracedEntry};
use self::wal::{Wal, WalEntry, WalLogId};
use crate::observe::{AppendSize, Observer};
use crate::type_config::{LogEntry, LogId, NodeId, TypeConfig, Vote};

/// Maximum size of the payloads that one read returns, in bytes.
pub const APPEND_BATCH_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum size of appended but unflushed records, in bytes; `append` waits while this limit is exceeded.
pub const LOG_UNFLUSHED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Size at which the log file is rotated, in bytes. All entries of the newest file stay in memory, and at startup the
/// files are read into memory one at a time.
pub const LOG_FILE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Payload size limit of the entry cache, in bytes. The newest log file is always cached whole, even beyond this limit.
/// Entries are normally applied and replicated within milliseconds; a follower that lags more is served from the files.
pub const LOG_CACHE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum number of recent entries in memory. Exceeded if the newest file has more entries.
pub const LOG_CACHE_ENTRIES_MAX: usize = 65_536;

/// Called once, from any thread, when the log can no longer be written reliably.
pub type OnFatal = Arc<dyn Fn(io::Error) + Send + Sync>;

/// The location and the owner of a log.
#[derive(Clone)]
pub struct LogStoreConfig {
    /// The directory; created if missing.
    pub dir: PathBuf,
    /// The cluster that owns the log.
    pub cluster_id: String,
    /// The node that owns the log.
    pub node_id: NodeId,
    /// Called when a write fails; the process should exit.
    pub on_fatal: OnFatal,
    /// Receives the duration of flushes.
    pub observer: Arc<dyn Observer>,
}

impl std::fmt::Debug for LogStoreConfig {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LogStoreConfig")
            .field("dir", &self.dir)
            .field("cluster_id", &self.cluster_id)
            .field("node_id", &self.node_id)
            .finish_non_exhaustive()
    }
}

/// The reason why a log was not opened.
#[derive(Debug, thiserror::Error)]
pub enum LogOpenError {
    /// A record before the end of the log is damaged. The member must be replaced, not repaired: it may have
    /// acknowledged entries that are lost now.
    #[error("the raft log is damaged: {file} at byte {offset}; replace this member")]
    Damaged {
        /// The damaged file.
        file: PathBuf,
        /// The offset of the first damaged record.
        offset: u64,
        #[source]
        cause: io::Error,
    },
    /// The oldest entries that were not purged are missing. The member must be replaced, as with a damaged log.
    #[error("the raft log in {dir} has no entry {index}; replace this member")]
    Gap {
        dir: PathBuf,
        /// The index of the first missing entry.
        index: u64,
    },
    /// The directory contains the log of another node.
    #[error(
        "{dir} holds the log of node {found_node} of cluster {found_cluster}, \
         not of node {node} of cluster {cluster}"
    )]
    Foreign {
        dir: PathBuf,
        /// The cluster id that is stored in the log.
        found_cluster: String,
        /// The node id that is stored in the log.
        found_node: NodeId,
        /// The expected cluster.
        cluster: String,
        /// The expected node.
        node: NodeId,
    },
    /// The log cannot be read or written.
    #[error("the raft log in {dir} cannot be opened")]
    Io {
        dir: PathBuf,
        #[source]
        cause: io::Error,
    },
}

/// The state shared between the store, its readers and the flush thread.
struct LogHandle {
    inner: RwLock<OpenLog>,
    gate: Arc<Gate>,
}

/// The log and the requests for its next flush.
struct OpenLog {
    log: raft_log::RaftLog<Wal>,
    queue: FlushQueue,
}

impl LogHandle {
    // A panic while the lock is held cannot leave a partial change, because every change is one record.
    fn read(&self) -> RwLockReadGuard<'_, OpenLog> {
        self.inner.read()
    }

    fn write(&self) -> RwLockWriteGuard<'_, OpenLog> {
        self.inner.write()
    }
}

/// The log on disk. Clones share one log.
#[derive(Clone)]
pub struct LogStore {
    shared: Arc<LogHandle>,
}

impl std::fmt::Debug for LogStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LogStore").finish_non_exhaustive()
    }
}

impl LogStore {
    /// Writes records under the lock and requests a flush.
    fn change<F>(&self, waiter: Option<FlushWaiter>, write: F) -> io::Result<()>
    where
        F: FnOnce(&mut raft_log::RaftLog<Wal>) -> io::Result<AppendSize>,
    {
        self.shared.gate.check()?;

        // One lock covers the records and their waiter, so the flush that takes the waiter includes the records.
        let mut inner = self.shared.write();
        let written = write(&mut inner.log).and_then(|appended| {
            self.shared.gate.add(appended.bytes);
            FlushQueue::request(&mut inner, &self.shared, waiter, appended)
        });
        drop(inner);
        written.inspect_err(|cause| self.shared.gate.fail(cause))
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let inner = self.shared.read();
        let state = inner.log.log_state();
        Ok(LogState {
            last_purged_log_id: state.purged().map(Into::into),
            last_log_id: state.last().map(Into::into),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let (done, flushed) = oneshot::channel();
        self.change(Some(FlushWaiter::Saved(done)), |log| {
            log.save_vote(vote.into())?;
            Ok(AppendSize::default())
        })?;
        flushed.await.unwrap_or_else(|_| Err(io::Error::other("the log closed before the vote was saved")))
    }

    // The committed log id is flushed with the next append. After a crash it may be stale, which only delays applying
    // entries until this node hears from a leader.
    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        let Some(committed) = committed.as_ref().map(WalLogId::from) else {
            return Ok(());
        };

        self.shared.gate.check()?;
        let mut inner = self.shared.write();
        let state = inner.log.log_state();
        // raft-log rejects a committed log id that decreases or is beyond the end of the log.
        let useful = Some(&committed) > state.committed() && Some(&committed) <= state.last();
        let written = if useful { inner.log.commit(committed).map(drop) } else { Ok(()) };
        drop(inner);
        written.inspect_err(|cause| self.shared.gate.fail(cause))
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        let inner = self.shared.read();
        Ok(inner.log.log_state().committed().map(Into::into))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = LogEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        // Encodes before taking the lock.
        let mut bytes = 0;
        let mut traced = Vec::new();
        let records: Vec<_> = entries
            .into_iter()
            .map(|entry| {
                let id = WalLogId::from(&entry.log_id);
                let record = WalEntry::encode(entry);
                bytes += record.len();
                if !record.trace_parent().is_empty() {
                    let trace_parent = record.trace_parent().to_owned();
                    traced.push(TracedEntry { trace_parent, appended: Instant::now() });
                }
                (id, record)
            })
            .collect();

        self.shared.gate.room().await;
        let appended = AppendSize { entries: records.len(), bytes };
        self.change(Some(FlushWaiter::Append(callback, traced)), |log| {
            log.append(records)?;
            Ok(appended)
        })
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> io::Result<()> {
        let (done, flushed) = oneshot::channel();
        self.change(Some(FlushWaiter::Saved(done)), |log| {
            let state = log.log_state();
            let keep = last_log_id.as_ref().map(|id| id.index + 1);
            // Truncate no further back than the first entry that is not purged.
            let first = state.purged().map_or(0, |id| id.index + 1);
            let from = keep.unwrap_or(0).max(first);
            if state.last().is_some_and(|last| from <= last.index) {
                log.truncate(from)?;
            }
            Ok(AppendSize::default())
        })?;
        flushed.await.unwrap_or_else(|_| Err(io::Error::other("the log closed before it was truncated")))
    }

    async fn purge(&mut self, log_id: LogId) -> io::Result<()> {
        // Nobody waits for this flush. If a crash undoes the purge, the log only has more entries than it needs.
        self.change(None, |log| {
            log.purge((&log_id).into())?;
            Ok(AppendSize::default())
        })
    }
}
