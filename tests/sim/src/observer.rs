//! Counts the events that the Raft core reports, to show which situations a run covered.

use adapter_raft::observe::{AppendSize, Observer};
use parking_lot::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

/// Counters over all processes of a node.
#[derive(Debug, Default)]
pub struct NodeCounters {
    pub snapshots_built: AtomicU64,
    pub snapshots_installed: AtomicU64,
    pub leaders: AtomicU64,
    /// How often the node, as the leader, found that a member lacks acknowledged entries.
    pub regressions: AtomicU64,
    /// The latest vote that the node granted in a response, as term and candidate.
    answered: Mutex<(u64, u64)>,
}

impl NodeCounters {
    /// The latest vote, as term and candidate, that any process of the node granted.
    pub fn answered_vote(&self) -> (u64, u64) {
        *self.answered.lock()
    }
}

impl Observer for NodeCounters {
    fn applied(&self, _: usize, _: f64) {}

    fn log_flushed(&self, _: AppendSize, _: f64) {}

    fn snapshot_built(&self, _: f64) {
        self.snapshots_built.fetch_add(1, Ordering::Relaxed);
    }

    fn snapshot_installed(&self) {
        self.snapshots_installed.fetch_add(1, Ordering::Relaxed);
    }

    fn leader_changed(&self) {
        self.leaders.fetch_add(1, Ordering::Relaxed);
    }

    fn log_regressed(&self) {
        self.regressions.fetch_add(1, Ordering::Relaxed);
    }

    fn stands_by_vote(&self, term: u64, candidate: u64) {
        let mut answered = self.answered.lock();
        *answered = (*answered).max((term, candidate));
    }
}
