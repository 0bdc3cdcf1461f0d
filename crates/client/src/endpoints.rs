//! The URLs of the nodes, and the one in use.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use tokio::sync::Notify;

/// The URLs of the nodes. The client uses one node until it fails, then fails over to the next.
#[derive(Debug)]
pub(crate) struct Endpoints {
    urls: Vec<String>,
    current: AtomicUsize,
    /// Whether the node of the last state stream accepts every member of a report.
    pub(crate) takes_new_reports: AtomicBool,
    /// Notifies when a state stream has connected again.
    pub(crate) reconnected: Notify,
}

impl Endpoints {
    /// Begins with the node at `first`, so that clients spread over the nodes.
    pub(crate) fn new(urls: Vec<String>, first: usize) -> Self {
        Self {
            current: AtomicUsize::new(first % urls.len().max(1)),
            urls,
            takes_new_reports: false.into(),
            reconnected: Notify::new(),
        }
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
        // If the compare-and-swap fails, another call has already switched nodes.
        let _ = self.current.compare_exchange(at, next, Ordering::Relaxed, Ordering::Relaxed);
    }

    /// All URLs, for messages.
    pub(crate) fn list(&self) -> String {
        self.urls.join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_failures_switch_the_node_once() {
        let nodes = Endpoints::new(vec!["a".into(), "b".into(), "c".into()], 4);
        assert_eq!(nodes.current(), (1, "b"));
        nodes.leave(1);
        nodes.leave(1);
        assert_eq!(nodes.current(), (2, "c"));
        nodes.leave(2);
        assert_eq!(nodes.current(), (0, "a"));
    }
}
