//! The work of one or more instances in a span of time, and the ways in which it can be much worse than other work.

#![expect(clippy::cast_precision_loss, reason = "rates are estimates")]

use super::calls::{CallCounts, LOGS_SIGNAL, median_ms};
use super::measures::{DURATION_BOUNDS_MS, MeasureCounters, WorkCounters};
use super::report::InstanceReport;
use crate::thresholds::measures::{
    CPU_FACTOR, CPU_MARGIN_CORES, DISPLACED_FACTOR, ENDED_SHARE, LONG_JOB_TIME_SHARE, STUCK_AFTER_MIN_MS,
    STUCK_FACTOR, UNFINISHED_FACTOR, VERDICT_EVENTS,
};
use domain::{EventCounts, Measure};

/// Times add up over instances, so every rate is that of one instance.
#[derive(Clone, Debug, Default)]
pub struct WorkSample {
    pub elapsed_ms: u64,
    /// The part of the time in which work was counted.
    pub(crate) work_elapsed_ms: u64,
    /// Its `oldest_open_ms` is the highest in any report.
    pub work: WorkCounters,
    pub(crate) cpu_elapsed_ms: u64,
    pub(crate) cpu_ms: u64,
    /// The events of all signals of errors, except those of `logs`.
    pub(crate) signals: EventCounts,
    pub(crate) logs: EventCounts,
}

impl WorkSample {
    /// The work between two reports of an instance; after a restart, that of the new process. `None` if a report lacks
    /// measures, or they run backwards.
    pub fn between(earlier: &InstanceReport, later: &InstanceReport) -> Option<Self> {
        let mut sample = Self::since_start(later)?;
        if earlier.boot_id != later.boot_id {
            return Some(sample);
        }

        let old = earlier.vitals.measures.as_deref()?;
        let new = later.vitals.measures.as_deref()?;
        if new.fault_after(old).is_some() {
            return None;
        }
        sample = sample.minus(&Self::since_start(earlier)?);

        // Work that was missing without a fault had not begun. Any other measure that returns starts afresh.
        if new.work.is_some() && (old.work.is_some() || earlier.vitals.measure_fault.is_none()) {
            sample.work_elapsed_ms = sample.elapsed_ms;
        } else {
            sample.work_elapsed_ms = 0;
            sample.work = WorkCounters::default();
        }
        if old.cpu_ms.is_none() {
            sample.cpu_elapsed_ms = 0;
            sample.cpu_ms = 0;
        }
        Some(sample)
    }

    /// All the work of the process.
    pub fn since_start(report: &InstanceReport) -> Option<Self> {
        let MeasureCounters { uptime_ms, cpu_ms, work } = report.vitals.measures.as_deref()?;
        let mut signals = EventCounts::default();
        let mut logs = EventCounts::default();
        for (name, counts) in &report.vitals.signals {
            if name.as_str() == LOGS_SIGNAL {
                logs = *counts;
            } else if Measure::of_signal(name) == Measure::Errors {
                signals.total = signals.total.saturating_add(counts.total);
                signals.bad = signals.bad.saturating_add(counts.bad);
            }
        }

        Some(Self {
            elapsed_ms: *uptime_ms,
            work_elapsed_ms: if work.is_some() { *uptime_ms } else { 0 },
            work: work.clone().unwrap_or_default(),
            cpu_elapsed_ms: if cpu_ms.is_some() { *uptime_ms } else { 0 },
            cpu_ms: cpu_ms.unwrap_or(0),
            signals,
            logs,
        })
    }

    #[must_use]
    pub fn plus(mut self, other: &Self) -> Self {
        self.work.oldest_open_ms = self.work.oldest_open_ms.max(other.work.oldest_open_ms);
        self.combined(other, u64::saturating_add)
    }

    pub(crate) fn calls(&self) -> CallCounts {
        let work = &self.work;
        CallCounts {
            total: work.finished,
            failures: work.failed,
            refusals: work.client_errors,
            throttled: work.throttled,
            redirects: 0,
            durations: work.durations.into(),
            elapsed_ms: self.work_elapsed_ms,
        }
    }

    pub(crate) fn minus(self, other: &Self) -> Self {
        self.combined(other, u64::saturating_sub)
    }

    /// The work that would have finished in this time at the earlier rate. A comparison needs enough of it.
    pub fn expected_events(&self, earlier: &Self) -> f64 {
        earlier.per_second(earlier.work.finished) * self.work_elapsed_ms as f64 / 1000.0
    }

    /// Rule `hang`: finished work is under a tenth of its earlier rate, although work still starts, or open work is stuck.
    pub fn hangs_compared_with(&self, earlier: &Self) -> bool {
        let unfinished = self.unfinished();
        let piles_up = unfinished as f64 >= VERDICT_EVENTS
            && unfinished > self.work.finished
            && self.per_second(unfinished) > UNFINISHED_FACTOR * earlier.per_second(earlier.unfinished());

        self.has_ended_compared_with(earlier)
            && (piles_up || self.work.oldest_open_ms > earlier.stuck_after_ms())
    }

    /// Whether the other responses have halved in share and in rate, and 4xx responses have doubled. So a scanner is no
    /// harm, even if it goes on while the traffic ends. The status 429 does not count.
    pub fn floods_compared_with(&self, earlier: &Self) -> bool {
        let others = |sample: &Self| sample.work.finished.saturating_sub(sample.work.client_errors);
        DISPLACED_FACTOR * self.share(others(self)) < earlier.share(others(earlier))
            && DISPLACED_FACTOR * self.per_second(others(self)) < earlier.per_second(others(earlier))
            && self.per_second(self.work.client_errors)
                > DISPLACED_FACTOR * earlier.per_second(earlier.work.client_errors)
    }

    pub(crate) fn is_busier_than(&self, cores: f64) -> bool {
        self.cores() >= CPU_FACTOR * cores && self.cores() >= cores + CPU_MARGIN_CORES
    }

    pub(crate) fn has_ended_compared_with(&self, earlier: &Self) -> bool {
        (self.work.finished as f64) < ENDED_SHARE * self.expected_events(earlier)
    }

    /// Whether work still starts at a tenth of this rate.
    pub(crate) fn keeps_traffic(&self, per_second: f64) -> bool {
        self.traffic() >= ENDED_SHARE * per_second
    }

    /// The age from which open work is stuck, if this work is the usual one.
    pub(crate) fn stuck_after_ms(&self) -> u64 {
        self.stuck_beyond(0.0).max(STUCK_AFTER_MIN_MS)
    }

    /// The same for the work of a long time, in which there are outliers.
    pub(crate) fn long_job_ms(&self) -> u64 {
        self.stuck_beyond(LONG_JOB_TIME_SHARE * self.work_elapsed_ms as f64)
    }

    pub(crate) fn traffic(&self) -> f64 {
        self.per_second(self.work.started)
    }

    pub(crate) fn cores(&self) -> f64 {
        self.cpu_ms as f64 / self.cpu_elapsed_ms.max(1) as f64
    }

    pub(crate) fn good(&self) -> u64 {
        self.work.durations.iter().fold(0, |sum, count| count.saturating_add(sum))
    }

    pub(crate) fn signal_error_rate(&self) -> f64 {
        self.signals.bad as f64 / self.signals.total.max(1) as f64
    }

    pub(crate) fn per_second(&self, events: u64) -> f64 {
        1000.0 * events as f64 / self.work_elapsed_ms.max(1) as f64
    }

    /// Of the finished work.
    pub(crate) fn share(&self, events: u64) -> f64 {
        (events as f64 / self.work.finished.max(1) as f64).min(1.0)
    }

    /// The value that users see; `None` without data.
    pub(crate) fn value(&self, measure: Measure) -> Option<f64> {
        let work = &self.work;
        match measure {
            Measure::Errors => (work.finished > 0).then(|| self.share(work.failed)),
            Measure::Hang => (self.work_elapsed_ms > 0).then(|| self.per_second(work.finished)),
            Measure::ClientErrors => {
                (work.finished > 0).then(|| self.share(work.client_errors.saturating_add(work.throttled)))
            }
            Measure::Cpu => (self.cpu_elapsed_ms > 0).then(|| self.cores()),
            Measure::Duration => median_ms(&work.durations),
            Measure::Traffic => (self.work_elapsed_ms > 0).then(|| self.traffic()),
        }
    }

    /// Only the buckets count whose work has together taken more than this time.
    fn stuck_beyond(&self, total_ms: f64) -> u64 {
        let buckets = DURATION_BOUNDS_MS.into_iter().chain([u64::MAX]).zip(self.work.durations);
        let usual = buckets.filter(|(bound, count)| *bound as f64 * *count as f64 > total_ms);
        usual.map(|(bound, _)| bound.saturating_mul(STUCK_FACTOR)).max().unwrap_or(0)
    }

    fn unfinished(&self) -> u64 {
        self.work.started.saturating_sub(self.work.finished)
    }

    fn combined(mut self, other: &Self, operation: impl Fn(u64, u64) -> u64) -> Self {
        self.elapsed_ms = operation(self.elapsed_ms, other.elapsed_ms);
        self.work_elapsed_ms = operation(self.work_elapsed_ms, other.work_elapsed_ms);
        self.cpu_elapsed_ms = operation(self.cpu_elapsed_ms, other.cpu_elapsed_ms);
        self.cpu_ms = operation(self.cpu_ms, other.cpu_ms);
        self.signals.total = operation(self.signals.total, other.signals.total);
        self.signals.bad = operation(self.signals.bad, other.signals.bad);
        self.logs.total = operation(self.logs.total, other.logs.total);
        self.logs.bad = operation(self.logs.bad, other.logs.bad);
        self.work.combine(&other.work, operation);
        self
    }
}
