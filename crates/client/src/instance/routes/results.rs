//! The results of one route: their counts in two periods, and their runs.

use super::counts::add_result;
use guardian_api::RouteCountsBody;
use serde::{Deserialize, Serialize};
use std::array;
use std::time::Duration;

const PERIOD_MS: u64 = 15 * 60_000;
/// The longest time that the counts cover.
pub(super) const PAST_MS: u64 = 2 * PERIOD_MS;
/// A run with a lower chance is unlikely.
const UNLIKELY_CHANCE: f64 = 0.1;
/// Until a run has a lower chance, its results may be usual ones from before a change.
const USUAL_CHANCE: f64 = 0.02;
/// A variant with fewer results takes the past of its route.
const VARIANT_RESULTS_MIN: u32 = 5;
/// A shorter run stays in the counts when a change ends it.
const REPAIRED_RESULTS_MIN: u32 = 5;

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) enum ResultKind {
    Success,
    Redirect,
    ClientError,
    Failure,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct TimedResult {
    pub(super) kind: ResultKind,
    /// Whether it is the client error 429.
    pub(super) is_throttled: bool,
    pub(super) took: Option<Duration>,
    pub(super) at: u64,
    /// Whether the running configs have changed within the minute before it.
    pub(super) follows_change: bool,
}

/// A count for each [`ResultKind`].
type CountsByKind = [u32; 4];

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(super) struct PastResults {
    pub(super) elapsed_ms: u64,
    counts: CountsByKind,
}

/// The latest results in a row that are of one kind.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(super) struct ResultRun {
    pub(super) kind: ResultKind,
    pub(super) results: u32,
    /// The time of the first result with which it was no longer usual, or else of its last one.
    pub(super) began_at: u64,
    pub(super) last_at: u64,
    /// From just before its first result.
    pub(super) past: PastResults,
}

#[derive(Debug, Deserialize, Serialize)]
pub(super) struct ResultHistory {
    first_at: u64,
    pub(super) last_at: u64,
    newer_began_at: u64,
    newer: CountsByKind,
    older: CountsByKind,
    failures: Option<ResultRun>,
    /// The run of redirects, or of client errors.
    refusals: Option<ResultRun>,
    /// All results since the first call. A file of version 0.5.0 lacks them.
    #[serde(default)]
    pub(super) counts: RouteCountsBody,
}

impl ResultKind {
    pub(super) fn of(status: u16) -> Self {
        match status {
            ..300 | 304 => Self::Success,
            300..400 => Self::Redirect,
            400..500 => Self::ClientError,
            500.. => Self::Failure,
        }
    }

    /// Whether the status is below 400, which shows that the application has such a path.
    pub(super) fn is_good(self) -> bool {
        matches!(self, Self::Success | Self::Redirect)
    }
}

impl PastResults {
    pub(super) fn count(&self, kind: ResultKind) -> u32 {
        self.counts[kind as usize]
    }

    fn total(&self) -> u32 {
        self.counts.into_iter().fold(0, u32::saturating_add)
    }
}

impl ResultRun {
    /// The logarithm of its chance. The chance of a long run is too small for a float.
    pub(super) fn log_chance(&self) -> f64 {
        let share = (f64::from(self.past.count(self.kind)) + 1.0) / (f64::from(self.past.total()) + 2.0);
        f64::from(self.results) * share.ln()
    }

    pub(super) fn is_unlikely(&self) -> bool {
        self.results >= 2 && self.has_other_past() && self.log_chance() < UNLIKELY_CHANCE.ln()
    }

    fn has_other_past(&self) -> bool {
        self.past.count(self.kind) < self.past.total()
    }

    /// `run` with one more result, or else a new run.
    fn extended(run: Option<Self>, result: TimedResult, past: PastResults) -> Self {
        let TimedResult { kind, at, .. } = result;
        let run = run.unwrap_or(Self { kind, results: 0, began_at: at, last_at: at, past });
        let may_be_usual = run.results < 2 || (run.has_other_past() && run.log_chance() >= USUAL_CHANCE.ln());
        let began_at = if may_be_usual { at } else { run.began_at };
        Self { results: run.results.saturating_add(1), began_at, last_at: at, ..run }
    }
}

impl ResultHistory {
    pub(super) fn new(now: u64) -> Self {
        Self {
            first_at: now,
            last_at: now,
            newer_began_at: now,
            newer: CountsByKind::default(),
            older: CountsByKind::default(),
            failures: None,
            refusals: None,
            counts: RouteCountsBody::default(),
        }
    }

    pub(super) fn record(&mut self, result: TimedResult) {
        self.end_runs(result);
        match result.kind {
            ResultKind::Success => {}
            ResultKind::Redirect | ResultKind::ClientError => {
                self.refusals = Some(ResultRun::extended(self.refusals, result, self.past(result.at)));
            }
            ResultKind::Failure => {
                self.failures = Some(ResultRun::extended(self.failures, result, self.past(result.at)));
            }
        }
        self.count(result);
    }

    /// As [`Self::record`], for a variant, which may refuse its share of users.
    pub(super) fn record_variant(&mut self, result: TimedResult, route: PastResults) {
        self.end_runs(result);
        if result.kind == ResultKind::Failure {
            let own = self.past(result.at);
            let past = if own.total() < VARIANT_RESULTS_MIN { route } else { own };
            self.failures = Some(ResultRun::extended(self.failures, result, past));
        }
        self.count(result);
    }

    pub(super) fn past(&self, now: u64) -> PastResults {
        let (began_at, newer, older) = self.periods(now);
        PastResults {
            elapsed_ms: now.saturating_sub(began_at.saturating_sub(PERIOD_MS).max(self.first_at)),
            counts: array::from_fn(|kind| newer[kind].saturating_add(older[kind])),
        }
    }

    pub(super) fn runs(&self) -> impl Iterator<Item = &ResultRun> {
        self.failures.iter().chain(&self.refusals)
    }

    /// Drops the runs that a discarded candidate may have caused, so that they do not excuse the next one.
    pub(super) fn drop_runs_since(&mut self, since: u64) {
        let is_later = |run: &mut ResultRun| run.began_at >= since;
        let dropped = [self.failures.take_if(is_later), self.refusals.take_if(is_later)];
        for run in dropped.iter().flatten().filter(|run| run.is_unlikely()) {
            self.subtract(run);
        }
    }

    fn end_runs(&mut self, result: TimedResult) {
        if result.kind == ResultKind::Failure || (self.failures.is_none() && self.refusals.is_none()) {
            return;
        }

        let ended = [self.failures.take(), self.refusals.take_if(|run| run.kind != result.kind)];
        for run in ended.iter().flatten() {
            if result.follows_change && run.results >= REPAIRED_RESULTS_MIN && run.is_unlikely() {
                self.subtract(run);
            }
        }
    }

    fn count(&mut self, result: TimedResult) {
        (self.newer_began_at, self.newer, self.older) = self.periods(result.at);
        let count = &mut self.newer[result.kind as usize];
        *count = count.saturating_add(1);
        self.last_at = result.at;
        add_result(&mut self.counts, result);
    }

    fn subtract(&mut self, run: &ResultRun) {
        let mut left = run.results;
        for period in [&mut self.newer, &mut self.older] {
            let count = &mut period[run.kind as usize];
            let taken = left.min(*count);
            *count -= taken;
            left -= taken;
        }
    }

    /// When the newer period has begun by now, its counts, and those of the older one.
    fn periods(&self, now: u64) -> (u64, CountsByKind, CountsByKind) {
        let ended = now.saturating_sub(self.newer_began_at) / PERIOD_MS;
        let began_at = self.newer_began_at + ended * PERIOD_MS;
        match ended {
            0 => (began_at, self.newer, self.older),
            1 => (began_at, CountsByKind::default(), self.newer),
            _ => (began_at, CountsByKind::default(), CountsByKind::default()),
        }
    }
}
