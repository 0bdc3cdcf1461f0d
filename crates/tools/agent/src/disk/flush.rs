//! Flushes the new files of a tree to the disk.
//!
//! Each flush of a file waits for the disk. Linux can flush a whole file system in one such wait, but that includes what
//! other programs have written. So a small change flushes only its files, and a large one the file system.

use std::fs::File;
use std::io;

/// So many files are flushed one by one.
const SINGLE_FLUSHES_MAX: usize = if cfg!(target_os = "linux") { 32 } else { usize::MAX };

#[derive(Debug, Default)]
pub struct TreeFlush {
    flushed: usize,
    /// The first file that was not flushed. The flush of its file system reports the errors since it was opened.
    waiting: Option<File>,
}

impl TreeFlush {
    /// Takes a file whose content is written.
    pub fn add(&mut self, file: File) -> io::Result<()> {
        if self.flushed < SINGLE_FLUSHES_MAX {
            self.flushed += 1;
            return file.sync_all();
        }
        self.waiting.get_or_insert(file);
        Ok(())
    }

    /// Returns when all files are on the disk.
    pub fn finish(self) -> io::Result<()> {
        #[cfg(target_os = "linux")]
        if let Some(file) = self.waiting {
            rustix::fs::syncfs(file)?;
        }
        Ok(())
    }
}
