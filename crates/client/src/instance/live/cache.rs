//! Keeps the stable configs that were accepted last on disk, for a start without a cluster. It also has the last
//! version of each config that an application has bound, for a start on a config that it refuses.

use super::cache_file::{CacheFile, CachedConfigs};
use super::document::with_newest_flags;
use super::running::RunningConfigs;
use super::values::DocumentSet;
use crate::instance::InstanceSignals;
use crate::instance::lock::locked;
use crate::panics::caught;
use aws_lc_rs::digest::{SHA256, digest};
use serde_json::Value;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use tokio::task::JoinHandle;

/// Orders the writes of this process, whose connections may share a file.
static WRITING: Mutex<()> = Mutex::new(());

pub(super) struct StableCache {
    /// `None` if there is no folder for caches.
    file: Option<Arc<Mutex<CacheFile>>>,
    /// The settings that decide which configs the file has.
    owner: Value,
    keeps_secrets: bool,
    /// What the next write stores. A slow disk skips versions, and delays no change.
    unwritten: Arc<Mutex<Option<CachedConfigs>>>,
    last_write: Option<JoinHandle<()>>,
}

impl StableCache {
    pub(super) fn new(folder: Option<PathBuf>, owner: Value, keeps_secrets: bool) -> Self {
        let hash = digest(&SHA256, owner.to_string().as_bytes());
        let name = hash.as_ref()[..16].iter().fold(0, |name, byte| (name << 8) | u128::from(*byte));
        let path = folder.map(|folder| folder.join(format!("rust-{name:032x}.json")));
        let file = path.map(|path| Arc::new(Mutex::new(CacheFile::new(path))));
        Self { file, owner, keeps_secrets, unwritten: Arc::default(), last_write: None }
    }

    /// Reads its own file or, if there is none, that of a list of servers with a common address.
    pub(super) fn read(&self) -> Result<CachedConfigs, String> {
        let file = self.file.as_ref().ok_or("there is no cache, because GUARDIAN_CACHE_DIR is not set")?;
        let mut file = locked(file);
        if !file.path.exists() {
            file.earlier = file.path.parent().and_then(|folder| CachedConfigs::find(folder, &self.owner));
        }
        file.earlier.clone().map_or_else(|| CachedConfigs::load(&file.path, &self.owner), Ok)
    }

    /// Replaces the file in the background. A failure goes to the faults of `signals`.
    pub(super) fn write(&mut self, running: &RunningConfigs, signals: &InstanceSignals) {
        let Some(file) = self.file.clone() else {
            return signals.faults().note_cache(Err("without a folder: set GUARDIAN_CACHE_DIR".to_owned()));
        };
        let mut cached = self.content(running);
        let mut unwritten = locked(&self.unwritten);
        if let Some(waiting) = unwritten.as_mut() {
            cached.keep_bound(waiting);
            *waiting = cached;
            return;
        }
        *unwritten = Some(cached);
        drop(unwritten);

        let unwritten = self.unwritten.clone();
        let signals = signals.clone();
        self.last_write = Some(tokio::task::spawn_blocking(move || {
            let _turn = locked(&WRITING);
            let Some(cached) = locked(&unwritten).take() else { return };
            let mut file = locked(&file);
            let result = caught(|| file.store(cached).map_err(|error| error.to_string()));
            signals.faults().note_cache(result.map_err(|cause| format!("{}: {cause}", file.path.display())));
        }));
    }

    pub(super) async fn flush(&mut self) {
        if let Some(write) = self.last_write.take() {
            // The write reports its own failure.
            drop(write.await);
        }
    }

    /// The accepted configs with the newest flags, so that a killed flag does not return in an outage.
    fn content(&self, running: &RunningConfigs) -> CachedConfigs {
        let RunningConfigs { accepted, newest, .. } = running;
        let documents = with_newest_flags(&accepted.documents, &newest.documents);
        let has_newer_flags = documents != accepted.documents;

        let stable = DocumentSet { revision: accepted.revision, documents };
        let mut cached = CachedConfigs::new(self.owner.clone(), stable, running.parsed(), self.keeps_secrets);
        if has_newer_flags {
            cached.flags_revision = newest.revision;
        }
        cached
    }
}
