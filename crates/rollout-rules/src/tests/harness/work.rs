//! The work of an instance, at an even rate.

use super::values::{Second, name};
use crate::observations::REQUESTS_SIGNAL;
use crate::{DURATION_BOUNDS_MS, InstanceReport, WorkHistory};

/// The length of the past before a rollout.
const PAST: Second = 200;

/// What happens in each period.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FakeLoad {
    pub(crate) period: Second,
    pub(crate) good: u64,
    pub(crate) duration_ms: u64,
    pub(crate) failed: u64,
    pub(crate) refused: u64,
    pub(crate) throttled: u64,
    pub(crate) unfinished: u64,
    pub(crate) has_open_work: bool,
    /// In each second.
    pub(crate) cpu_ms: u64,
    pub(crate) is_counted: bool,
}

pub(crate) const NORMAL: FakeLoad = FakeLoad { good: 20, ..IDLE };
pub(crate) const HUNG: FakeLoad = FakeLoad { unfinished: 20, ..IDLE };
pub(crate) const IDLE: FakeLoad = FakeLoad {
    period: 1,
    good: 0,
    duration_ms: 40,
    failed: 0,
    refused: 0,
    throttled: 0,
    unfinished: 0,
    has_open_work: false,
    cpu_ms: 100,
    is_counted: true,
};

pub(super) struct FakeWork {
    pub(super) load: FakeLoad,
    pub(super) history: WorkHistory,
    previous: InstanceReport,
    counted_until: Second,
}

impl FakeWork {
    pub(super) fn new(load: FakeLoad, report: &mut InstanceReport, now: Second) -> Self {
        let began = if now < 0 { now - PAST } else { now };
        let mut work =
            Self { load, history: WorkHistory::default(), previous: report.clone(), counted_until: began };
        for second in (began..=now).step_by(10) {
            work.count(load, report, second);
        }
        work
    }

    /// Adds the work until now to the report.
    pub(super) fn count(&mut self, load: FakeLoad, report: &mut InstanceReport, now: Second) {
        let seconds = now.abs_diff(self.counted_until);
        let periods = now.div_euclid(load.period).abs_diff(self.counted_until.div_euclid(load.period));
        self.counted_until = now;

        let measures = report.vitals.measures.get_or_insert_default();
        measures.uptime_ms += seconds * 1000;
        *measures.cpu_ms.get_or_insert(0) += seconds * load.cpu_ms;
        if load.is_counted {
            let work = measures.work.get_or_insert_default();
            let finished = periods * (load.good + load.failed + load.refused + load.throttled);
            work.started += finished + periods * load.unfinished;
            work.finished += finished;
            work.failed += periods * load.failed;
            work.client_errors += periods * load.refused;
            work.throttled += periods * load.throttled;
            work.durations[DURATION_BOUNDS_MS.partition_point(|bound| *bound < load.duration_ms)] +=
                periods * load.good;
            work.oldest_open_ms = if load.has_open_work { work.oldest_open_ms + seconds * 1000 } else { 0 };

            let signal = report.vitals.signals.entry(name(REQUESTS_SIGNAL)).or_default();
            signal.total = work.finished;
            signal.bad = work.failed;
        }

        self.history.follow(&self.previous, report);
        self.previous = report.clone();
    }
}
