//! What a node remembers about the table of another member.

use super::rows::InstanceKey;
use domain::EnvironmentId;
use rollout_rules::{ClockOffset, SteadyTime};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// The number of messages from which the offset of a peer's clock is estimated.
const OFFSET_SAMPLES: usize = 16;

/// How far a node has read the table of a peer.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub(crate) struct PullCursor {
    /// The process that the positions belong to; 0 before the first message.
    pub(crate) origin: u64,
    /// The last position that was read.
    pub(crate) position: u64,
    /// The position at which the node last had read everything.
    pub(crate) complete: u64,
    /// The last batch of usage that was read.
    pub(crate) usage: u64,
}

#[derive(Debug, Default)]
pub(crate) struct FleetPeer {
    pub(crate) cursor: PullCursor,
    /// Whether this node has read the peer's whole table, and the last pull has succeeded.
    pub(crate) is_heard: bool,
    /// When its last message arrived.
    pub(crate) heard_at: SteadyTime,
    /// The age of its table at that time.
    pub(crate) uptime: Duration,
    /// Instances whose report the peer has left out, but this node lacks.
    pub(crate) wanted: Vec<InstanceKey>,
    /// How far this node had read the members that it has lost. The peer may have heard more of them.
    pub(crate) lost: Vec<PullCursor>,
    /// How many of these the pull in progress names.
    pub(crate) lost_in_pull: usize,
    /// The peer's watchers that do not report.
    pub(crate) watchers: BTreeMap<EnvironmentId, u64>,
    /// For the last messages: the time of receipt on this node's clock, less the time of sending on the peer's.
    offsets: VecDeque<ClockOffset>,
}

impl FleetPeer {
    /// What converts the peer's times to this node's. The quickest recent message gives the estimate, so a delayed
    /// message does not make old reports look new.
    pub(crate) fn offset(&mut self, sent: SteadyTime, received: SteadyTime) -> ClockOffset {
        let offset = ClockOffset::between(sent, received);
        self.offsets.truncate(OFFSET_SAMPLES - 1);
        self.offsets.push_front(offset);
        self.offsets.iter().copied().fold(offset, ClockOffset::min)
    }
}
