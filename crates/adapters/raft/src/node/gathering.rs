//! The wait for more requests between two rounds of messages, under load only (ADR 0036).
//!
//! A round costs as much as several requests, and the clients of one round send their next requests just after it.

use std::time::Duration;
use tokio::time::Instant;

/// With fewer concurrent requests than this, none waits.
const CONCURRENT_MIN: usize = 4;
const WAIT_MAX: Duration = Duration::from_millis(3);

/// The next round begins when `requests` are queued, and at `deadline` at the latest.
#[derive(Clone, Copy, Debug)]
pub(super) struct Gathering {
    pub(super) requests: usize,
    pub(super) deadline: Instant,
}

impl Gathering {
    /// The wait after a round that has just ended; no longer than that round. It expects the `served` clients to come
    /// back, in addition to the `queued` ones. `None` if there is too little load to wait.
    pub(super) fn after(began: Instant, served: usize, queued: usize) -> Option<Self> {
        let requests = served + queued;
        let now = Instant::now();
        (requests >= CONCURRENT_MIN).then(|| Self { requests, deadline: now + (now - began).min(WAIT_MAX) })
    }
}
