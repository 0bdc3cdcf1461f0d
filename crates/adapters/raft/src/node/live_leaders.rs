//! Tells a leader that handed over from one that went silent. The first still responds to the proposals that were
//! forwarded to it. The second may never respond, and waiting for it would prolong a fail-over.

use super::timing::{ELECTION_MS_MAX, HAND_OVER_TIMEOUT};
use crate::type_config::NodeId;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// The leader's lease. An election cannot replace a leader until it has been silent for longer than this.
const LEASE: Duration = Duration::from_millis(ELECTION_MS_MAX);

/// For each node that led this one, the time until which it counts as live.
#[derive(Debug, Default)]
pub(super) struct LiveLeaders(Mutex<BTreeMap<NodeId, Instant>>);

impl LiveLeaders {
    /// Records a message of `leader`. A read-only member has no other sign, because only voters learn of a transfer.
    pub(super) fn heard(&self, leader: NodeId) {
        self.extend(leader, LEASE);
    }

    /// Records that `leader` began a transfer, which can take longer than its lease under load.
    pub(super) fn hands_over(&self, leader: NodeId) {
        self.extend(leader, HAND_OVER_TIMEOUT);
    }

    pub(super) fn contains(&self, leader: NodeId) -> bool {
        self.lock().get(&leader).is_some_and(|until| Instant::now() < *until)
    }

    fn extend(&self, leader: NodeId, by: Duration) {
        let until = Instant::now() + by;
        self.lock().entry(leader).and_modify(|known| *known = until.max(*known)).or_insert(until);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<NodeId, Instant>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    #[tokio::test(start_paused = true)]
    async fn a_leader_is_live_during_its_own_lease() {
        let live = LiveLeaders::default();
        assert!(!live.contains(1));
        live.heard(1);
        advance(LEASE / 2).await;
        live.heard(2);
        assert!(live.contains(1));
        advance(LEASE / 2).await;
        assert!(!live.contains(1) && live.contains(2));
    }

    #[tokio::test(start_paused = true)]
    async fn a_late_heartbeat_does_not_shorten_a_transfer() {
        let live = LiveLeaders::default();
        live.hands_over(1);
        live.heard(1);
        advance(HAND_OVER_TIMEOUT / 2).await;
        assert!(live.contains(1));
        advance(HAND_OVER_TIMEOUT / 2).await;
        assert!(!live.contains(1));
    }
}
