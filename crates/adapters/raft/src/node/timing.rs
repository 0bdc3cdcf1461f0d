//! Time limits and bounds of a node. `ElectionTimeout` lengthens those that must outlast an election.

use std::time::Duration;

/// How long a write or a linearizable read waits for a leader. A fail-over takes up to 1 s if the leader's machine
/// disappears silently.
pub(super) const LEADER_WAIT: Duration = Duration::from_secs(3);
/// A request to the leader waits at least this long for a response, even if the leader is replaced meanwhile. The
/// reason is that a former leader still responds after a leadership transfer.
pub(super) const FORMER_LEADER_WAIT: Duration = Duration::from_millis(600);
/// Time limit of a leadership transfer.
pub(super) const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(2);
/// Time limit of a write, including the wait for a leader.
pub(super) const PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a read waits for its barrier or its revision.
pub(super) const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// Pause before a retry.
pub(super) const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// The heartbeat interval, in milliseconds.
pub(super) const HEARTBEAT_MS: u64 = 100;
/// Time without messages after which a leader no longer counts as known, in milliseconds.
pub(super) const LEADER_SILENCE_MS_MAX: u64 = 3000;
/// Maximum number of proposals of this node that wait for their outcome.
pub(super) const PROPOSALS_MAX: usize = 4096;
/// How long a restarted node waits for a response from the leader before it serves clients.
pub(super) const FIRST_CONTACT_TIMEOUT: Duration = Duration::from_millis(3 * HEARTBEAT_MS);
/// How long a restarted node waits to catch up on missed changes, once the leader has responded.
pub(super) const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(3);
