//! The URLs of the nodes, and the one in use.

use crate::node_failures::NodeFailures;
use parking_lot::Mutex;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use tokio::sync::Notify;
use tokio::time::Instant;

/// The URLs of the nodes. The client uses one node until it fails, then fails over to the next.
#[derive(Debug)]
pub(crate) struct Endpoints {
    urls: Vec<String>,
    /// The URLs in the order in which they were given.
    list: String,
    current: AtomicUsize,
    /// How often the client has left a node, be it for the same one.
    failovers: AtomicUsize,
    /// When the last event of a watch, or the last reply to a report, has arrived.
    last_contact: Mutex<Instant>,
    /// Notifies when a state stream has connected again.
    pub(crate) reconnected: Notify,
    /// How many streams have been opened.
    pub(crate) streams: AtomicU64,
    pub(crate) failures: NodeFailures,
}

impl Endpoints {
    /// Each client has its own order, so that clients spread over the nodes, also after the loss of one.
    pub(crate) fn new(mut urls: Vec<String>) -> Self {
        let list = urls.join(", ");
        let random = RandomState::new();
        urls.sort_by_key(|url| random.hash_one(url));
        Self {
            current: AtomicUsize::new(0),
            failovers: AtomicUsize::new(0),
            list,
            urls,
            last_contact: Instant::now().into(),
            reconnected: Notify::new(),
            streams: AtomicU64::new(0),
            failures: NodeFailures::default(),
        }
    }

    /// Changes with each failover, and with each new stream, whose node may have restarted.
    pub(crate) fn connection(&self) -> (usize, u64) {
        (self.failovers.load(Ordering::Relaxed), self.streams.load(Ordering::Relaxed))
    }

    pub(crate) fn note_contact(&self) {
        *self.last_contact.lock() = Instant::now();
    }

    pub(crate) fn last_contact(&self) -> Instant {
        *self.last_contact.lock()
    }

    pub(crate) fn urls(&self) -> &[String] {
        &self.urls
    }

    /// The number of nodes.
    pub(crate) fn len(&self) -> usize {
        self.urls.len()
    }

    /// The index and the URL of the node in use.
    pub(crate) fn current(&self) -> (usize, &str) {
        let at = self.current.load(Ordering::Relaxed);
        (at, &self.urls[at])
    }

    /// The index of the node to which a request was sent.
    pub(crate) fn index_of(&self, request: &reqwest::Url) -> usize {
        let is_below = |at: &usize| {
            let api = reqwest::Url::parse(&format!("{}/api/", self.urls[*at]));
            api.is_ok_and(|api| request.as_str().starts_with(api.as_str()))
        };
        let (current, _) = self.current();
        std::iter::once(current).chain(0..self.len()).find(is_below).unwrap_or(current)
    }

    /// Switches to the next node, unless another call has already done so.
    pub(crate) fn leave(&self, at: usize) {
        let next = (at + 1) % self.urls.len();
        self.failovers.fetch_add(1, Ordering::Relaxed);
        // If the compare-and-swap fails, another call has already switched nodes.
        let _ = self.current.compare_exchange(at, next, Ordering::Relaxed, Ordering::Relaxed);
    }

    /// All URLs, for messages.
    pub(crate) fn list(&self) -> String {
        self.list.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_failures_switch_the_node_once() {
        let nodes = Endpoints::new(vec!["a".into(), "b".into(), "c".into()]);
        let after = [0, 0, 1, 2].map(|at| {
            nodes.leave(at);
            nodes.current().0
        });
        assert_eq!(after, [1, 1, 2, 0]);
        assert_eq!(nodes.list(), "a, b, c");
    }
}
