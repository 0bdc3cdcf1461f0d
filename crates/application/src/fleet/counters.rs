//! What the signals of one process said recently.

use domain::{Revision, SignalCounts};
use rollout_rules::{InstanceReport, SteadyTime};
use std::sync::Arc;
use std::time::Duration;

/// The recent events of a process are those of one to two such periods.
const PERIOD: Duration = Duration::from_mins(2);
/// Maximum number of readings in each list. A lost reading makes the past shorter, and so never excuses more.
const READINGS_MAX: usize = 8;

/// Earlier readings of the counters of one process. Each node keeps its own.
#[derive(Clone, Debug, Default)]
pub(super) struct CounterMarks {
    older: SignalReading,
    newer: SignalReading,
    turned: Option<SteadyTime>,
    /// The candidates that it has given up, with the time and the reading of that moment. The oldest comes first.
    dropped: Vec<(u64, SteadyTime, SignalReading)>,
    /// The readings at which it reached its latest revisions, the oldest first. Only a guard's undo needs them, so they
    /// begin with its first candidate.
    advanced: Vec<SignalReading>,
}

#[derive(Clone, Debug, Default)]
struct SignalReading {
    applied: Revision,
    counts: Arc<SignalCounts>,
}

impl SignalReading {
    fn of(report: &InstanceReport) -> Self {
        Self { applied: report.applied, counts: report.vitals.signals.clone().into() }
    }
}

impl CounterMarks {
    pub(super) fn follow(&mut self, old: &InstanceReport, new: &InstanceReport, at: SteadyTime) {
        if old.boot_id != new.boot_id {
            *self = Self::default();
            return;
        }

        if self.turned.is_none() {
            self.older.applied = old.applied;
            self.newer.applied = old.applied;
        }
        if at.since(*self.turned.get_or_insert(at)) >= PERIOD {
            self.older = std::mem::replace(&mut self.newer, SignalReading::of(old));
            self.turned = Some(at);
            self.dropped.retain(|(_, since, _)| at.since(*since) <= 2 * PERIOD);
        }

        for number in old.changes.keys().filter(|number| !new.changes.contains_key(number)) {
            self.note_dropped(*number, at, new);
        }
        if new.applied > old.applied && !(self.dropped.is_empty() && self.advanced.is_empty()) {
            if self.advanced.len() == READINGS_MAX {
                self.advanced.remove(0);
            }
            self.advanced.push(SignalReading::of(new));
        }
    }

    fn note_dropped(&mut self, number: u64, at: SteadyTime, report: &InstanceReport) {
        if self.dropped.len() == READINGS_MAX {
            // That candidate may have been aborted, so nothing before its end counts any more.
            let (.., oldest) = self.dropped.remove(0);
            for mark in [&mut self.older, &mut self.newer] {
                if mark.applied < oldest.applied {
                    *mark = oldest.clone();
                }
            }
        }
        self.dropped.push((number, at, SignalReading::of(report)));
    }

    /// The reading from which its recent events count. Those under an aborted or undone change would excuse the next
    /// one, so they are left out, even if good changes came in between. `undone_at` is the revision of the last undo.
    pub(super) fn earlier_counters(
        &self,
        was_aborted: impl Fn(u64) -> bool,
        undone_at: Option<Revision>,
    ) -> Arc<SignalCounts> {
        let after_abort = self.dropped.iter().rfind(|(number, ..)| was_aborted(*number));
        let first = after_abort.map_or(&self.older, |(.., reading)| reading);

        let undone_since = undone_at.filter(|revision| first.applied < *revision);
        let after_undo = undone_since
            .and_then(|revision| self.advanced.iter().find(|reading| reading.applied >= revision));
        after_undo.unwrap_or(first).counts.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{EventCounts, InstanceName, LabelName};
    use rollout_rules::{CandidateVerdict, InstanceIdentity, InstanceVitals};
    use std::collections::{BTreeMap, BTreeSet};

    /// A process that reports once a second, each time with the next revision.
    struct ReportingProcess {
        marks: CounterMarks,
        last: InstanceReport,
    }

    impl ReportingProcess {
        fn new() -> Self {
            let name = InstanceName::parse("web").expect("a name");
            let last = InstanceReport {
                identity: InstanceIdentity { name, labels: Arc::default(), is_enrolled: false },
                boot_id: "first".to_owned(),
                applied: Revision(0),
                reads: Arc::default(),
                rejected: Vec::new(),
                changes: BTreeMap::new(),
                consumers: BTreeSet::new(),
                vitals: InstanceVitals::default(),
            };
            Self { marks: CounterMarks::default(), last }
        }

        /// Reports 100 more events, of which so many were bad.
        fn report(&mut self, candidate: Option<u64>, bad: u64) {
            let mut new = self.last.clone();
            new.applied = new.applied.next();
            new.changes = candidate.into_iter().map(|number| (number, CandidateVerdict::Applied)).collect();
            let counts = new.vitals.signals.entry(LabelName::parse("work").expect("a name")).or_default();
            *counts = EventCounts { total: counts.total + 100, bad: counts.bad + bad };

            self.marks.follow(&self.last, &new, SteadyTime::START + Duration::from_secs(new.applied.0));
            self.last = new;
        }

        fn runs_candidate(&mut self, number: u64, bad: u64) {
            self.report(Some(number), bad);
            self.report(None, 0);
        }

        /// The events that count as its past, if only the first request was aborted.
        fn past(&self, undone_at: Option<Revision>) -> EventCounts {
            let sum = |counts: &SignalCounts| counts.values().next().copied().unwrap_or_default();
            let from = sum(&self.marks.earlier_counters(|number| number == 1, undone_at));
            let until = sum(&self.last.vitals.signals);
            EventCounts { total: until.total - from.total, bad: until.bad - from.bad }
        }
    }

    #[test]
    fn good_changes_do_not_bring_back_the_errors_of_an_aborted_one() {
        let mut process = ReportingProcess::new();
        process.runs_candidate(1, 100);
        for number in 2..20 {
            process.runs_candidate(number, 0);
            let past = process.past(None);
            assert!(past.bad == 0 && past.total >= 200, "after request {number}: {past:?}");
        }
    }

    #[test]
    fn the_errors_of_an_undone_change_are_no_part_of_the_past() {
        let mut process = ReportingProcess::new();
        process.runs_candidate(2, 0);
        process.report(None, 100);
        process.report(None, 50);
        let undone_at = process.last.applied;
        process.report(None, 1);

        assert_eq!(process.past(None), EventCounts { total: 500, bad: 151 });
        assert_eq!(process.past(Some(undone_at)), EventCounts { total: 100, bad: 1 });
    }
}
