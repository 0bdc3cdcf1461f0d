//! Reports that wait, as `docs/state-stream.md` allows. A node allows that only to hundreds of readers, so some
//! scenarios behave as a part of a large fleet: every state that may have `report_within_ms` has the longest time, and a
//! config that all processes read keeps changing, from just before the rollouts.

use crate::scenario::{SECOND, START};
use crate::world::{FleetEvent, ProcessEvent, World};
use application::fleet::{InstanceHealth, InstanceReport};
use domain::Revision;
use rand::RngExt;

/// The config that keeps changing. Applications take it without a restart, and it harms none.
pub const COMMON_KEY: &str = "common";
const WITHIN: u32 = 10 * SECOND;
const LAST_WRITE: u32 = START + 600 * SECOND;

impl World<'_> {
    /// The first cohort is chosen while reports wait.
    pub fn plan_common_writes(&mut self) {
        if self.scenario.allows_delays {
            self.schedule(START - 2 * SECOND, FleetEvent::CommonWrite);
        }
    }

    pub fn write_common(&mut self) {
        self.note(format_args!("the common config changes"));
        self.cluster.write_common(self.now);
        self.oracle.other_commands += 1;
        let next = self.now + self.rng.random_range(SECOND..45 * SECOND);
        if next < LAST_WRITE {
            self.schedule(next, FleetEvent::CommonWrite);
        }
    }

    /// Whether the state for a process without candidates allows a delay, and its client knows that. Clients without
    /// measures are of earlier releases.
    pub fn is_delay_offered(&self, slot: usize) -> bool {
        let deployment = self.deployment(slot);
        self.scenario.allows_delays
            && deployment.work.is_some()
            && !self.cluster.is_guarded(deployment.environment)
    }

    /// Reports a state that the process has taken, after a wait if that is allowed. Any earlier report ends the wait.
    pub fn report_state(&mut self, slot: usize) {
        if !self.process(slot).may_delay || !self.is_mere_progress(slot) {
            return self.report(slot);
        }
        let delay = self.rng.random_range(WITHIN / 10..=WITHIN * 9 / 10);
        let number = self.process(slot).reports;
        self.note_of(slot, format_args!("delays its report by up to {delay} ms"));
        self.oracle.result.delayed_reports += 1;
        self.after(delay, slot, ProcessEvent::Report { number });
    }

    fn is_mere_progress(&mut self, slot: usize) -> bool {
        let report = without_progress(self.compose_report(slot));
        matches!(report.vitals.health, None | Some(InstanceHealth::Ok))
            && self.process(slot).accepted.as_ref() == Some(&report)
    }
}

/// A report without its revision and its counters.
pub fn without_progress(mut report: InstanceReport) -> InstanceReport {
    report.applied = Revision(0);
    report.vitals.signals.clear();
    report.vitals.measures = None;
    report
}
