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
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::task::JoinHandle;

/// Orders the writes of this process, whose connections may share a file.
static WRITING: Mutex<()> = Mutex::new(());

pub(super) struct StableCache {
    /// `None` if there is no folder for caches.
    file: Option<Arc<Mutex<CacheFile>>>,
    /// The settings that decide which configs the file has.
    owner: Value,
    keeps_secrets: bool,
    /// The keys of which the log has said that the cache lacks them.
    warned: BTreeSet<String>,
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
        Self {
            file,
            owner,
            keeps_secrets,
            warned: BTreeSet::new(),
            unwritten: Arc::default(),
            last_write: None,
        }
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
        self.warn_of_secrets(running);
        if self.file.is_none() {
            return signals.faults().note_cache(Err("without a folder: set GUARDIAN_CACHE_DIR".to_owned()));
        }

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
        self.spawn_write(signals, move |file| {
            let cached = locked(&unwritten).take();
            cached.map_or(Ok(()), |cached| file.store(cached))
        });
    }

    /// Repeats a write that has failed, because the next change may be long in coming.
    pub(super) fn repeat_failed_write(&mut self, signals: &InstanceSignals) {
        let is_idle = self.last_write.as_ref().is_none_or(JoinHandle::is_finished);
        if is_idle && signals.faults().cache_error().is_some() {
            self.spawn_write(signals, CacheFile::store_again);
        }
    }

    /// Waits for the last write, and repeats it once if it has failed.
    pub(super) async fn flush(&mut self, signals: &InstanceSignals) {
        self.await_write().await;
        self.repeat_failed_write(signals);
        self.await_write().await;
    }

    fn spawn_write(
        &mut self,
        signals: &InstanceSignals,
        write: impl FnOnce(&mut CacheFile) -> io::Result<()> + Send + 'static,
    ) {
        let Some(file) = self.file.clone() else { return };
        let signals = signals.clone();
        self.last_write = Some(tokio::task::spawn_blocking(move || {
            let _turn = locked(&WRITING);
            let mut file = locked(&file);
            let result = caught(|| write(&mut file).map_err(|error| error.to_string()));
            signals.faults().note_cache(result.map_err(|cause| format!("{}: {cause}", file.path.display())));
        }));
    }

    async fn await_write(&mut self) {
        if let Some(write) = self.last_write.take() {
            // The write reports its own failure.
            drop(write.await);
        }
    }

    fn warn_of_secrets(&mut self, running: &RunningConfigs) {
        for key in running.used_keys() {
            let document = running.accepted.documents.get(key);
            let has_secrets = document.is_some_and(|document| !document.secrets().is_empty());
            if has_secrets && !self.keeps_secrets && self.warned.insert(key.to_owned()) {
                running.values.options.notify(&format!(
                    "the application cannot start during an outage: {key} has secret values, which the cache keeps \
                     only with the option `cache_secrets`"
                ));
            }
        }
    }

    /// The accepted configs with the newest flags, so that a killed flag does not return in an outage.
    fn content(&self, running: &RunningConfigs) -> CachedConfigs {
        let RunningConfigs { accepted, newest, .. } = running;
        let documents = with_newest_flags(&accepted.documents, &newest.documents);
        let has_newer_flags = documents != accepted.documents;

        let stable = DocumentSet { revision: accepted.revision, documents };
        let mut cached = CachedConfigs::new(self.owner.clone(), stable, running.parsed(), self.keeps_secrets);
        cached.withhold(running.left_out.keys());
        if has_newer_flags {
            cached.flags_revision = newest.revision;
        }
        cached
    }
}
