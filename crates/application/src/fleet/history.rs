//! An instance with its recent processes, as rollouts judge it.

use super::boot::CandidateTrial;
use super::counters::CounterMarks;
use super::report::{InstanceHealth, KnownInstance, OVERDUE};
use super::time::{Micros, SECOND};
use domain::{CohortTag, Sickness};
use std::collections::BTreeMap;
use std::sync::Arc;

/// An instance that has been starting for this long is stuck.
const STUCK_AFTER: Micros = 300 * SECOND;
/// Two deaths within this time are a crash loop. Kubernetes waits for up to five minutes between two starts.
const CRASH_LOOP_WINDOW: Micros = 720 * SECOND;
/// For this long, the successor of a process that died young is expected to die too.
const PROBATION: Micros = 60 * SECOND;

#[derive(Clone, Debug)]
pub(crate) struct InstanceHistory {
    pub(crate) seen: KnownInstance,
    pub(crate) tag: CohortTag,
    /// Never empty. The last one sent the report.
    pub(crate) processes: Vec<ProcessSpan>,
    pub(crate) marks: Option<Arc<CounterMarks>>,
    /// Whether it fell silent together with its node, so that it may still report there.
    pub(crate) is_unheard: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct ProcessSpan {
    pub(crate) began: Micros,
    /// Its last report.
    pub(crate) heard: Micros,
    pub(crate) starting: Option<Micros>,
    pub(crate) end: Option<(ProcessEnd, Micros)>,
    pub(crate) trials: Arc<BTreeMap<u64, CandidateTrial>>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum ProcessEnd {
    /// Also a process that has only said that it is stopping.
    Goodbye,
    /// Another process took its id, and there was no goodbye.
    Restart,
    Silence,
    /// It has missed a report, or its goodbye may still be on the way.
    Suspected,
}

impl InstanceHistory {
    pub(crate) fn process(&self) -> &ProcessSpan {
        &self.processes[self.processes.len() - 1]
    }

    /// Whether it reports, and is not about to leave.
    pub(crate) fn is_present(&self) -> bool {
        !self.seen.has_left && self.seen.silent < OVERDUE && !self.seen.report.vitals.is_stopping
    }

    /// What its own reports show to be wrong with it now.
    pub(crate) fn sickness(&self, now: Micros) -> Option<Sickness> {
        let report = &self.seen.report;
        if self.is_restarting(now) {
            Some(Sickness::Restarting)
        } else if matches!(report.vitals.health, Some(InstanceHealth::Failing(_)))
            || !report.rejected.is_empty()
        {
            Some(Sickness::Failing)
        } else if self.seen.has_left {
            None
        } else if self.seen.silent >= OVERDUE {
            Some(Sickness::Silent)
        } else if self.seen.is_duplicate {
            Some(Sickness::Duplicate)
        } else {
            self.process().starting.filter(|since| now - since >= STUCK_AFTER).map(|_| Sickness::Stuck)
        }
    }

    fn is_restarting(&self, now: Micros) -> bool {
        let mut deaths = 0;
        for pair in self.processes.windows(2) {
            let since = now - pair[1].began;
            let has_died = pair[0].end.is_some_and(|(end, _)| end != ProcessEnd::Goodbye);
            // A candidate that killed it is no longer there.
            if has_died && since < CRASH_LOOP_WINDOW && !pair[0].trials.values().any(|one| one.is_held) {
                let has_died_young = pair[0].heard - pair[0].began < PROBATION;
                let is_on_probation = self.process().heard - pair[1].began < PROBATION;
                deaths += if has_died_young && is_on_probation { 2 } else { 1 };
            }
        }
        deaths >= 2
    }
}
