//! Backups of the replicated state: where they come from, where they are stored, and when they are due.

use super::{ArchiveError, ConsensusError};
use async_trait::async_trait;
use domain::{Incarnation, LogPosition, Revision, Timestamp};
use std::collections::BTreeMap;
use std::{fmt, io};

pub use backup_names::BackupName;

/// A backup that is being made.
pub struct Backup {
    /// The revision of the state in the backup.
    pub revision: Revision,
    pub content: Box<dyn BackupContent>,
}

impl fmt::Debug for Backup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Backup").field("revision", &self.revision).finish_non_exhaustive()
    }
}

/// The content of a backup file, produced on demand as the caller reads. Dropping this value ends the backup.
#[async_trait]
pub trait BackupContent: Send {
    /// The next bytes; `None` at the end. After an error the file is incomplete.
    async fn next(&mut self) -> Result<Option<Vec<u8>>, ArchiveError>;
}

/// Makes backups of the state that this node has applied.
#[async_trait]
pub trait BackupSource: Send + Sync {
    /// Begins a backup at the newest revision of this node; `at` is the current time. The backup does not block writes.
    /// Fails with [`ConsensusError::DiskFull`] if the node has no space to write its state to disk first.
    async fn backup(&self, at: Timestamp) -> Result<Backup, ConsensusError>;
}

/// An increment that is being made: a file with the changes after a position.
pub struct Increment {
    /// The position after its last change.
    pub end: LogPosition,
    pub content: Box<dyn BackupContent>,
}

impl fmt::Debug for Increment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Increment").field("end", &self.end).finish_non_exhaustive()
    }
}

/// The replicated log, as far as continuous backups need it.
#[async_trait]
pub trait BackupLog: Send + Sync {
    /// The position in the log that this node has applied.
    fn position(&self) -> LogPosition;

    /// Whether the history that this node has applied contains the position. After a recovery from quorum loss, the
    /// history no longer contains the lost changes.
    fn has_position(&self, position: &LogPosition) -> Result<bool, ArchiveError>;

    /// Whether the position is certainly not in the history since the last restore or recovery. A position whose audit
    /// entry is pruned may be in it.
    fn contradicts(&self, position: &LogPosition) -> Result<bool, ArchiveError>;

    /// The log entries that this node has applied after a position. `None` if the log no longer has them, or if the
    /// position is not in the history of the cluster.
    async fn increment(&self, after: &LogPosition) -> Result<Option<Increment>, ArchiveError>;
}

/// What the start of a file says.
#[derive(Clone, Debug)]
pub enum BackupHead {
    Readable {
        /// The time of a backup, or of the last change in an increment.
        at: Timestamp,
        /// Where the file ends; `None` in a backup of a release without increments.
        end: Option<LogPosition>,
    },
    /// The file cannot be decrypted, for this reason.
    Encrypted(String),
    /// The file is damaged, for this reason.
    Damaged(String),
}

impl BackupHead {
    /// The incarnation that wrote the file, if the head names one.
    pub fn incarnation(&self) -> Option<Incarnation> {
        match self {
            Self::Readable { end, .. } => end.as_ref()?.incarnation,
            Self::Encrypted(_) | Self::Damaged(_) => None,
        }
    }
}

/// A place with backups and increments, which other clusters may use too.
#[async_trait]
pub trait BackupStore: Send + Sync {
    /// The names of all files, sorted.
    async fn list(&self) -> io::Result<Vec<BackupName>>;

    /// Reads the head of a file now; `None` if the file does not exist any more.
    async fn head(&self, name: &BackupName) -> io::Result<Option<BackupHead>>;

    /// The heads of these files, except those that do not exist any more. They may be remembered from an earlier call.
    async fn heads(&self, names: &[BackupName]) -> io::Result<BTreeMap<BackupName, BackupHead>>;

    /// Writes a whole file, or none. Returns its size in bytes.
    async fn write(&self, name: &BackupName, content: Box<dyn BackupContent>) -> io::Result<u64>;

    /// Deletes a file, if it exists.
    async fn remove(&self, name: &BackupName) -> io::Result<()>;

    /// Where a file is, for messages.
    fn path(&self, name: &BackupName) -> String;
}

/// The times at which backups are due.
pub trait BackupTimes: Send + Sync {
    /// The first scheduled time after this one.
    fn after(&self, time: Timestamp) -> Option<Timestamp>;

    /// The time between two scheduled backups around `now`, in seconds.
    fn interval_seconds(&self, now: Timestamp) -> Option<i64>;
}
