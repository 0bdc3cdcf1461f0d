//! The election timeout, and the time limits that must grow with it.
//!
//! A follower first waits for the leader's lease, which is a third longer than the timeout. It then waits for a random
//! time between the timeout and the lease. With the default, it starts an election after 700 to 800 ms without a
//! leader. Other followers refuse to vote while their lease is valid, so a leader can pause for half a second without
//! causing an election (ADR 0018).

use super::timing::{HAND_OVER_TIMEOUT, HEARTBEAT_MS, LEADER_WAIT, PROPOSE_TIMEOUT, READ_TIMEOUT};
use std::time::Duration;

/// The lower bound of openraft's randomised election timeout.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ElectionTimeout {
    ms: u64,
}

impl ElectionTimeout {
    /// The timeout for which the constants in `timing` are chosen.
    pub const DEFAULT: Self = Self { ms: 3 * HEARTBEAT_MS };

    /// A node does not start unless the timeout is longer than the heartbeat interval.
    pub const fn from_millis(ms: u64) -> Self {
        Self { ms }
    }

    pub(super) const fn min_ms(self) -> u64 {
        self.ms
    }

    pub(super) const fn max_ms(self) -> u64 {
        self.ms * 4 / 3
    }

    /// The leader's lease. An election cannot replace a leader until it has been silent for longer than this.
    pub(super) const fn lease(self) -> Duration {
        Duration::from_millis(self.max_ms())
    }

    /// On the leader, a response from a majority counts as leader contact only if it is at most this old.
    pub(super) fn majority_heard_within(self) -> Duration {
        self.lease() + Duration::from_millis(HEARTBEAT_MS)
    }

    /// How long a write or a linearizable read waits for a leader.
    pub(super) fn leader_wait(self) -> Duration {
        LEADER_WAIT + self.added_failover_time()
    }

    /// Time limit of a write, including the wait for a leader.
    pub(super) fn propose_timeout(self) -> Duration {
        PROPOSE_TIMEOUT + self.added_failover_time()
    }

    /// Time limit of a linearizable read, including the wait for a leader.
    pub(super) fn read_timeout(self) -> Duration {
        READ_TIMEOUT + self.added_failover_time()
    }

    /// Time limit of a leadership transfer. The successor's vote may take a whole timeout to reach the disks.
    pub(super) fn hand_over_timeout(self) -> Duration {
        HAND_OVER_TIMEOUT + Duration::from_millis(self.ms.saturating_sub(Self::DEFAULT.ms))
    }

    /// How much later than with the default the last follower starts its election.
    fn added_failover_time(self) -> Duration {
        2 * self.lease().saturating_sub(Self::DEFAULT.lease())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_changes_no_time_limit() {
        let timeout = ElectionTimeout::DEFAULT;
        assert_eq!((timeout.min_ms(), timeout.max_ms()), (300, 400));
        assert_eq!(timeout.leader_wait(), LEADER_WAIT);
        assert_eq!(timeout.propose_timeout(), PROPOSE_TIMEOUT);
        assert_eq!(timeout.read_timeout(), READ_TIMEOUT);
        assert_eq!(timeout.hand_over_timeout(), HAND_OVER_TIMEOUT);
    }

    #[test]
    fn a_request_outlasts_a_failover_and_ends_before_the_default_http_timeout() {
        for ms in [300, 301, 1000, 2000] {
            let timeout = ElectionTimeout::from_millis(ms);
            let elected_by = 2 * timeout.lease() + Duration::from_millis(ms);
            assert!(elected_by < timeout.leader_wait(), "{ms}");
            for limit in [timeout.propose_timeout(), timeout.read_timeout()] {
                assert!(timeout.leader_wait() < limit && limit < Duration::from_secs(10), "{ms}");
            }
        }
    }
}
