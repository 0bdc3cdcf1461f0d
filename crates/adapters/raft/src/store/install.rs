//! Installs a snapshot file in the store.

use super::published::PublishedState;
use super::signals::AffectedEnvironments;
use super::{Inner, Store, snapshot, tables};
use std::io;
use std::path::Path;
use std::sync::atomic::Ordering;

impl Store {
    /// If the file is a delta, makes sure that the history before the delta is on disk. Fails if this store lacks that
    /// history. Blocks on disk I/O.
    pub fn prepare_install(&self, path: &Path) -> io::Result<()> {
        if snapshot::head(path)?.0.start.is_some() {
            self.checkpoint()?;
        }
        snapshot::verify_start(path, &*self.engine.view()?)
    }

    /// Whether a snapshot file is from a later position in the log, but lacks the last change of this store. False if
    /// the file's audit chain is pruned beyond that change. Blocks on disk I/O.
    pub fn is_contradicted_by(&self, path: &Path) -> io::Result<bool> {
        let summary = snapshot::head(path)?.0;
        let own = self.published();
        // `prepare_install` checks the start of a delta.
        if summary.start.is_some() || summary.marker.applied <= own.marker.applied {
            return Ok(false);
        }
        snapshot::lacks_change(path, own.state.revision(), own.state.header().audit_head)
    }

    /// Durably replaces the state with the state in a snapshot file. No entries may be applied meanwhile.
    pub fn install(&self, path: &Path) -> io::Result<()> {
        self.prepare_install(path)?;
        let _one_at_a_time = self.writing.lock();
        self.installing.store(true, Ordering::Relaxed);
        let installed = self.replace(path);
        self.installing.store(false, Ordering::Relaxed);
        installed
    }

    /// Whether a snapshot is being installed. This may take minutes, and no checkpoint is written meanwhile.
    pub fn is_installing(&self) -> bool {
        self.installing.load(Ordering::Relaxed)
    }

    fn replace(&self, path: &Path) -> io::Result<()> {
        snapshot::restore(path, &*self.engine, &self.published().state)?;
        let (state, marker) = tables::load(&*self.engine.view()?)?;

        // The changes that waited for a checkpoint belong to the replaced state. Nothing says which keys differ in the
        // new one, so every watcher is woken.
        let mut inner = self.inner();
        *inner = Inner::default();
        let next = PublishedState::new(state, marker, self.engine.clone());
        let revision = next.state.revision();
        self.signals.publish(&AffectedEnvironments::all(), revision, || self.publish(next));
        Ok(())
    }
}
