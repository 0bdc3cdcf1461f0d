//! Metrics of secret values and their keys.

use crate::register::{MetricsResult, Registry, counters, gauges, set};
use parking_lot::Mutex;
use prometheus::{IntCounterVec, IntGaugeVec};

const KEY_STATES: &[&str] = &["usable", "unusable"];
const SEED_STATES: &[&str] = &["open", "pending", "memory_only", "unavailable"];
const REVEAL_RESULTS: &[&str] = &["ok", "failed"];

/// Counts of one node.
#[derive(Clone, Copy, Debug, Default)]
pub struct SecretGauges {
    /// The root keys that are usable and unusable.
    pub root_keys: [u64; 2],
    /// The seeds that are open, pending, only in memory, and unavailable.
    pub seeds: [u64; 4],
    /// The reveals since the start of the process that succeeded and failed.
    pub reveals: [u64; 2],
}

#[derive(Debug)]
pub(crate) struct SecretMetrics {
    root_keys: IntGaugeVec,
    seeds: IntGaugeVec,
    /// Locked during an update, so that two concurrent scrapes do not count the same reveals twice.
    reveals: Mutex<IntCounterVec>,
}

impl SecretMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricsResult<Self> {
        let metrics = Self {
            root_keys: gauges(
                registry,
                "guardian_secret_root_keys",
                "Root keys of this node for secret values, in files and in a transit engine.",
                &[("state", KEY_STATES)],
            )?,
            seeds: gauges(
                registry,
                "guardian_secret_seeds",
                "Projects with secret values, by the state of their seed on this node.",
                &[("state", SEED_STATES)],
            )?,
            reveals: Mutex::new(counters(
                registry,
                "guardian_secret_reveals_total",
                "Documents whose secret values a permitted caller asked for. A key or a base can make that fail.",
                &[("result", REVEAL_RESULTS)],
            )?),
        };
        metrics.report(SecretGauges::default());
        Ok(metrics)
    }

    pub(crate) fn report(&self, now: SecretGauges) {
        for (state, count) in KEY_STATES.iter().zip(now.root_keys) {
            set(&self.root_keys.with_label_values(&[state]), count);
        }
        for (state, count) in SEED_STATES.iter().zip(now.seeds) {
            set(&self.seeds.with_label_values(&[state]), count);
        }
        let reveals = self.reveals.lock();
        for (result, total) in REVEAL_RESULTS.iter().zip(now.reveals) {
            let counter = reveals.with_label_values(&[result]);
            counter.inc_by(total.saturating_sub(counter.get()));
        }
    }
}
