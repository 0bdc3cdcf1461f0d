//! A file whose writes wait for disk space.
//!
//! A checkpoint starts only if there is enough space, but another program can take that space meanwhile. A write at an
//! offset is safe to retry. A failed sync is not safe to retry, so it returns an error.

#![expect(
    clippy::disallowed_methods,
    reason = "blocking I/O on real disks; the simulation has its own files"
)]

use crate::disk::PacedFile;
use redb::BackendError;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

/// The time between two attempts.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The state file or a segment.
#[derive(Debug)]
pub(super) struct DataFile {
    paced: PacedFile,
    /// Maximum time that a write waits for disk space.
    space_timeout: Duration,
}

impl DataFile {
    /// Opens an existing file.
    pub(super) fn open(path: &Path, space_timeout: Duration) -> io::Result<Self> {
        Ok(Self { paced: PacedFile::new(File::options().read(true).write(true).open(path)?), space_timeout })
    }

    /// Opens a file, or creates it if it is missing.
    pub(super) fn open_or_create(path: &Path, space_timeout: Duration) -> io::Result<Self> {
        let open = || File::options().read(true).write(true).create(true).truncate(false).open(path);
        Ok(Self { paced: PacedFile::new(wait_for_space(space_timeout, open)?), space_timeout })
    }
}

impl redb::StorageBackend for DataFile {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.paced.file.metadata()?.len())
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        Ok(self.paced.file.read_exact_at(out, offset)?)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        Ok(wait_for_space(self.space_timeout, || self.paced.file.set_len(len))?)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(self.paced.sync_data()?)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        wait_for_space(self.space_timeout, || self.paced.file.write_all_at(data, offset))?;
        Ok(self.paced.wrote(data.len())?)
    }
}

/// Retries `attempt` while it fails because the disk is full, for at most `timeout`.
fn wait_for_space<T>(timeout: Duration, mut attempt: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    let mut deadline = None;
    loop {
        match attempt() {
            Err(error) if error.kind() == ErrorKind::StorageFull && !timeout.is_zero() => {
                let deadline = deadline.get_or_insert_with(|| {
                    tracing::warn!(timeout_seconds = timeout.as_secs(), "disk full: a write waits for space");
                    Instant::now() + timeout
                });
                if Instant::now() >= *deadline {
                    return Err(error);
                }
                std::thread::sleep(RETRY_INTERVAL);
            }
            result => return result,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lack_of_space_is_retried() {
        let after = |kind: ErrorKind| {
            let mut results = [Err(kind.into()), Ok(())].into_iter();
            wait_for_space(Duration::from_mins(1), || results.next().expect("at most two attempts"))
        };
        after(ErrorKind::StorageFull).expect("the second attempt succeeds");
        after(ErrorKind::Other).expect_err("no second attempt");
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_write_to_a_full_disk_fails_after_the_timeout() {
        use redb::StorageBackend as _;
        let timeout = 2 * RETRY_INTERVAL;
        let began = Instant::now();
        let file = DataFile::open(Path::new("/dev/full"), timeout).expect("the device exists");
        let error = io::Error::from(file.write(0, b"x").expect_err("no space"));
        assert_eq!(error.kind(), ErrorKind::StorageFull);
        assert!(began.elapsed() >= timeout);
    }
}
