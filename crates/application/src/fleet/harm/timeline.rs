//! What the instances of one service group have reported in the last minutes.

use domain::{EventCounts, Measure, SignalCounts};
use rollout_rules::{InstanceReport, SteadyTime, WorkSample};
use std::time::Duration;

/// How long a change is watched, and how much of the past is kept.
pub(super) const WATCHED_FOR: Duration = Duration::from_mins(5);
/// The spans in which recent work is judged. The longer ones serve groups with little work. Half of the shortest has a
/// report of every instance.
pub(super) const SPANS: [Duration; 4] =
    [Duration::from_secs(40), Duration::from_secs(80), Duration::from_secs(160), Duration::from_secs(280)];
/// Maximum number of signals of one service group.
const SIGNALS_MAX: usize = 32;

#[derive(Clone, Default)]
pub(super) struct GroupWork {
    /// Only the signals of errors. Clients without measures have them too.
    pub(super) signals: SignalCounts,
    pub(super) sample: WorkSample,
}

/// The work, by the time at which the leader took note of it.
#[derive(Default)]
pub(super) struct WorkTimeline(Vec<(SteadyTime, GroupWork)>);

impl GroupWork {
    /// The work of one process since its earlier report, or else since its start.
    pub(super) fn of_process(earlier: Option<&InstanceReport>, later: &InstanceReport) -> Self {
        let mut signals = later.vitals.signals.clone();
        signals.retain(|name, _| Measure::of_signal(name) == Measure::Errors);
        let Some(earlier) = earlier else {
            return Self { signals, sample: WorkSample::since_start(later).unwrap_or_default() };
        };

        // A signal that was missing starts afresh.
        signals.retain(|name, counts| {
            let Some(old) = earlier.vitals.signals.get(name) else { return false };
            counts.total = counts.total.saturating_sub(old.total);
            counts.bad = counts.bad.saturating_sub(old.bad).min(counts.total);
            true
        });
        Self { signals, sample: WorkSample::between(earlier, later).unwrap_or_default() }
    }

    pub(super) fn add(&mut self, other: &Self) {
        for (name, counts) in &other.signals {
            if let Some(sum) = self.signals.get_mut(name) {
                sum.total = sum.total.saturating_add(counts.total);
                sum.bad = sum.bad.saturating_add(counts.bad);
            } else if self.signals.len() < SIGNALS_MAX {
                self.signals.insert(name.clone(), *counts);
            }
        }
        self.sample = std::mem::take(&mut self.sample).plus(&other.sample);
    }

    pub(super) fn signal(&self, name: &domain::LabelName) -> EventCounts {
        self.signals.get(name).copied().unwrap_or_default()
    }

    pub(super) fn client_errors(&self) -> EventCounts {
        EventCounts { total: self.sample.work.finished, bad: self.sample.work.client_errors }
    }

    /// By one instance.
    pub(super) fn finished_per_hour(&self) -> u64 {
        self.sample.work.finished.saturating_mul(3_600_000) / self.sample.elapsed_ms.max(1)
    }
}

impl WorkTimeline {
    pub(super) fn push(&mut self, now: SteadyTime, work: GroupWork) {
        self.forget_until(now - WATCHED_FOR);
        if work.sample.elapsed_ms > 0 || !work.signals.is_empty() {
            self.0.push((now, work));
        }
    }

    pub(super) fn append(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    pub(super) fn forget_until(&mut self, time: SteadyTime) {
        self.0.retain(|(at, _)| *at > time);
    }

    pub(super) fn before(&self, end: SteadyTime, span: Duration) -> GroupWork {
        let mut sum = GroupWork::default();
        for (_, work) in self.0.iter().filter(|(at, _)| *at > end - span && *at <= end) {
            sum.add(work);
        }
        sum
    }
}

#[expect(clippy::cast_precision_loss, reason = "rates are estimates")]
pub(super) fn bad_share(counts: EventCounts) -> f64 {
    counts.bad as f64 / counts.total.max(1) as f64
}
