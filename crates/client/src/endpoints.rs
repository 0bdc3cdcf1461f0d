//! The URLs of the nodes, and the one in use.

use std::sync::atomic::{AtomicUsize, Ordering};

/// The URLs of the nodes. The client uses one node until it fails, then fails over to the next.
#[derive(Debug)]
pub(crate) struct Endpoints {
    urls: Vec<String>,
    current: AtomicUsize,
}

impl Endpoints {
    /// Begins with the node at `first`, so that clients spread over the nodes.
    pub(crate) fn new(urls: Vec<String>, first: usize) -> Self {
        Self { current: AtomicUsize::new(first % urls.len().max(1)), urls }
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
