//! The work of one instance over all its processes: recently, and before each candidate. Each node derives it from the
//! reports, so a new leader has it without any entry in the log.

#![expect(clippy::cast_precision_loss, reason = "rates are estimates")]

use super::report::InstanceReport;
use super::routes::RouteReports;
use super::work_sample::WorkSample;
use crate::thresholds::measures::{
    ABORT_EVENTS, HARM_FACTOR, HARM_MARGIN, LATEST_MIN_MS, PAST_MIN_MS, PERIOD_MAX_MS, PERIOD_MS,
    VERDICT_EVENTS,
};
use std::sync::Arc;

/// Maximum number of earlier candidates that are remembered besides the present ones.
const PAST_CANDIDATES_MAX: usize = 4;

#[derive(Clone, Debug, Default)]
pub struct WorkHistory {
    /// It only grows, so the difference of two readings misses no process. Its open work is that of the last report.
    total: WorkSample,
    older: WorkSample,
    newer: WorkSample,
    latest: WorkSample,
    /// By change request, the oldest first: the recent work when the instance took that candidate.
    before: Vec<(u64, Option<Arc<WorkSample>>)>,
    /// While it is asked for all its routes, by change request: how it first listed them with that candidate.
    first_routes: Vec<(u64, Arc<RouteReports>)>,
}

impl WorkHistory {
    /// Takes in the next report. `old` is the one before it.
    pub fn follow(&mut self, old: &InstanceReport, new: &InstanceReport) {
        // What a new process has done may already be the work of its candidate.
        if old.boot_id != new.boot_id {
            self.note_candidates(new);
        }
        self.note_candidates(old);
        if let Some(sample) = WorkSample::between(old, new) {
            self.add(sample);
        }
        self.note_candidates(new);
        self.note_routes(new);

        // Work with an aborted candidate would excuse its retry.
        if old.candidates().any(|number| new.candidates().all(|held| held != number)) {
            self.older = WorkSample::default();
            self.newer = WorkSample::default();
            self.latest = WorkSample::default();
        }
    }

    pub(crate) fn total(&self) -> &WorkSample {
        &self.total
    }

    pub(crate) fn latest(&self) -> &WorkSample {
        &self.latest
    }

    /// The work of the last minutes. Just after the end of a candidate, that is the work before it.
    pub(crate) fn recent(&self) -> Option<Arc<WorkSample>> {
        let recent = self.both_periods();
        if recent.elapsed_ms >= PAST_MIN_MS { Some(recent.into()) } else { self.before.last()?.1.clone() }
    }

    /// The last minutes without this candidate; `None` if they are not known.
    pub(crate) fn without(&self, candidate: u64) -> Option<Arc<WorkSample>> {
        let known = self.before.iter().find(|(number, _)| *number == candidate);
        known.map_or_else(|| self.recent(), |(_, before)| before.clone())
    }

    pub(crate) fn first_routes(&self, candidate: u64) -> Option<&RouteReports> {
        self.first_routes.iter().find(|(number, _)| *number == candidate).map(|(_, routes)| &**routes)
    }

    /// Whether the instance fails or hangs, and did not before it took this candidate.
    pub(crate) fn is_worse_than_before(&self, candidate: u64) -> bool {
        let Some((_, Some(before))) = self.before.iter().find(|(number, _)| *number == candidate) else {
            return false;
        };

        let has_recovered = self.latest.signals.total > 0 && !is_harmed(&self.latest, before, 0.0);
        is_harmed(&self.both_periods(), before, VERDICT_EVENTS) && !has_recovered
    }

    fn both_periods(&self) -> WorkSample {
        self.older.clone().plus(&self.newer)
    }

    fn add(&mut self, sample: WorkSample) {
        self.total = self.total.clone().plus(&sample);
        self.total.work.oldest_open_ms = sample.work.oldest_open_ms;

        // After a sudden drop, the time before is no longer what the instance does. It would count against the fix.
        let recent = self.both_periods();
        let has_dropped = sample.elapsed_ms >= LATEST_MIN_MS
            && sample.expected_events(&recent) >= VERDICT_EVENTS
            && (sample.hangs_compared_with(&recent) || sample.floods_compared_with(&recent));

        let has_enough =
            self.newer.work.finished as f64 >= ABORT_EVENTS || self.newer.elapsed_ms >= PERIOD_MAX_MS;
        if has_dropped {
            self.older = WorkSample::default();
            self.newer = WorkSample::default();
        } else if self.newer.elapsed_ms >= PERIOD_MS && has_enough {
            self.older = std::mem::take(&mut self.newer);
        }
        self.newer = self.newer.clone().plus(&sample);

        let extends_latest = sample.elapsed_ms < LATEST_MIN_MS && self.latest.elapsed_ms < 2 * PAST_MIN_MS;
        self.latest = if extends_latest { sample.plus(&self.latest) } else { sample };
    }

    fn note_routes(&mut self, report: &InstanceReport) {
        let routes = report.vitals.routes.as_deref();
        let Some(routes) = routes.filter(|routes| routes.items.iter().any(|item| item.counts.is_some()))
        else {
            self.first_routes.clear();
            return;
        };

        self.first_routes.retain(|(number, _)| self.before.iter().any(|(known, _)| known == number));
        for candidate in report.candidates() {
            if self.first_routes(candidate).is_none() {
                self.first_routes.push((candidate, Arc::new(routes.clone())));
            }
        }
    }

    fn note_candidates(&mut self, report: &InstanceReport) {
        for candidate in report.candidates() {
            if self.before.iter().any(|(number, _)| *number == candidate) {
                continue;
            }
            self.before.push((candidate, self.recent()));

            let has_ended = |(number, _): &(u64, _)| report.candidates().all(|held| held != *number);
            if self.before.len() > PAST_CANDIDATES_MAX + report.candidates().count()
                && let Some(oldest) = self.before.iter().position(has_ended)
            {
                self.before.remove(oldest);
            }
        }
    }
}

fn is_harmed(sample: &WorkSample, before: &WorkSample, events_min: f64) -> bool {
    let usual = before.signal_error_rate();
    let limit = (HARM_FACTOR * usual + HARM_MARGIN).min(usual.midpoint(1.0));
    let fails = sample.signals.bad as f64 >= events_min && sample.signal_error_rate() > limit;

    let is_comparable = sample.expected_events(before) >= events_min;
    fails || (is_comparable && (sample.hangs_compared_with(before) || sample.floods_compared_with(before)))
}
