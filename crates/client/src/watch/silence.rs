//! The idle timeout after which the connection of a watch counts as broken.

use parking_lot::Mutex;
use std::mem;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The timeout that applies while the server's heartbeat (bookmark) interval is still unknown: the maximum of
/// `http.watch_heartbeat_ms`, plus a margin for delays.
const SILENCE_MAX: Duration = Duration::from_secs(75);
/// The minimum timeout. A suspended process receives its events in a burst, so the measured interval can be too short.
const SILENCE_MIN: Duration = Duration::from_secs(30);
/// The additional time for a slow network.
const DELAY_MAX: Duration = Duration::from_secs(5);

/// Tracks how long a server has been silent.
///
/// While nothing changes, a server sends a bookmark event at a fixed interval. The first bookmark reveals the interval,
/// and the timeout is shortened to match. A node that has vanished without closing its connections is then detected
/// sooner.
#[derive(Debug)]
pub(super) struct Silence {
    began: Instant,
    interval: Duration,
}

impl Silence {
    /// Starts tracking a new connection.
    pub(super) fn new() -> Self {
        Self { began: Instant::now(), interval: SILENCE_MAX }
    }

    /// The time to wait for the next bytes.
    pub(super) fn limit(&self) -> Duration {
        (self.interval * 2 + DELAY_MAX).clamp(SILENCE_MIN, SILENCE_MAX)
    }

    /// Must be called at each event.
    pub(super) fn end(&mut self, is_bookmark: bool) {
        let silence = mem::replace(&mut self.began, Instant::now()).elapsed();
        if is_bookmark {
            self.interval = silence;
        }
    }
}

/// When the open connection of a watch last received bytes. Clones share the value.
#[derive(Clone, Debug, Default)]
pub(super) struct LastArrival(Arc<Mutex<Option<Instant>>>);

impl LastArrival {
    pub(super) fn set(&self, at: Option<Instant>) {
        *self.0.lock() = at;
    }

    /// `None` if no connection is open, or if the connection has received nothing yet.
    pub(super) fn elapsed(&self) -> Option<Duration> {
        let at = *self.0.lock();
        at.map(|at| at.elapsed())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    #[tokio::test(start_paused = true)]
    async fn the_first_bookmark_reveals_the_interval() {
        let mut silence = Silence::new();
        assert_eq!(silence.limit(), SILENCE_MAX);
        advance(Duration::from_secs(2)).await;
        silence.end(false);
        assert_eq!(silence.limit(), SILENCE_MAX, "a change says nothing about the interval");
        advance(Duration::from_secs(15)).await;
        silence.end(true);
        assert_eq!(silence.limit(), Duration::from_secs(35));
        silence.end(true);
        assert_eq!(silence.limit(), SILENCE_MIN);
    }
}
