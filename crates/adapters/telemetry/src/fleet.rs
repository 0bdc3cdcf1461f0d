//! Metrics of instances, rollouts and contracts.

use crate::register::{MetricsResult, Registry, counters, gauge, gauges, set};
use parking_lot::Mutex;
use prometheus::{IntCounterVec, IntGauge, IntGaugeVec};

const INSTANCE_STATES: &[&str] = &["current", "behind", "rejected", "lost"];
const REPORT_RESULTS: &[&str] = &["changed", "repeated", "refused"];
const CONTRACT_STATES: &[&str] = &["in_force", "suspended"];

/// Counts over all projects.
#[derive(Clone, Copy, Debug, Default)]
pub struct FleetGauges {
    /// The instances that are current, behind, rejected and lost.
    pub instances: [u64; 4],
    /// The reports since the start of the process that were changed, repeated and refused.
    pub reports: [u64; 3],
    pub rollouts: u64,
    pub waiting_guards: u64,
    /// The contracts that are in force and suspended.
    pub contracts: [u64; 2],
}

#[derive(Debug)]
pub(crate) struct FleetMetrics {
    instances: IntGaugeVec,
    /// Locked during an update, so that two concurrent scrapes do not count the same reports twice.
    reports: Mutex<IntCounterVec>,
    rollouts: IntGauge,
    waiting_guards: IntGauge,
    contracts: IntGaugeVec,
}

impl FleetMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        let metrics = Self {
            instances: gauges(
                registry,
                "guardian_instances",
                "Instances that report to any node, by state.",
                &[("state", INSTANCE_STATES)],
            )?,
            reports: Mutex::new(counters(
                registry,
                "guardian_instance_reports_total",
                "Reports that this node has received from instances: changed, repeated, or refused because of a quota.",
                &[("result", REPORT_RESULTS)],
            )?),
            rollouts: gauge(registry, "guardian_rollouts", "Rollouts in progress.")?,
            waiting_guards: gauge(
                registry,
                "guardian_waiting_guards",
                "Applied changes whose guard waits for a restart.",
            )?,
            contracts: gauges(
                registry,
                "guardian_contracts",
                "Contracts of consumers, by state.",
                &[("state", CONTRACT_STATES)],
            )?,
        };
        metrics.report(FleetGauges::default());
        Ok(metrics)
    }

    pub(crate) fn report(&self, now: FleetGauges) {
        for (state, count) in INSTANCE_STATES.iter().zip(now.instances) {
            set(&self.instances.with_label_values(&[state]), count);
        }
        for (state, count) in CONTRACT_STATES.iter().zip(now.contracts) {
            set(&self.contracts.with_label_values(&[state]), count);
        }
        set(&self.rollouts, now.rollouts);
        set(&self.waiting_guards, now.waiting_guards);
        let reports = self.reports.lock();
        for (result, total) in REPORT_RESULTS.iter().zip(now.reports) {
            let counter = reports.with_label_values(&[result]);
            counter.inc_by(total.saturating_sub(counter.get()));
        }
    }
}
