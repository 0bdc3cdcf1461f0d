//! The last failure of each node, for the error of a start that no node has served.

use crate::disposition::AttemptFailure;
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// The causes in words, by the URL of the node.
#[derive(Debug, Default)]
pub(crate) struct NodeFailures(Mutex<BTreeMap<String, String>>);

impl NodeFailures {
    /// A request without a response says little, so it replaces no earlier cause.
    pub(crate) fn record(&self, node: &str, failure: &AttemptFailure) {
        let mut causes = self.0.lock();
        if !failure.is_silence() || !causes.contains_key(node) {
            causes.insert(node.to_owned(), failure.cause());
        }
    }

    pub(crate) fn last(&self, node: &str) -> Option<String> {
        self.0.lock().get(node).cloned()
    }
}
