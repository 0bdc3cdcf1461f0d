//! An instance with its recent processes. An *instance* is an id that reports; each start under that id is a *process*.

use super::report::{InstanceReport, KnownInstance};
use super::work_history::WorkHistory;
use crate::thresholds::instances::OVERDUE;
use crate::time::SteadyTime;
use domain::{CohortTag, ConfigKey, SignalCounts};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Debug)]
pub struct InstanceHistory {
    pub latest: KnownInstance,
    pub tag: CohortTag,
    /// Never empty. The last one sent the latest report.
    pub processes: Vec<ProcessSpan>,
    /// The counters of its signals a few minutes ago, or when it gave up an aborted candidate.
    pub earlier_counters: Option<Arc<SignalCounts>>,
    /// `None` if it reports no measures.
    pub work: Option<Arc<WorkHistory>>,
    /// The keys of the aborted or undone changes that still harm it.
    pub harmful_keys: Vec<ConfigKey>,
    /// Whether it fell silent together with its node, so that it may still report there.
    pub is_node_unheard: bool,
    /// Later news of it may be missing. This is when its node was last heard; after a shutdown, it is the earliest such
    /// time among the nodes that were up then.
    pub known_until: SteadyTime,
}

#[derive(Clone, Debug)]
pub struct ProcessSpan {
    pub began: SteadyTime,
    pub last_report: SteadyTime,
    /// The time of its shutdown, or else of its last report.
    pub alive_until: SteadyTime,
    /// `None` unless it says that it is starting.
    pub starting_since: Option<SteadyTime>,
    pub was_never_ready: bool,
    pub end: Option<ProcessEnd>,
    /// By change request.
    pub attempts: Arc<BTreeMap<u64, CandidateAttempt>>,
}

#[derive(Clone, Copy, Debug)]
pub struct ProcessEnd {
    pub kind: EndKind,
    pub at: SteadyTime,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum EndKind {
    /// It has reported that it stops.
    Shutdown,
    /// A crash: it has reported that, or another process took its id although it had reported no shutdown.
    CrashAndRestart,
    /// A crash: it has been silent for [`LOST_AFTER`](crate::LOST_AFTER).
    Silence,
    /// Perhaps a crash: it has missed a report, or the news of its shutdown may still be on the way.
    Suspected,
}

/// What one process did with one candidate. Nodes exchange it, so its fields keep their names.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub struct CandidateAttempt {
    /// The first report that named the candidate.
    pub took: SteadyTime,
    pub applied: Option<SteadyTime>,
    /// The time from taking the candidate to the start of the last successful health check.
    pub proven_ms: Option<u64>,
    pub has_rejected: bool,
    /// Whether a health check failed, and the process blamed nothing else.
    pub was_failing: bool,
    /// Whether its last report names the candidate.
    pub is_held: bool,
}

impl InstanceHistory {
    pub fn report(&self) -> &InstanceReport {
        &self.latest.report
    }

    /// Whether it reports, and is not about to leave.
    pub fn is_present(&self) -> bool {
        let vitals = &self.report().vitals;
        !self.latest.has_left && self.latest.silent < OVERDUE && !vitals.is_stopping && vitals.crash.is_none()
    }

    /// Whether its present process has given up this candidate, and still fails or hangs on the stable configs.
    pub fn is_harmed_by(&self, candidate: u64) -> bool {
        self.process().attempts.contains_key(&candidate)
            && !self.process().holds_a_candidate()
            && self.is_present()
            && self.work.as_ref().is_some_and(|work| work.is_worse_than_before(candidate))
    }

    pub fn is_victim(&self) -> bool {
        !self.harmful_keys.is_empty()
    }

    /// Whether its latest reports have any finished work. Signals do not count, because some go on without traffic.
    pub fn has_work(&self) -> bool {
        self.work.as_ref().is_some_and(|work| work.latest().work.finished > 0)
    }

    /// Whether most of the work in its latest reports has failed.
    pub(crate) fn fails_most_work(&self) -> bool {
        self.work.as_ref().is_some_and(|work| 2 * work.latest().work.failed > work.latest().work.finished)
    }

    pub fn reads_any(&self, keys: &BTreeSet<ConfigKey>) -> bool {
        keys.iter().any(|key| self.report().reads.covers(key))
    }

    /// Whether any of its processes has had the candidate of this change request.
    pub fn has_tried(&self, candidate: u64) -> bool {
        self.attempts_of(candidate).next().is_some()
    }

    pub(crate) fn attempts_of(&self, candidate: u64) -> impl Iterator<Item = &CandidateAttempt> {
        self.processes.iter().filter_map(move |process| process.attempts.get(&candidate))
    }

    /// The process of the latest report.
    pub(crate) fn process(&self) -> &ProcessSpan {
        &self.processes[self.processes.len() - 1]
    }

    /// After a restart of all nodes, the first report of a process can be long after its start.
    pub(crate) fn process_start(&self) -> SteadyTime {
        let uptime = self.report().vitals.measures.as_ref().map_or(0, |measures| measures.uptime_ms);
        self.process().began.min(self.process().last_report - std::time::Duration::from_millis(uptime))
    }

    pub(crate) fn first_seen(&self) -> SteadyTime {
        self.processes[0].began
    }
}

impl ProcessSpan {
    /// Whether its last report names the candidate of any rollout.
    pub fn holds_a_candidate(&self) -> bool {
        self.attempts.values().any(|attempt| attempt.is_held)
    }

    pub(crate) fn ended_at(&self) -> Option<SteadyTime> {
        self.end.map(|end| end.at)
    }
}
