//! One process of an instance, as its reports describe it. Its successor's reports do not erase what it did.

use super::arrival::Arrival;
use rollout_rules::{
    CandidateAttempt, CandidateVerdict, ClockOffset, InstanceHealth, InstanceReport, SteadyTime,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of candidates that a process is remembered with, beside those in its last report.
const PAST_TRIALS_MAX: usize = 4;
/// What a trial counts for in the quotas, in bytes.
pub(super) const TRIAL_BYTES: usize = 64;

/// The reports with one boot id.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct BootSpan {
    pub(super) id: String,
    pub(super) first: Arrival,
    pub(super) last: Arrival,
    /// When it first said that it is stopping.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) stopping: Option<SteadyTime>,
    /// Whether it has reported its crash.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_crashed: bool,
    /// Since when it has been starting, if it still is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) starting: Option<SteadyTime>,
    /// Whether every report so far said that it is starting or failing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) was_never_ready: bool,
    /// By change request.
    #[serde(default)]
    pub(super) trials: Arc<BTreeMap<u64, CandidateAttempt>>,
}

fn earliest(left: Option<SteadyTime>, right: Option<SteadyTime>) -> Option<SteadyTime> {
    left.into_iter().chain(right).min()
}

impl BootSpan {
    pub(super) fn of(report: &InstanceReport, arrival: Arrival) -> Self {
        let vitals = &report.vitals;
        let trial = |number: &u64| {
            let verdict = report.changes.get(number);
            let trial = CandidateAttempt {
                took: arrival.at,
                applied: (verdict == Some(&CandidateVerdict::Applied)).then_some(arrival.at),
                proven_ms: vitals.proven_ms.get(number).copied(),
                has_rejected: matches!(verdict, Some(CandidateVerdict::Rejected(_))),
                was_failing: report.unexplained_failure().is_some(),
                is_held: true,
            };
            (*number, trial)
        };
        Self {
            id: report.boot_id.clone(),
            first: arrival,
            last: arrival,
            was_never_ready: !report.is_ready(),
            has_crashed: vitals.crash.is_some(),
            stopping: vitals.is_stopping.then_some(arrival.at),
            starting: (vitals.health == Some(InstanceHealth::Starting)).then_some(arrival.at),
            trials: Arc::new(report.changes.keys().chain(&vitals.pending).map(trial).collect()),
        }
    }

    /// Adds what another report or node knows about the same process.
    pub(super) fn merge(&mut self, other: &Self) {
        let is_newer = other.last.is_after(self.last);
        if self.first.is_after(other.first) {
            self.first = other.first;
        }
        if is_newer {
            self.last = other.last;
            self.starting = other.starting.and(earliest(self.starting, other.starting));
        }
        self.was_never_ready &= other.was_never_ready;
        self.has_crashed |= other.has_crashed;
        self.stopping = earliest(self.stopping, other.stopping);

        // Each field keeps its earliest, longest or worst value, so that a later report cannot erase a failure.
        let trials = Arc::make_mut(&mut self.trials);
        for (number, new) in &*other.trials {
            let is_held = new.is_held && other.last.id() == self.last.id();
            let known = trials.entry(*number).or_insert(CandidateAttempt { is_held, ..*new });
            known.took = known.took.min(new.took);
            known.applied = earliest(known.applied, new.applied);
            known.proven_ms = known.proven_ms.max(new.proven_ms);
            known.has_rejected |= new.has_rejected;
            known.was_failing |= new.was_failing;
        }

        // Only the newer report tells which candidates the process still holds.
        let mut past = 0_usize;
        for (number, known) in trials.iter_mut() {
            let is_named = other.trials.get(number).is_some_and(|new| new.is_held);
            if is_newer {
                // A process that was removed from a cohort and admitted again begins anew.
                if is_named && !known.is_held {
                    *known = other.trials[number];
                }
                known.is_held = is_named;
            }
            past += usize::from(!known.is_held);
        }

        // The map is sorted by change request, so the candidates of the oldest requests are dropped first.
        trials.retain(|_, known| {
            let is_dropped = !known.is_held && past > PAST_TRIALS_MAX;
            past -= usize::from(is_dropped);
            !is_dropped
        });
    }

    /// Converts all times to another clock.
    pub(super) fn shift(&mut self, offset: ClockOffset) {
        let trials = Arc::make_mut(&mut self.trials).values_mut();
        let of_trials = trials.flat_map(|trial| trial.applied.iter_mut().chain([&mut trial.took]));
        let own = [&mut self.first.at, &mut self.last.at];
        for at in of_trials.chain(own).chain(&mut self.stopping).chain(&mut self.starting) {
            *at = offset.convert(*at);
        }
    }
}
