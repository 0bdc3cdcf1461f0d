//! The segment files, which hold the history: on this machine, or on a simulated disk.

use super::file::DataFile;
use redb::StorageBackend;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// A folder of numbered files.
pub trait SegmentFolder: Send + Sync {
    /// The numbers of all files, in any order.
    fn list(&self) -> io::Result<Vec<u32>>;

    /// Opens an existing file.
    fn open(&self, number: u32) -> io::Result<Arc<dyn SegmentFile>>;

    /// Creates an empty file, or truncates an existing file. The directory entry survives a power failure.
    fn create(&self, number: u32) -> io::Result<Arc<dyn SegmentFile>>;

    /// Deletes a file. It stays readable while it is open.
    fn delete(&self, number: u32) -> io::Result<()>;

    /// The path of a file, for messages.
    fn path(&self, number: u32) -> PathBuf;
}

/// An open file. Offsets are in bytes.
pub trait SegmentFile: Send + Sync {
    /// The size, in bytes.
    fn bytes(&self) -> io::Result<u64>;

    /// Fills `out`; fails if the file is too short.
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()>;

    /// Writes all of `data`.
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()>;

    /// Makes all writes durable.
    fn sync(&self) -> io::Result<()>;
}

/// A folder on this machine.
pub(super) struct HistoryFolder {
    path: PathBuf,
    space_timeout: Duration,
}

impl HistoryFolder {
    /// Opens or creates the folder `name` in `parent`. Writes wait up to `space_timeout` for disk space.
    pub(super) fn create(parent: &Path, name: &str, space_timeout: Duration) -> io::Result<Self> {
        let path = parent.join(name);
        fs::create_dir_all(&path)?;
        File::open(parent)?.sync_all()?;
        Ok(Self { path, space_timeout })
    }
}

impl SegmentFolder for HistoryFolder {
    fn list(&self) -> io::Result<Vec<u32>> {
        let mut numbers = Vec::new();
        for entry in fs::read_dir(&self.path)? {
            let path = entry?.path();
            let number = path.file_stem().and_then(|stem| stem.to_str()?.parse().ok());
            numbers.extend(number.filter(|number| self.path(*number) == path));
        }
        Ok(numbers)
    }

    fn open(&self, number: u32) -> io::Result<Arc<dyn SegmentFile>> {
        Ok(Arc::new(DataFile::open(&self.path(number), self.space_timeout)?))
    }

    fn create(&self, number: u32) -> io::Result<Arc<dyn SegmentFile>> {
        let file = DataFile::open_or_create(&self.path(number), self.space_timeout)?;
        file.set_len(0)?;
        File::open(&self.path)?.sync_all()?;
        Ok(Arc::new(file))
    }

    fn delete(&self, number: u32) -> io::Result<()> {
        fs::remove_file(self.path(number))
    }

    fn path(&self, number: u32) -> PathBuf {
        self.path.join(format!("{number:08}.seg"))
    }
}

impl SegmentFile for DataFile {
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
