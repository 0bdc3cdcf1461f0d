//! What a process counts about its work, since its start. Nodes exchange these counters, so their fields keep their names.

use serde::{Deserialize, Serialize};

/// The upper bounds of the buckets of durations. One more bucket has the rest. All clients use the same, so they never
/// change.
pub const DURATION_BOUNDS_MS: [u64; 29] = [
    5, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1_000, 1_500, 2_000, 3_000, 5_000, 7_000,
    10_000, 15_000, 20_000, 30_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000,
];
pub const DURATION_BUCKETS: usize = DURATION_BOUNDS_MS.len() + 1;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct MeasureCounters {
    /// On the steady clock of the process. Rates use it, because reports can be late.
    pub uptime_ms: u64,
    pub cpu_ms: Option<u64>,
    /// `None` if the application counts no work.
    pub work: Option<WorkCounters>,
}

/// Requests or jobs.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct WorkCounters {
    pub started: u64,
    /// Without the work whose caller left before its response started.
    pub finished: u64,
    pub failed: u64,
    /// Responses with a status from 400 to 499, except 429.
    pub client_errors: u64,
    /// Responses with the status 429.
    pub throttled: u64,
    /// The age of the oldest work that is open. This is no counter.
    pub oldest_open_ms: u64,
    /// Only of good work.
    pub durations: [u64; DURATION_BUCKETS],
}

impl MeasureCounters {
    /// Why this reading cannot follow an earlier one of the same process; `None` if it can.
    pub fn fault_after(&self, earlier: &Self) -> Option<&'static str> {
        let works = self.work.as_ref().zip(earlier.work.as_ref());
        if self.uptime_ms < earlier.uptime_ms {
            Some("uptime_ms runs backwards")
        } else if self.cpu_ms.is_some() && self.cpu_ms < earlier.cpu_ms {
            Some("cpu_ms runs backwards")
        } else if works
            .is_some_and(|(new, old)| new.counters().zip(old.counters()).any(|(new, old)| new < old))
        {
            Some("a counter of work runs backwards")
        } else {
            None
        }
    }
}

impl WorkCounters {
    /// Applies the operation to each counter of both.
    pub(super) fn combine(&mut self, other: &Self, operation: impl Fn(u64, u64) -> u64) {
        self.started = operation(self.started, other.started);
        self.finished = operation(self.finished, other.finished);
        self.failed = operation(self.failed, other.failed);
        self.client_errors = operation(self.client_errors, other.client_errors);
        self.throttled = operation(self.throttled, other.throttled);
        for bucket in 0..DURATION_BUCKETS {
            self.durations[bucket] = operation(self.durations[bucket], other.durations[bucket]);
        }
    }

    fn counters(&self) -> impl Iterator<Item = u64> {
        [self.started, self.finished, self.failed, self.client_errors, self.throttled]
            .into_iter()
            .chain(self.durations)
    }
}
