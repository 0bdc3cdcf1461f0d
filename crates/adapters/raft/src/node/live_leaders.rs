//! Tells a leader that handed over from one that went silent. The first still responds to the proposals that were
//! forwarded to it. The second may never respond, and waiting for it would prolong a fail-over.

use super::ElectionTimeout;
use crate::type_config::NodeId;
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// For each node that led this one, the time until which it counts as live.
#[derive(Debug)]
pub(super) struct LiveLeaders {
    election_timeout: ElectionTimeout,
    live_until: Mutex<BTreeMap<NodeId, Instant>>,
}

impl LiveLeaders {
    pub(super) fn new(election_timeout: ElectionTimeout) -> Self {
        Self { election_timeout, live_until: Mutex::default() }
    }

    /// Records a message of `leader`. A learner has no other sign, because only voters learn of a transfer.
    pub(super) fn heard(&self, leader: NodeId) {
        self.extend(leader, self.election_timeout.lease());
    }

    /// Records that `leader` began a transfer, which can take longer than its lease under load.
    pub(super) fn hands_over(&self, leader: NodeId) {
        self.extend(leader, self.election_timeout.hand_over_timeout());
    }

    pub(super) fn contains(&self, leader: NodeId) -> bool {
        self.lock().get(&leader).is_some_and(|until| Instant::now() < *until)
    }

    fn extend(&self, leader: NodeId, by: Duration) {
        let until = Instant::now() + by;
        self.lock().entry(leader).and_modify(|known| *known = until.max(*known)).or_insert(until);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<NodeId, Instant>> {
        self.live_until.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::super::timing::HAND_OVER_TIMEOUT;
    use super::*;
    use tokio::time::advance;

    const LEASE: Duration = ElectionTimeout::DEFAULT.lease();

    #[tokio::test(start_paused = true)]
    async fn a_leader_is_live_during_its_own_lease() {
        let live = LiveLeaders::new(ElectionTimeout::DEFAULT);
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
        let live = LiveLeaders::new(ElectionTimeout::DEFAULT);
        live.hands_over(1);
        live.heard(1);
        advance(HAND_OVER_TIMEOUT / 2).await;
        assert!(live.contains(1));
        advance(HAND_OVER_TIMEOUT / 2).await;
        assert!(!live.contains(1));
    }
}
