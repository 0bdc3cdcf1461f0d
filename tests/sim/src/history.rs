//! The simulated folder of history segments. Each file has the faults of a [`Disk`].

use crate::disk::{Crash, Disk, OpenDisk};
use adapter_raft::store::disk_engine::{SegmentFile, SegmentFolder};
use parking_lot::{Mutex, MutexGuard};
use rand::rngs::StdRng;
use redb::StorageBackend;
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

/// The size at which a segment is full, in bytes. Small, so that every run fills and compacts segments.
pub const SEGMENT_BYTES: u64 = 16 * 1024;

/// The segments of a machine. Clones are the same folder.
#[derive(Clone, Debug, Default)]
pub struct HistoryDisk(Arc<Mutex<BTreeMap<u32, Disk>>>);

impl HistoryDisk {
    /// See [`Disk::crash`].
    pub fn crash(&self, crash: Crash, random: &mut StdRng) -> usize {
        self.files().values().map(|file| file.crash(crash, random)).sum()
    }

    /// Erases the folder.
    pub fn wipe(&self) {
        self.files().clear();
    }

    /// Sets whether syncs of the existing files fail.
    pub fn set_broken(&self, broken: bool) {
        self.files().values().for_each(|file| file.set_broken(broken));
    }

    fn files(&self) -> MutexGuard<'_, BTreeMap<u32, Disk>> {
        self.0.lock()
    }
}

impl SegmentFolder for HistoryDisk {
    fn list(&self) -> io::Result<Vec<u32>> {
        Ok(self.files().keys().copied().collect())
    }

    fn open(&self, number: u32) -> io::Result<Arc<dyn SegmentFile>> {
        Ok(Arc::new(self.files().get(&number).ok_or(io::ErrorKind::NotFound)?.open()))
    }

    fn create(&self, number: u32) -> io::Result<Arc<dyn SegmentFile>> {
        self.files().insert(number, Disk::default());
        self.open(number)
    }

    fn delete(&self, number: u32) -> io::Result<()> {
        self.files().remove(&number);
        Ok(())
    }

    fn path(&self, number: u32) -> PathBuf {
        number.to_string().into()
    }
}

impl SegmentFile for OpenDisk {
    fn bytes(&self) -> io::Result<u64> {
        Ok(self.len()?)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        Ok(StorageBackend::read(self, offset, out)?)
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        Ok(StorageBackend::write(self, offset, data)?)
    }

    fn sync(&self) -> io::Result<()> {
        Ok(self.sync_data()?)
    }
}
