//! A clock for real processes that the test moves, by libfaketime.

use crate::{RunFolder, skip_without};
use std::fs;
use std::path::PathBuf;

/// The clock of the processes that are started with [`Self::variables`].
#[derive(Debug)]
pub struct ProcessClock {
    library: PathBuf,
    folder: RunFolder,
}

impl ProcessClock {
    /// A clock that shows the real time. Without libfaketime, reports the check `what` as skipped and returns `None`.
    pub fn new(what: &str) -> Option<Self> {
        let folders = fs::read_dir("/usr/lib").into_iter().flatten().flatten();
        let mut libraries = folders.map(|folder| folder.path().join("faketime/libfaketimeMT.so.1"));
        let Some(library) = libraries.find(|library| library.exists()) else {
            skip_without(what, "libfaketime");
            return None;
        };
        let clock = Self { library, folder: RunFolder::new() };
        clock.set("+0");
        Some(clock)
    }

    /// The environment variables that give a process this wall clock. Its monotonic clock is not affected.
    pub fn variables(&self) -> Vec<(&'static str, String)> {
        vec![
            ("LD_PRELOAD", self.library.display().to_string()),
            ("FAKETIME_TIMESTAMP_FILE", self.folder.path().join("offset").display().to_string()),
            ("FAKETIME_NO_CACHE", "1".to_owned()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
        ]
    }

    /// As [`Self::variables`], but the monotonic clock moves too. The offset must then only grow.
    pub fn steady_variables(&self) -> Vec<(&'static str, String)> {
        let mut variables = self.variables();
        variables.retain(|(name, _)| *name != "FAKETIME_DONT_FAKE_MONOTONIC");
        variables
    }

    /// Sets the offset from the real time, such as `+2h` or `-3y`.
    pub fn set(&self, offset: &str) {
        // Renamed, so that no process reads half a file.
        let next = self.folder.path().join("next");
        fs::write(&next, offset).expect("the folder is writable");
        fs::rename(next, self.folder.path().join("offset")).expect("the folder is writable");
    }
}
