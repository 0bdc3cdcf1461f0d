//! What usually changes between two reports of a process: the applied revision and the counters. It travels between
//! members in place of the whole record. Its values are absolute, so it may be lost, repeated or overtaken.

use super::arrival::Arrival;
use super::record::{InstanceRecord, LastReport};
use domain::{EventCounts, LabelName, Revision};
use rollout_rules::{ClockOffset, InstanceReport, MeasureCounters, RouteReports, WorkCounters};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Deserialize, Serialize)]
pub(crate) struct ReportDifference {
    /// The receiver needs a report with the same base.
    base: (u64, u64),
    edition: (u64, u64),
    arrival: Arrival,
    applied: Revision,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    proven_ms: BTreeMap<u64, u64>,
    /// The name, all events, and the bad ones.
    signals: Vec<(LabelName, u64, u64)>,
    /// The uptime, the CPU time, and the work.
    measures: Option<(u64, Option<u64>, Option<PackedWork>)>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    routes: Option<Box<RouteReports>>,
}

/// The counters of work without their names, and the durations without the empty buckets at their end.
#[derive(Debug, Deserialize, Serialize)]
struct PackedWork([u64; 6], Vec<u64>);

impl ReportDifference {
    /// `None` if the report has no base.
    pub(crate) fn of(last: &LastReport) -> Self {
        let vitals = &last.report.vitals;
        let signals = vitals.signals.iter().map(|(name, counts)| (name.clone(), counts.total, counts.bad));
        Self {
            base: last.base,
            edition: last.edition,
            arrival: last.arrival,
            applied: last.report.applied,
            proven_ms: vitals.proven_ms.clone(),
            signals: signals.collect(),
            measures: vitals.measures.as_deref().map(|MeasureCounters { uptime_ms, cpu_ms, work }| {
                (*uptime_ms, *cpu_ms, work.as_ref().map(PackedWork::from))
            }),
            routes: vitals.routes.clone(),
        }
    }

    /// Rebuilds the report from the known one, as a record to merge. `None` if their bases differ.
    pub(crate) fn restore(self, known: &InstanceRecord, offset: ClockOffset) -> Option<InstanceRecord> {
        let earlier = known.last.as_ref().filter(|last| last.base == self.base)?;

        let mut report = InstanceReport::clone(&earlier.report);
        report.applied = self.applied;
        report.vitals.proven_ms = self.proven_ms;
        report.vitals.signals =
            self.signals.into_iter().map(|(name, total, bad)| (name, EventCounts { total, bad })).collect();
        report.vitals.measures = self.measures.map(|(uptime_ms, cpu_ms, work)| {
            MeasureCounters { uptime_ms, cpu_ms, work: work.map(WorkCounters::from) }.into()
        });
        report.vitals.routes = self.routes;

        let last = LastReport {
            report: Arc::new(report),
            enrolment: earlier.enrolment,
            base: earlier.base,
            edition: self.edition,
            arrival: Arrival { at: offset.convert(self.arrival.at), ..self.arrival },
        };
        Some(InstanceRecord::of_report(known.created, last))
    }
}

impl From<&WorkCounters> for PackedWork {
    fn from(work: &WorkCounters) -> Self {
        let WorkCounters { started, finished, failed, client_errors, throttled, oldest_open_ms, durations } =
            *work;
        let used = durations.iter().rposition(|count| *count > 0).map_or(0, |last| last + 1);
        Self(
            [started, finished, failed, client_errors, throttled, oldest_open_ms],
            durations[..used].to_vec(),
        )
    }
}

impl From<PackedWork> for WorkCounters {
    fn from(PackedWork(counters, buckets): PackedWork) -> Self {
        let [started, finished, failed, client_errors, throttled, oldest_open_ms] = counters;
        let durations = std::array::from_fn(|bucket| buckets.get(bucket).copied().unwrap_or_default());
        Self { started, finished, failed, client_errors, throttled, oldest_open_ms, durations }
    }
}
