//! Blocking disk operations.

use std::any::Any;
use std::fs::File;
use std::io::{self, Write};
use std::sync::atomic::{AtomicUsize, Ordering};

/// A [`PacedFile`] is synced whenever this many bytes were written to it.
const SYNC_BYTES: usize = 2 * 1024 * 1024;

/// Runs `work` on a blocking thread. The simulation is single-threaded, so it runs `work` inline.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    #[cfg(feature = "simulation")]
    if planted::runs_in_place() {
        return work();
    }
    // Boxed, because tokio's tasks are compiled anew for each type that they run or return.
    let work: Box<dyn FnOnce() -> Box<dyn Any + Send> + Send> = Box::new(|| Box::new(work()));
    let done = tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?;
    *done.downcast().expect("the result has the type that the work returns")
}

/// A file for bulk writes that is synced in small steps. A sync of the log waits behind all data that the disk is
/// writing, so one large sync of a checkpoint or a snapshot would delay every change.
#[derive(Debug)]
pub(crate) struct PacedFile {
    pub(crate) file: File,
    unsynced_bytes: AtomicUsize,
}

impl PacedFile {
    pub(crate) fn new(file: File) -> Self {
        Self { file, unsynced_bytes: AtomicUsize::new(0) }
    }

    /// Records a write of this many bytes, and syncs the file if a sync is due.
    pub(crate) fn wrote(&self, bytes: usize) -> io::Result<()> {
        let unsynced = self.unsynced_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        if unsynced < SYNC_BYTES { Ok(()) } else { self.sync_data() }
    }

    /// Makes all writes durable.
    pub(crate) fn sync_data(&self) -> io::Result<()> {
        self.unsynced_bytes.store(0, Ordering::Relaxed);
        self.file.sync_data()
    }
}

impl Write for PacedFile {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        let bytes = self.file.write(data)?;
        self.wrote(bytes).map(|()| bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    /// `/dev/null` accepts every write and refuses every sync, so an error shows a sync.
    #[test]
    fn a_paced_file_is_synced_in_steps() {
        let mut file = PacedFile::new(File::create("/dev/null").expect("the device exists"));
        let half = vec![0; SYNC_BYTES / 2];
        let synced = [(); 4].map(|()| file.write_all(&half).is_err());
        assert_eq!(synced, [false, true, false, true]);
    }
}
