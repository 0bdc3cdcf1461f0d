//! A cache of changes to effective documents, which are derived from changes to layers. All watchers of an environment
//! receive the same changes, so only the first watcher derives them.

use domain::{ConfigId, ConfigRevision, Revision};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of cached changes. This fits the largest transaction in a base, with watchers in 16 environments.
const CHANGES_MAX: usize = 16 * domain::limits::TRANSACTION_OPERATIONS_MAX;
/// Maximum size of the cached documents, in bytes. The newest change is always kept, regardless of its size.
const BYTES_MAX: usize = 16 * 1024 * 1024;

/// Identifies a change to an effective document. Ordered by revision first.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct ChangeKey {
    pub(super) revision: Revision,
    pub(super) id: ConfigId,
}

/// The config after one of its layers changed; `None` if its effective document stayed the same.
pub(super) type DerivedChange = Option<Arc<ConfigRevision>>;

/// The result of looking up a change in the cache.
#[derive(Clone, Debug)]
pub(super) enum Derivation {
    /// The caller must derive the change.
    Begun,
    /// Another watcher is deriving the change.
    Pending,
    /// The change is already derived.
    Done(DerivedChange),
}

/// The newest changes.
#[derive(Debug, Default)]
pub(super) struct DerivedChanges(Mutex<Newest>);

#[derive(Debug, Default)]
struct Newest {
    /// `None` while a watcher derives the change.
    changes: BTreeMap<ChangeKey, Option<DerivedChange>>,
    bytes: usize,
}

impl DerivedChanges {
    /// Looks for a change, and marks it as pending if it is not in the cache.
    pub(super) fn begin(&self, key: &ChangeKey) -> Derivation {
        let mut newest = self.lock();
        match newest.changes.get(key) {
            Some(Some(change)) => Derivation::Done(change.clone()),
            Some(None) => Derivation::Pending,
            None => {
                newest.changes.insert(key.clone(), None);
                newest.shrink();
                Derivation::Begun
            }
        }
    }

    /// Stores a derived change.
    pub(super) fn finish(&self, key: &ChangeKey, change: DerivedChange) {
        let mut newest = self.lock();
        newest.bytes += bytes(&change);
        if let Some(Some(replaced)) = newest.changes.insert(key.clone(), Some(change)) {
            newest.bytes -= bytes(&replaced);
        }
        newest.shrink();
    }

    /// Removes a change from the cache if it is still pending.
    fn cancel(&self, key: &ChangeKey) {
        let mut newest = self.lock();
        if matches!(newest.changes.get(key), Some(None)) {
            newest.changes.remove(key);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Newest> {
        self.0.lock()
    }
}

/// A change that a watcher is deriving. If that watcher fails or is cancelled, another watcher derives the change.
pub(super) struct PendingChange<'a> {
    pub(super) changes: &'a DerivedChanges,
    pub(super) key: &'a ChangeKey,
}

impl Drop for PendingChange<'_> {
    fn drop(&mut self) {
        self.changes.cancel(self.key);
    }
}

impl Newest {
    /// Removes the oldest changes until the cache is within its limits.
    fn shrink(&mut self) {
        while self.changes.len() > CHANGES_MAX || (self.bytes > BYTES_MAX && self.changes.len() > 1) {
            let Some((_, oldest)) = self.changes.pop_first() else { return };
            self.bytes -= oldest.as_ref().map_or(0, bytes);
        }
    }
}

fn bytes(change: &DerivedChange) -> usize {
    change.as_ref().and_then(|config| config.content.as_ref()).map_or(0, |content| content.as_str().len())
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{ConfigKey, EnvironmentName, ProjectName};

    #[test]
    fn a_change_is_derived_once() {
        let changes = DerivedChanges::default();
        let id = ConfigId {
            project: ProjectName::min(),
            environment: EnvironmentName::min(),
            key: ConfigKey::min(),
        };
        let key = |revision: u64| ChangeKey { revision: Revision(revision), id: id.clone() };
        assert!(matches!(changes.begin(&key(1)), Derivation::Begun));
        assert!(matches!(changes.begin(&key(1)), Derivation::Pending));
        drop(PendingChange { changes: &changes, key: &key(1) });
        assert!(matches!(changes.begin(&key(1)), Derivation::Begun), "the first attempt failed");
        changes.finish(&key(1), None);
        drop(PendingChange { changes: &changes, key: &key(1) });
        assert!(matches!(changes.begin(&key(1)), Derivation::Done(None)));
        for revision in 2..=CHANGES_MAX as u64 + 1 {
            assert!(matches!(changes.begin(&key(revision)), Derivation::Begun));
        }
        assert!(matches!(changes.begin(&key(1)), Derivation::Begun), "the oldest was removed");
    }
}
