//! Backups of the replicated state.

use super::{ArchiveError, ConsensusError};
use async_trait::async_trait;
use domain::{Revision, Timestamp};
use std::fmt;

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
