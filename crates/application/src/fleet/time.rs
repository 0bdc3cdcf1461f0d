//! Times on the steady clock of a node, and the order in which reports arrive.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A time on the steady clock of one node, in microseconds. Negative if it is before the start of that clock.
pub(crate) type Micros = i64;

pub(crate) const SECOND: Micros = 1_000_000;

pub(crate) fn micros(duration: Duration) -> Micros {
    Micros::try_from(duration.as_micros()).unwrap_or(Micros::MAX)
}

/// The time from `then` to `now`; zero if `then` is later.
pub(crate) fn age(then: Micros, now: Micros) -> Duration {
    Duration::from_micros(u64::try_from(now.saturating_sub(then)).unwrap_or_default())
}

/// The arrival of a report or a goodbye at a node.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(crate) struct Arrival {
    /// The process that received it.
    pub(crate) origin: u64,
    /// Its position among the arrivals of that process.
    pub(crate) sequence: u64,
    pub(crate) at: Micros,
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
