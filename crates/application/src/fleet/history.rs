//! An instance with its recent processes, as rollouts judge it.

use super::boot::CandidateTrial;
use super::counters::CounterMarks;
use super::report::{InstanceHealth, KnownInstance, OVERDUE};
use super::time::{Micros, SECOND, micros};
use domain::{CohortTag, Sickness};
use std::collections::BTreeMap;
use std::sync::Arc;

/// An instance that has been starting for this long is stuck.
const STUCK_AFTER: Micros = 300 * SECOND;
/// A death after so short a life is the start of a crash loop. Two deaths in a row are one after five times as long.
const SHORT_LIFE: Micros = 60 * SECOND;

#[derive(Clone, Debug)]
pub(crate) struct InstanceHistory {
    pub(crate) seen: KnownInstance,
    pub(crate) tag: CohortTag,
    /// Never empty. The last one sent the report.
    pub(crate) processes: Vec<ProcessSpan>,
    pub(crate) marks: Option<Arc<CounterMarks>>,
    /// Whether it fell silent together with its node, so that it may still report there.
    pub(crate) is_unheard: bool,
    /// Later news of it may be missing: when its node was last heard, or after a goodbye each node that was up then.
    pub(crate) node_heard: Micros,
}

#[derive(Clone, Debug)]
pub(crate) struct ProcessSpan {
    pub(crate) began: Micros,
    /// Its last report.
    pub(crate) heard: Micros,
    /// Its last report, or its goodbye if that has arrived.
    pub(crate) alive: Micros,
    pub(crate) starting: Option<Micros>,
    pub(crate) was_never_ready: bool,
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

    /// Whether it rejects a stable config, but works with the one before. It is sick, yet a restart takes it away.
    pub(crate) fn serves_old_configs(&self) -> bool {
        self.is_present() && self.seen.report.is_ready() && !self.seen.report.rejected.is_empty()
    }

    /// Whether it has died young, but serves now.
    pub(crate) fn has_recovered(&self) -> bool {
        self.is_present() && self.seen.report.is_ready() && self.is_restarting()
    }

    /// What its own reports show to be wrong with it now.
    pub(crate) fn sickness(&self, now: Micros) -> Option<Sickness> {
        let report = &self.seen.report;
        if self.is_restarting() {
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

    /// Its restarts after the time `since`. The death of a process with a candidate counts against the rollout instead.
    pub(super) fn restarts_without_candidate(&self, since: Micros) -> usize {
        let counts = |process: &&ProcessSpan| {
            process.end.is_some_and(|(end, at)| end == ProcessEnd::Restart && at > since)
                && !process.trials.values().any(|one| one.is_held)
        };
        self.processes.iter().filter(counts).count()
    }

    /// Whether its processes die young, and the present one has not clearly outlived the last.
    fn is_restarting(&self) -> bool {
        let life = |process: &ProcessSpan| process.heard - process.began;
        // A candidate that killed a process is no longer there.
        let has_died = |process: &&ProcessSpan| {
            process.end.is_some_and(|(end, _)| end != ProcessEnd::Goodbye)
                && !process.trials.values().any(|one| one.is_held)
        };
        let mut lives = self.processes.iter().rev().skip(1).take_while(has_died).map(life);
        let Some(last) = lives.next() else { return false };
        let is_loop =
            last < SHORT_LIFE || lives.next().is_some_and(|before| before.max(last) < 5 * SHORT_LIFE);
        is_loop && life(self.process()) < 2 * last + micros(OVERDUE)
    }
}

/// Whether these ids never ran at the same time, like the pods of a service with one replica.
pub(crate) fn is_single<'a>(instances: impl Iterator<Item = &'a InstanceHistory> + Clone) -> bool {
    if instances.clone().filter(|one| one.is_present()).nth(1).is_some() {
        return false;
    }
    let life =
        |one: &InstanceHistory| (one.processes[0].began, one.process().end.map_or(Micros::MAX, |(_, at)| at));
    let mut lives: Vec<_> = instances.map(life).collect();
    lives.sort_unstable();
    lives.windows(2).all(|pair| pair[0].1 <= pair[1].0)
}
