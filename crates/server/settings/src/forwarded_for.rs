//! Warns that `X-Forwarded-For` is ignored because no proxy is trusted. The warning goes to the log, and to a note file
//! in the data folder that `guardian check-config` reads.

use parking_lot::Mutex;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::Instant;

/// The text of the warning.
pub(crate) const IGNORED: &str = "is 0, but requests have X-Forwarded-For: behind a proxy all clients count as one address, so failed sign-ins of one \
     client throttle all. Set it to the number of entries that proxies add, or remove the header in the proxy";
/// The file name of the note.
const NOTE_FILE: &str = "forwarded-for-ignored";
/// Interval between two warnings in the log.
const WARNING_INTERVAL: Duration = Duration::from_hours(1);

/// Whether a node with this data folder ignored the header.
pub(crate) fn was_ignored(data_dir: &Path) -> bool {
    data_dir.join(NOTE_FILE).exists()
}

/// Warns at most once an hour.
#[derive(Debug)]
pub struct ForwardedForWarning {
    note: PathBuf,
    last_warning: Mutex<Option<Instant>>,
}

impl ForwardedForWarning {
    /// Creates the warning for a node with this data folder. Removes the note if proxies are trusted now.
    pub fn new(data_dir: &Path, trusted_proxies: usize) -> Self {
        let note = data_dir.join(NOTE_FILE);
        if trusted_proxies > 0 {
            // The note usually does not exist.
            let _ = std::fs::remove_file(&note);
        }
        Self { note, last_warning: Mutex::default() }
    }

    /// Records a request with the ignored header.
    pub fn record(&self) {
        let mut last_warning = self.last_warning.lock();
        if last_warning.is_some_and(|at| at.elapsed() < WARNING_INTERVAL) {
            return;
        }
        let first = last_warning.replace(Instant::now()).is_none();
        drop(last_warning);
        tracing::warn!(setting = "http.trusted_proxies", "http.trusted_proxies {IGNORED}");
        if first && let Err(error) = std::fs::write(&self.note, IGNORED) {
            tracing::debug!(%error, "X-Forwarded-For note for check-config not written");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_note_stays_until_proxies_are_trusted() {
        let dir = tempfile::tempdir().expect("a folder");
        let forwarded = ForwardedForWarning::new(dir.path(), 0);
        assert!(!was_ignored(dir.path()));
        forwarded.record();
        forwarded.record();
        assert!(was_ignored(dir.path()));
        ForwardedForWarning::new(dir.path(), 0);
        assert!(was_ignored(dir.path()), "a restart changes nothing");
        ForwardedForWarning::new(dir.path(), 1);
        assert!(!was_ignored(dir.path()));
    }
}
