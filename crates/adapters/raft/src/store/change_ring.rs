//! The newest changes to configs in memory: one ring for all watchers, limited in number and bytes.
//!
//! A watcher has no queue here, only its position. One ring serves all readers, although they read the state at
//! different revisions. The ring may contain changes that are newer than a reader's state, but the reader never
//! requests them.

use application::ports::{ChangePosition, ChangeQuery, ChangeSelector, Changes};
use domain::{ConfigRevision, Revision};
use parking_lot::{RwLock, RwLockWriteGuard};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;

/// Maximum number of changes in the ring.
pub const RECENT_CHANGES_MAX: usize = 16_384;
/// Maximum size of the documents in the ring, in bytes. The newest revision is always kept, even if it is larger.
pub const RECENT_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The ring. Clones share it.
#[derive(Clone, Debug)]
pub struct ChangeRing(Arc<RwLock<Ring>>);

#[derive(Debug)]
struct Ring {
    /// All changes after this revision are in the ring.
    complete_after: Revision,
    changes: VecDeque<(ChangePosition, Arc<ConfigRevision>)>,
    bytes: usize,
}

impl ChangeRing {
    /// An empty ring for a state at this revision.
    pub(super) fn new(revision: Revision) -> Self {
        let ring = Ring { complete_after: revision, changes: VecDeque::new(), bytes: 0 };
        Self(Arc::new(RwLock::new(ring)))
    }

    /// Adds the next changes, in order.
    pub(super) fn add(&self, changes: impl Iterator<Item = (ChangePosition, Arc<ConfigRevision>)>) {
        let mut ring = self.write();
        for (position, config) in changes {
            #[cfg(feature = "simulation")]
            if crate::planted_faults::is(crate::planted_faults::Fault::DropEvent)
                && position.revision.0.is_multiple_of(13)
            {
                continue;
            }
            ring.bytes += bytes(&config);
            ring.changes.push_back((position, config));
        }
        ring.shrink();
    }

    /// The requested changes; `None` if the range starts before the oldest change in the ring.
    pub(super) fn read(&self, wanted: &ChangeQuery<'_>) -> Option<Changes> {
        let ring = self.0.read();
        if wanted.after < ChangePosition::end_of(ring.complete_after) {
            return None;
        }

        let mut selection = ChangeSelector::new(wanted);
        let first = ring.changes.partition_point(|(position, _)| *position <= wanted.after);
        for (position, config) in ring.changes.range(first..) {
            let load = || Ok::<_, Infallible>(Some(config.clone()));
            if !matches!(selection.offer(*position, &config.id, load), Ok(true)) {
                break;
            }
        }
        Some(selection.finish())
    }

    fn write(&self) -> RwLockWriteGuard<'_, Ring> {
        self.0.write()
    }
}

impl Ring {
    /// Removes the oldest revisions, each with all its changes, until the limits hold.
    fn shrink(&mut self) {
        while self.changes.len() > RECENT_CHANGES_MAX || self.bytes > RECENT_BYTES_MAX {
            let Some((oldest, newest)) = self.changes.front().zip(self.changes.back()) else { return };
            let oldest = oldest.0.revision;
            if oldest == newest.0.revision {
                return;
            }
            while let Some((_, config)) =
                self.changes.pop_front_if(|(position, _)| position.revision == oldest)
            {
                self.bytes -= bytes(&config);
            }
            self.complete_after = oldest;
        }
    }
}

fn bytes(config: &ConfigRevision) -> usize {
    config.content.as_ref().map_or(0, |content| content.as_str().len())
}
