//! The file in which a process leaves its counts to the next one with its id, so that a recycled worker has a past.

use super::counter::RouteCounter;
use super::results::PAST_MS;
use super::table::RouteTable;
use crate::instance::work::milliseconds;
use crate::private_file;
use aws_lc_rs::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{fs, io};

const EXTENSION: &str = "routes";

#[derive(Clone, Debug)]
pub(crate) struct RouteFile(PathBuf);

#[derive(Deserialize, Serialize)]
struct SavedRoutes<T> {
    /// Since 1970. With `table_ms`, it puts the times of the table on the wall clock.
    saved_ms: u64,
    table_ms: u64,
    table: T,
}

impl RouteFile {
    pub(crate) fn new(folder: &Path, project: &str, environment: &str, id: &str) -> Self {
        let hash = digest(&SHA256, format!("{project}\n{environment}\n{id}").as_bytes());
        let name = hash.as_ref()[..16].iter().fold(0, |name, byte| (name << 8) | u128::from(*byte));
        Self(folder.join(format!("rust-{name:032x}.{EXTENSION}")))
    }

    /// Must be called before anything is counted. It deletes the file, so that a crash does not bring old runs back.
    pub(crate) fn resume(&self, counter: &RouteCounter, now: SystemTime) {
        let Ok(text) = fs::read(&self.0) else { return };
        drop(fs::remove_file(&self.0));
        let Ok(saved) = serde_json::from_slice::<SavedRoutes<RouteTable>>(&text) else { return };

        let age_ms = since_1970(now).saturating_sub(saved.saved_ms);
        if age_ms <= PAST_MS {
            counter.resume(saved.table, saved.table_ms.saturating_add(age_ms));
        }
    }

    /// Does nothing if nothing was counted.
    pub(crate) fn save(&self, counter: &RouteCounter, now: SystemTime) -> Result<(), String> {
        let text = counter.with(|table, table_ms| {
            let saved = SavedRoutes { saved_ms: since_1970(now), table_ms, table: &*table };
            table.has_counted().then(|| serde_json::to_vec(&saved))
        });
        let Some(text) = text else { return Ok(()) };

        let written = text.map_err(io::Error::from).and_then(|text| self.write(&text, now));
        written
            .map_err(|error| format!("cannot save the counts of the routes in {}: {error}", self.0.display()))
    }

    fn write(&self, text: &[u8], now: SystemTime) -> io::Result<()> {
        let folder = self.0.parent().unwrap_or(Path::new("."));
        fs::create_dir_all(folder)?;

        // Each pod has its own id, so a shared folder would grow for ever.
        let is_old = |at: SystemTime| since_1970(now).saturating_sub(since_1970(at)) > PAST_MS;
        for path in fs::read_dir(folder)?.flatten().map(|entry| entry.path()) {
            if path.extension().is_some_and(|extension| extension == EXTENSION)
                && fs::metadata(&path).and_then(|metadata| metadata.modified()).is_ok_and(is_old)
            {
                drop(fs::remove_file(path));
            }
        }
        private_file::replace(&self.0, text)
    }
}

fn since_1970(time: SystemTime) -> u64 {
    milliseconds(time.duration_since(UNIX_EPOCH).unwrap_or_default())
}
