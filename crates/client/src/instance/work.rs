//! Counts the requests and jobs of an application. It knows no signals and no framework.

use guardian_api::{DURATION_BOUNDS_MS, WorkBody};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// Work that has been open for this time is stuck.
const STUCK_AFTER: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct WorkTally {
    /// Whether the application has a layer, or has timed a job.
    pub(super) is_used: bool,
    counts: WorkBody,
    /// By the order of their starts.
    open: BTreeMap<u64, OpenWork>,
    /// The work that is open in another process, and already counts as started.
    observed_open: u64,
    observed_oldest: Duration,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum WorkOutcome {
    Good,
    ClientError,
    Throttled,
    Failed,
    /// The caller has left, so the work is neither open nor finished.
    Abandoned,
}

/// The work that has finished or failed so far, and the work that is stuck now.
#[derive(Clone, Copy, Debug)]
pub(super) struct WorkProgress {
    pub(super) finished: u64,
    pub(super) failed: u64,
    pub(super) stuck: u64,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct WorkDuration {
    pub(super) took: Duration,
    /// `None` if that is not known, or was counted before.
    pub(super) is_in_time: Option<bool>,
}

#[derive(Debug)]
struct OpenWork {
    began: Instant,
    /// `None` for a job, and for a request that was counted as slow.
    slow_after: Option<Duration>,
}

impl WorkOutcome {
    pub(super) fn of_status(status: u16) -> Self {
        match status {
            ..400 => Self::Good,
            429 => Self::Throttled,
            400..500 => Self::ClientError,
            500.. => Self::Failed,
        }
    }
}

impl WorkTally {
    /// Returns the number for [`Self::end`].
    pub(super) fn begin(&mut self, slow_after: Option<Duration>) -> u64 {
        self.is_used = true;
        self.counts.started += 1;
        self.open.insert(self.counts.started, OpenWork { began: Instant::now(), slow_after });
        self.counts.started
    }

    /// Returns `None` if the work is not open.
    pub(super) fn end(&mut self, number: u64, outcome: WorkOutcome) -> Option<WorkDuration> {
        let work = self.open.remove(&number)?;
        let took = work.began.elapsed();
        let is_in_time = work.slow_after.map(|limit| took <= limit);

        self.finish(outcome, Some(took));
        let is_in_time = is_in_time.filter(|is_in_time| outcome != WorkOutcome::Abandoned || !is_in_time);
        Some(WorkDuration { took, is_in_time })
    }

    /// Counts work that has ended in another process.
    pub(super) fn end_observed(&mut self, outcome: WorkOutcome, took: Option<Duration>) {
        self.is_used = true;
        match self.observed_open.checked_sub(1) {
            Some(left) => self.observed_open = left,
            None => self.counts.started += 1,
        }
        self.finish(outcome, took);
    }

    /// Takes the work that is open in another process. Work that has gone without an end was abandoned.
    pub(super) fn set_observed_open(&mut self, open: u64, oldest: Duration) {
        self.is_used = true;
        self.counts.started = self.counts.started.saturating_add(open.saturating_sub(self.observed_open));
        self.observed_open = open;
        self.observed_oldest = oldest;
    }

    fn finish(&mut self, outcome: WorkOutcome, took: Option<Duration>) {
        match outcome {
            WorkOutcome::Good => {
                if let Some(took) = took {
                    self.counts.durations[bucket_of(took)] += 1;
                }
            }
            WorkOutcome::ClientError => self.counts.client_errors += 1,
            WorkOutcome::Throttled => self.counts.throttled += 1,
            WorkOutcome::Failed => self.counts.failed += 1,
            WorkOutcome::Abandoned => return,
        }
        self.counts.finished += 1;
    }

    /// Counts the failure of a response that has started.
    pub(super) fn cut_off(&mut self) {
        self.counts.failed += 1;
    }

    /// The number of open requests that have become slow since the last call.
    pub(super) fn take_slow(&mut self) -> usize {
        let now = Instant::now();
        self.open
            .values_mut()
            .filter_map(|work| work.slow_after.take_if(|limit| now - work.began > *limit))
            .count()
    }

    pub(super) fn progress(&self) -> WorkProgress {
        let now = Instant::now();
        let stuck = self.open.values().take_while(|work| now - work.began >= STUCK_AFTER).count();
        WorkProgress { finished: self.counts.finished, failed: self.counts.failed, stuck: stuck as u64 }
    }

    pub(super) fn counts(&self) -> Option<WorkBody> {
        let mut counts = self.is_used.then(|| self.counts.clone())?;
        let oldest = self.open.values().next().map_or_default(|work| work.began.elapsed());
        counts.oldest_open_ms = milliseconds(oldest.max(self.observed_oldest));
        Some(counts)
    }
}

/// The position of a duration in `durations`. A bound belongs to its bucket.
pub(super) fn bucket_of(took: Duration) -> usize {
    DURATION_BOUNDS_MS.partition_point(|ms| Duration::from_millis(*ms) < took)
}

pub(super) fn milliseconds(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    #[tokio::test(start_paused = true)]
    async fn a_request_is_slow_once_and_an_abandoned_one_is_not_finished() {
        let mut tally = WorkTally::default();
        let limit = Some(Duration::from_millis(7));
        let late = tally.begin(limit);
        let left_early = tally.begin(limit);
        let left_late = tally.begin(limit);
        assert_eq!(tally.end(left_early, WorkOutcome::Abandoned).expect("open work").is_in_time, None);

        advance(Duration::from_millis(10)).await;
        assert_eq!(tally.end(left_late, WorkOutcome::Abandoned).expect("open work").is_in_time, Some(false));
        assert_eq!(tally.take_slow(), 1);
        assert_eq!(tally.take_slow(), 0);
        assert_eq!(tally.counts().expect("work").oldest_open_ms, 10);
        assert_eq!(tally.end(late, WorkOutcome::Good).expect("open work").is_in_time, None);

        let counts = tally.counts().expect("work");
        assert_eq!([counts.started, counts.finished, counts.oldest_open_ms], [3, 1, 0]);
        assert_eq!(counts.durations[..3], [0, 1, 0], "a bound belongs to its bucket");
    }
}
