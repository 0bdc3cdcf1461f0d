//! The order in which reports arrive.

use rollout_rules::SteadyTime;
use serde::{Deserialize, Serialize};

/// The arrival of a report or a goodbye at a node.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(crate) struct Arrival {
    /// The process that received it.
    pub(crate) origin: u64,
    /// Its position among the arrivals of that process.
    pub(crate) sequence: u64,
    pub(crate) at: SteadyTime,
}

impl Arrival {
    pub(super) fn id(self) -> (u64, u64) {
        (self.origin, self.sequence)
    }

    pub(crate) fn is_after(self, other: Self) -> bool {
        if self.origin == other.origin {
            self.sequence > other.sequence
        } else {
            (self.at, self.origin) > (other.at, other.origin)
        }
    }
}
