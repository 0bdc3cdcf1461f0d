//! Tracks the members that do not respond, so that a probe can list them.

use parking_lot::Mutex;

/// The names of the members that did not respond to the latest status request. Requests are sent only while the cluster
/// forms or while this node has no contact with a leader.
#[derive(Debug, Default)]
pub(super) struct MissingMembers(Mutex<Vec<String>>);

impl MissingMembers {
    pub(super) fn names(&self) -> Vec<String> {
        self.0.lock().clone()
    }

    pub(super) fn set(&self, names: Vec<String>) {
        *self.0.lock() = names;
    }
}
