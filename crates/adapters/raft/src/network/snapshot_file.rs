//! A snapshot file: written by the state machine, sent over the network, installed by the receiver. Only the
//! state machine knows the content.

use crate::delta_start::DeltaStart;
use std::fmt;
use std::fs::File;
use std::io::{self, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tokio_util::task::task_tracker::TaskTrackerToken;

/// A snapshot file. The file is complete unless it is [`Self::deferred`]. A temporary file is deleted on drop.
#[derive(Debug)]
pub struct SnapshotFile {
    pub path: PathBuf,
    /// The length, in bytes.
    pub bytes: u64,
    owned: bool,
    /// Kept open, so that a newer file with the same name is not sent by mistake.
    open: Option<File>,
    /// Writes the file if it does not exist yet.
    write: Option<WriteFile>,
    /// Tracks this node's running snapshot transfers.
    transfers: TaskTracker,
}

/// Writes a snapshot file, unless the token is cancelled.
type SnapshotFileWriter =
    dyn FnOnce(Option<DeltaStart>, &CancellationToken) -> io::Result<SnapshotFile> + Send + Sync;

struct WriteFile(Box<SnapshotFileWriter>);

impl fmt::Debug for WriteFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WriteFile")
    }
}

impl SnapshotFile {
    /// A temporary file, deleted on drop.
    pub fn temporary(path: PathBuf, bytes: u64) -> Self {
        Self { path, bytes, owned: true, open: None, write: None, transfers: TaskTracker::new() }
    }

    /// A file that is not deleted on drop. Its owner may replace it.
    pub fn borrowed(path: PathBuf, bytes: u64, open: File) -> Self {
        Self { path, bytes, owned: false, open: Some(open), write: None, transfers: TaskTracker::new() }
    }

    /// A snapshot without a file yet. `write` creates the file on demand, and may fail if the token is cancelled.
    pub fn deferred(
        write: impl FnOnce(Option<DeltaStart>, &CancellationToken) -> io::Result<Self> + Send + Sync + 'static,
    ) -> Self {
        let write = Some(WriteFile(Box::new(write)));
        let (path, transfers) = Default::default();
        Self { path, bytes: 0, owned: false, open: None, write, transfers }
    }

    /// The same file, with its transfers counted by the given tracker.
    #[must_use]
    pub fn counted(mut self, transfers: &TaskTracker) -> Self {
        self.transfers = transfers.clone();
        self
    }

    /// Counts a transfer, until the token is dropped.
    pub fn transfer(&self) -> TaskTrackerToken {
        self.transfers.token()
    }

    /// Returns the complete file, and writes it first if necessary. Blocks on disk I/O.
    pub fn written(self) -> io::Result<Self> {
        self.written_for(None, &CancellationToken::new())
    }

    /// As [`Self::written`], but the file may omit the history up to `start`. Fails with `Interrupted` if the token is
    /// cancelled.
    pub fn written_for(
        mut self,
        start: Option<DeltaStart>,
        cancelled: &CancellationToken,
    ) -> io::Result<Self> {
        match self.write.take() {
            Some(WriteFile(write)) => write(start, cancelled),
            None => Ok(self),
        }
    }

    /// Opens the file for reading from its start.
    pub fn reader(&self) -> io::Result<File> {
        let Some(open) = &self.open else { return File::open(&self.path) };
        let mut file = open.try_clone()?;
        file.seek(SeekFrom::Start(0))?;
        Ok(file)
    }

    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for SnapshotFile {
    fn drop(&mut self) {
        if !self.owned {
            return;
        }
        if let Err(cause) = std::fs::remove_file(&self.path)
            && cause.kind() != std::io::ErrorKind::NotFound
        {
            tracing::warn!(path = %self.path.display(), error = %cause, "snapshot file not removed");
        }
    }
}
