//! Takes the agent's own requests out of the results. At one request a second, they would hide the harm to a quiet
//! service, and each of their successes would end a run.

use crate::process::OwnProbes;
use crate::program::reading::{ResultGroup, WorkReading};
use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// If so many good requests are missing from the metrics within `MISSES_WINDOW`, they do not pass through the program.
const MISSES_MAX: usize = 3;
const MISSES_WINDOW: Duration = Duration::from_mins(5);
/// The metrics have stopped if they had this many checks in a row, and then nothing for `STOPPED_AFTER_PROBES` checks.
const STEADY_PROBES: u64 = 10;
const STOPPED_AFTER_PROBES: u64 = 3;
/// The class of the statuses from 200 to 299.
pub(super) const SUCCESS: u16 = 2;
const CLIENT_ERROR: u16 = 4;

/// Numbers of requests by the first digit of their status.
pub(super) type CountsByClass = BTreeMap<u16, u64>;

/// Subtracts one kind of the agent's requests.
#[derive(Debug, Default)]
pub(super) struct OwnRequests {
    /// Those that the last scrape did not have yet. The next one must.
    owed: CountsByClass,
    /// When the latest good requests were missing.
    misses: VecDeque<Instant>,
}

/// Finds the health checks that are new since the last scrape.
#[derive(Debug, Default)]
pub(super) struct ProbeCursor {
    answered: CountsByClass,
    /// Those that were returned as new.
    returned: CountsByClass,
    latest_class: Option<u16>,
}

/// Notices metrics that still answer but no longer count, as those of Caddy do when a change switches them off.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ProbeEcho {
    /// The good checks in a row during which the metrics have shown any request.
    shown: u64,
    /// The good checks since the metrics last showed a request.
    missing: u64,
}

impl OwnRequests {
    /// Removes the `new` requests for `path` from `results`. After a reset, the program may have forgotten them.
    pub(super) fn subtract(
        &mut self,
        new: &CountsByClass,
        path: &str,
        results: &mut Vec<ResultGroup>,
        is_reset: bool,
        now: Instant,
    ) {
        self.misses.retain(|at| now - *at < MISSES_WINDOW);
        let is_counted = self.misses.len() < MISSES_MAX;
        if is_reset {
            self.owed.clear();
        }

        // Metrics do not say which results are ours. The likeliest come first, and a quiet route keeps its successes.
        results.sort_by_key(|group| {
            let other_route =
                group.route.as_ref().map(|(_, pattern)| (pattern != path, Reverse(group.count)));
            (group.is_overdue, other_route, group.duration)
        });

        for class in 1..=5 {
            let new = new.get(&class).copied().unwrap_or(0);
            let mut left = new + self.owed.remove(&class).unwrap_or(0);
            for group in
                results.iter_mut().filter(|group| group.status.is_some_and(|code| code / 100 == class))
            {
                let found = left.min(group.count);
                left -= found;
                if is_counted {
                    group.count -= found;
                }
            }

            if !is_reset {
                self.owed.insert(class, left.min(new));
            }
            if left > new && class < CLIENT_ERROR {
                self.misses.push_front(now);
                self.misses.truncate(MISSES_MAX);
            }
        }
        results.retain(|group| group.count > 0);
    }
}

impl ProbeEcho {
    /// Takes the number of new good checks, and a reading that still includes them. Returns whether the metrics have stopped.
    pub(super) fn has_stopped(&mut self, probes: u64, reading: &WorkReading) -> bool {
        if reading.results.is_empty() && reading.open.unwrap_or(0) == 0 {
            self.missing += probes;
        } else {
            // One check may be missing because it ended just after the scrape.
            let earlier = if self.missing > 1 { 0 } else { self.shown };
            *self = Self { shown: earlier + probes, missing: 0 };
        }
        self.shown >= STEADY_PROBES && self.missing >= STOPPED_AFTER_PROBES
    }
}

impl ProbeCursor {
    pub(super) fn advance(&mut self, probes: &OwnProbes) -> CountsByClass {
        let mut answered = CountsByClass::new();
        for (status, count) in &probes.by_status {
            *answered.entry(status / 100).or_default() += count;
        }
        let grown = answered.iter().find(|(class, count)| self.answered.get(class) != Some(count));
        self.latest_class = grown.map(|(class, _)| *class).or(self.latest_class);
        self.answered.clone_from(&answered);

        // The program may have counted a check whose answer is still on its way. It will likely end like the last one.
        if let Some(class) = self.latest_class {
            *answered.entry(class).or_default() += probes.open;
        }

        for (class, count) in &mut answered {
            let returned = self.returned.entry(*class).or_default();
            *count = count.saturating_sub(*returned);
            *returned += *count;
        }
        answered
    }
}
