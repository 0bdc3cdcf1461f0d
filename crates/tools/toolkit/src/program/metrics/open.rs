//! Finds requests that hang, from a gauge of the open ones.
//!
//! A gauge does not say which requests are open. But if ten were open a second ago, and only three have ended since, then
//! seven have waited for that second. Only what is proven in this way counts, so a busy program does not look slow.

use crate::program::reading::{ResultGroup, WorkReading};
use std::cmp::Reverse;
use std::time::Duration;
use tokio::time::Instant;

/// As in the SDKs.
pub(super) const SLOW_AFTER: Duration = Duration::from_secs(1);

/// The requests of one part of a program, such as a backend, that wait for their response.
#[derive(Debug, Default)]
pub(super) struct WaitingRequests {
    /// Those that were counted as overdue, and have not ended.
    overdue: u64,
    /// Renewed as soon as it is old enough to show slow requests.
    recent: Option<WaitingSince>,
    /// Renewed when all of its requests may have ended.
    oldest: Option<WaitingSince>,
}

/// At least `count` of the requests that waited at `since` still do.
#[derive(Clone, Copy, Debug)]
struct WaitingSince {
    since: Instant,
    count: u64,
}

/// The responses that have started and not ended, such as downloads and streams of events. They are open, but nobody
/// waits for them.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RunningResponses(u64);

impl WaitingRequests {
    /// Takes the number of requests that wait now, and the `results` since the last call, and adds both to `reading`.
    pub(super) fn advance(
        &mut self,
        waiting: u64,
        mut results: Vec<ResultGroup>,
        now: Instant,
        reading: &mut WorkReading,
    ) {
        self.mark_overdue(waiting, &mut results);
        self.note_ends(results.iter().map(|group| group.count).sum());

        let remaining = |old: WaitingSince| WaitingSince { count: old.count.min(waiting), ..old };
        let present = WaitingSince { since: now, count: waiting };

        let mut recent = self.recent.map_or(present, remaining);
        if now - recent.since >= SLOW_AFTER {
            reading.overdue += recent.count.saturating_sub(self.overdue);
            self.overdue = self.overdue.max(recent.count);
            recent = present;
        }
        self.recent = Some(recent);

        let oldest = self.oldest.map(remaining).filter(|oldest| oldest.count > 0).unwrap_or(present);
        self.oldest = Some(oldest);

        reading.oldest_open = reading.oldest_open.max(now - oldest.since);
        *reading.open.get_or_insert(0) += waiting;
        reading.results.extend(results.into_iter().filter(|group| group.count > 0));
    }

    /// Takes the number of requests that have ended, such as probes, which are in no results.
    pub(super) fn note_ends(&mut self, ended: u64) {
        for earlier in self.recent.iter_mut().chain(&mut self.oldest) {
            earlier.count = earlier.count.saturating_sub(ended);
        }
    }

    /// Marks the results of requests that were counted as overdue, so that they are not slow twice.
    fn mark_overdue(&mut self, waiting: u64, results: &mut Vec<ResultGroup>) {
        let is_slow =
            |group: &ResultGroup| group.duration.map_or(group.status.is_none(), |took| took > SLOW_AFTER);
        let slow: u64 = results.iter().filter(|group| is_slow(group)).map(|group| group.count).sum();
        let mut left = slow.min(self.overdue).max(self.overdue.saturating_sub(waiting));
        self.overdue -= left;

        results.sort_by_key(|group| Reverse((is_slow(group), group.duration.is_none(), group.status)));
        let mut marked = Vec::new();
        for group in results.iter_mut() {
            let count = left.min(group.count);
            if count > 0 {
                left -= count;
                group.count -= count;
                marked.push(ResultGroup { count, is_overdue: true, ..group.clone() });
            }
        }
        results.extend(marked);
    }
}

impl RunningResponses {
    /// Before the first scrape, any of the `open` requests may have got its response.
    pub(super) fn at_most(open: u64) -> Self {
        Self(open)
    }

    /// Takes the responses that have `started` and `ended` since the last call. Returns how many ends had no start.
    pub(super) fn advance(&mut self, started: u64, ended: u64, open: u64) -> u64 {
        let running = self.0 + started;
        self.0 = running.saturating_sub(ended).min(open);
        ended.saturating_sub(running)
    }

    pub(super) fn count(self) -> u64 {
        self.0
    }
}
