//! The engine of a node: rows in redb, and the history in append-only segments (ADR 0022).
//!
//! The rows of the history are in blocks, and redb stores the location of each block. A commit first syncs the segments
//! and then commits to redb, so at worst a crash leaves unreferenced bytes in a segment.

mod block;
mod compaction;
mod file;
mod folder;
mod index;
mod integrity;
mod segments;
#[cfg(test)]
mod tests;
mod transaction;
mod view;

pub use folder::{SegmentFile, SegmentFolder};
pub(crate) use integrity::DAMAGE_ADVICE;

use super::engine::{Batch, Engine, EngineView, Table};
use arc_swap::ArcSwap;
use file::DataFile;
use folder::HistoryFolder;
use index::other;
use parking_lot::Mutex;
use redb::{Database, ReadableDatabase as _};
use segments::Segments;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::Duration;
use std::{fmt, io};
use transaction::DiskTransaction;
use view::DiskView;

/// The name of the state file in a data folder.
pub const STATE_FILE: &str = "state.redb";
/// The name of the folder with the segments in a data folder.
pub const HISTORY_FOLDER: &str = "history";

/// Default size of redb's cache, in bytes.
const CACHE_BYTES: usize = 32 * 1024 * 1024;
/// The size at which a segment is full, in bytes.
const SEGMENT_BYTES: u64 = 64 * 1024 * 1024;
/// Maximum time that a write of a running node waits for disk space.
const SPACE_TIMEOUT: Duration = Duration::from_mins(10);

/// The state file and the segments of one data folder.
pub struct DiskEngine {
    /// The result of the last commit. Declared first, because it must be dropped before the database.
    view: ArcSwap<DiskView>,
    database: Database,
    /// Held from the start of a transaction until its view is published.
    writing: Mutex<()>,
    /// The file of the last compacted segment. Its space is free only when no view has it open.
    compacted: Mutex<Option<Weak<dyn SegmentFile>>>,
}

impl fmt::Debug for DiskEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DiskEngine")
    }
}

impl DiskEngine {
    /// Opens or creates the files in a data folder. Fails if the state file is damaged, or if a segment is missing or
    /// too short; the error names the file.
    pub fn open(data_dir: &Path) -> io::Result<Self> {
        Self::open_files(data_dir, CACHE_BYTES, Duration::ZERO)
    }

    /// As [`Self::open`], with a cache of at most `cache_bytes`. Writes wait up to 10 minutes for disk space.
    pub fn open_for_node(data_dir: &Path, cache_bytes: usize) -> io::Result<Self> {
        Self::open_files(data_dir, cache_bytes, SPACE_TIMEOUT)
    }

    /// The files are not locked: the caller holds the lock of the data folder.
    fn open_files(data_dir: &Path, cache_bytes: usize, space_timeout: Duration) -> io::Result<Self> {
        let folder = Arc::new(HistoryFolder::create(data_dir, HISTORY_FOLDER, space_timeout)?);
        let path = data_dir.join(STATE_FILE);
        let state_file = DataFile::open_or_create(&path, space_timeout)?;
        Self::new(integrity::open_checked(state_file, &path, cache_bytes)?, folder, SEGMENT_BYTES)
    }

    /// Opens or creates the files on another kind of disk. Segments are full at `segment_bytes`.
    pub fn open_on(
        state_file: impl redb::StorageBackend,
        folder: Arc<dyn SegmentFolder>,
        segment_bytes: u64,
    ) -> io::Result<Self> {
        let database = integrity::open_checked(state_file, Path::new(STATE_FILE), CACHE_BYTES)?;
        Self::new(database, folder, segment_bytes)
    }

    fn new(database: Database, folder: Arc<dyn SegmentFolder>, segment_bytes: u64) -> io::Result<Self> {
        let read = database.begin_read().map_err(other)?;
        let view = DiskView::new(&read, Segments::load(&read, folder, segment_bytes)?)?;
        let (writing, compacted) = Default::default();
        Ok(Self { view: ArcSwap::from_pointee(view), database, writing, compacted })
    }

    /// Runs `work` in a transaction, commits it durably, and deletes the segments that the transaction emptied.
    fn transact(&self, work: impl FnOnce(&mut DiskTransaction) -> io::Result<()>) -> io::Result<()> {
        let _one_at_a_time = self.writing.lock();
        let mut transaction = DiskTransaction::begin(&self.database, self.view.load().segments.clone())?;
        work(&mut transaction)?;
        let segments = transaction.commit()?;

        // Files are deleted only after the commit, because a crash before it returns to an index that needs them. Older
        // views keep them open, and can still read them.
        let view = Arc::new(DiskView::new(&self.database.begin_read().map_err(other)?, segments)?);
        self.view.store(view.clone());
        view.segments.delete_other_files()
    }

    /// Deletes the segments that a failed transaction left behind, for example a failed snapshot installation. This
    /// cleanup does not run when the engine opens: if the state file were missing, the cleanup would delete the whole
    /// history.
    fn delete_leftovers(&self) -> io::Result<()> {
        let _no_transaction = self.writing.lock();
        self.view.load().segments.delete_other_files()
    }
}

impl Engine for DiskEngine {
    fn commit(&self, batch: &Batch) -> io::Result<()> {
        self.transact(|transaction| transaction.write(batch, Table::layout))
    }

    fn view(&self) -> io::Result<Arc<dyn EngineView>> {
        Ok(self.view.load_full())
    }

    fn replace(
        &self,
        tables: &[Table],
        fill: &mut dyn FnMut() -> io::Result<Option<Batch>>,
    ) -> io::Result<()> {
        self.transact(|transaction| {
            tables.iter().try_for_each(|table| transaction.clear(*table))?;
            while let Some(batch) = fill()? {
                transaction.write(&batch, Table::layout)?;
            }
            Ok(())
        })
    }

    fn compact(&self, has_room: &dyn Fn(u64) -> bool) -> io::Result<()> {
        self.delete_leftovers()?;

        let mut compacted = self.compacted.lock();
        if compacted.as_ref().is_some_and(|file| file.strong_count() > 0) {
            // A backup or a snapshot still has the old segment files open. Another compaction would use disk space
            // without freeing any.
            return Ok(());
        }

        let Some(mut compaction) = compaction::Compaction::begin(&self.view.load().segments) else {
            return Ok(());
        };
        loop {
            let step = compaction.next_step(&self.view.load_full())?;
            if step.blocks.is_empty() {
                *compacted = Some(compaction.file);
                return Ok(());
            }
            if !has_room(step.bytes) {
                return Ok(());
            }
            self.transact(|transaction| transaction.relocate(step.table, &step.blocks))?;
        }
    }
}
