//! The URLs of the nodes, and the one in use.

use crate::node_failures::NodeFailures;
use parking_lot::Mutex;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// For how long calls pass over a node that has not responded, as long as another one responds.
const SILENCE_KEPT: Duration = Duration::from_secs(30);

/// The order of the nodes, and what is known of them. Several clients may share it.
#[derive(Debug)]
struct NodeRing {
    urls: Vec<String>,
    /// The URLs in the order in which they were given.
    list: String,
    current: AtomicUsize,
    /// How often a client has left a node, be it for the same one.
    failovers: AtomicUsize,
    /// For each node, when it last kept a client waiting; `None` if it has responded since.
    silences: Mutex<Vec<Option<Instant>>>,
}

/// The URLs of the nodes. The client uses one node until it fails, then fails over to the next.
#[derive(Debug)]
pub(crate) struct Endpoints {
    ring: Arc<NodeRing>,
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
        Self::of(Arc::new(NodeRing {
            current: AtomicUsize::new(0),
            failovers: AtomicUsize::new(0),
            silences: Mutex::new(vec![None; urls.len()]),
            list,
            urls,
        }))
    }

    /// The endpoints of another client, which fails over together with this one. `None` if it has other URLs.
    pub(crate) fn shared_for(&self, urls: &[String]) -> Option<Self> {
        (self.ring.list == urls.join(", ")).then(|| Self::of(Arc::clone(&self.ring)))
    }

    fn of(ring: Arc<NodeRing>) -> Self {
        Self {
            ring,
            last_contact: Instant::now().into(),
            reconnected: Notify::new(),
            streams: AtomicU64::new(0),
            failures: NodeFailures::default(),
        }
    }

    /// Changes with each failover, and with each new stream, whose node may have restarted.
    pub(crate) fn connection(&self) -> (usize, u64) {
        (self.ring.failovers.load(Ordering::Relaxed), self.streams.load(Ordering::Relaxed))
    }

    pub(crate) fn note_contact(&self) {
        *self.last_contact.lock() = Instant::now();
    }

    pub(crate) fn last_contact(&self) -> Instant {
        *self.last_contact.lock()
    }

    pub(crate) fn urls(&self) -> &[String] {
        &self.ring.urls
    }

    /// The number of nodes.
    pub(crate) fn len(&self) -> usize {
        self.ring.urls.len()
    }

    /// The index and the URL of the node in use.
    pub(crate) fn current(&self) -> (usize, &str) {
        let at = self.ring.current.load(Ordering::Relaxed);
        (at, &self.ring.urls[at])
    }

    /// The index of the node to which a request was sent.
    pub(crate) fn index_of(&self, request: &reqwest::Url) -> usize {
        let is_below = |at: &usize| {
            let api = reqwest::Url::parse(&format!("{}/api/", self.ring.urls[*at]));
            api.is_ok_and(|api| request.as_str().starts_with(api.as_str()))
        };
        let (current, _) = self.current();
        std::iter::once(current).chain(0..self.len()).find(is_below).unwrap_or(current)
    }

    /// Switches to the next node, unless another call has already done so.
    pub(crate) fn leave(&self, at: usize) {
        let next = (at + 1) % self.len();
        self.ring.failovers.fetch_add(1, Ordering::Relaxed);
        // If the compare-and-swap fails, another call has already switched nodes.
        let _ = self.ring.current.compare_exchange(at, next, Ordering::Relaxed, Ordering::Relaxed);
    }

    /// Makes this the node in use.
    pub(crate) fn choose(&self, at: usize) {
        self.ring.current.store(at, Ordering::Relaxed);
    }

    pub(crate) fn note_silence(&self, at: usize) {
        self.ring.silences.lock()[at] = Some(Instant::now());
    }

    pub(crate) fn note_response(&self, at: usize) {
        self.ring.silences.lock()[at] = None;
    }

    /// Moves on from nodes that were silent a short time ago, unless all were. Returns how many it has left.
    pub(crate) fn skip_silent(&self) -> usize {
        let (from, _) = self.current();
        let ahead = (from..self.len()).chain(0..from);
        let silences = self.ring.silences.lock();
        let may_respond = |at: usize| silences[at].is_none_or(|since| since.elapsed() >= SILENCE_KEPT);
        let skipped = ahead.clone().position(may_respond).unwrap_or(0);
        for at in ahead.take(skipped) {
            self.leave(at);
        }
        skipped
    }

    /// All URLs, for messages.
    pub(crate) fn list(&self) -> String {
        self.ring.list.clone()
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

    #[test]
    fn clients_of_the_same_nodes_fail_over_together() {
        let urls = ["a", "b", "c"].map(str::to_owned);
        let first = Endpoints::new(urls.to_vec());
        let second = first.shared_for(&urls).expect("the same nodes");
        first.leave(0);
        assert_eq!(second.current(), first.current());
        assert!(first.shared_for(&urls[..1]).is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_node_is_skipped_for_a_time_unless_all_are_silent() {
        let nodes = Endpoints::new(vec!["a".into(), "b".into(), "c".into()]);
        nodes.note_silence(0);
        nodes.note_silence(1);
        nodes.note_silence(2);
        assert_eq!((nodes.skip_silent(), nodes.current().0), (0, 0));
        nodes.note_response(2);
        assert_eq!((nodes.skip_silent(), nodes.current().0), (2, 2));

        nodes.leave(2);
        tokio::time::advance(SILENCE_KEPT).await;
        assert_eq!((nodes.skip_silent(), nodes.current().0), (0, 0));
    }
}
