//! A sample of the live instances, for estimates whose cost must not grow with the fleet.

use super::table::{FleetTable, locked};
use domain::{ConfigKey, EnvironmentId, KeyFilter};
use rollout_rules::{InstanceReport, LOST_AFTER};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The approximate size of the sample of a larger environment. A smaller one is counted exactly.
const SAMPLED_MAX: usize = 1000;
/// 2^64 divided by the golden ratio. Its multiples spread evenly, also over names that repeat in a pattern.
const GOLDEN_STEP: u64 = 0x9E37_79B9_7F4A_7C15;

/// The instances of one environment.
#[derive(Debug, Default)]
pub(crate) struct InstanceSample {
    pub(crate) instances: u64,
    /// Each with the number of instances that it stands for.
    reports: Vec<(Arc<InstanceReport>, u64)>,
}

impl FleetTable {
    /// A sample for each of these environments that has instances.
    pub(crate) fn samples(&self, environments: &[EnvironmentId]) -> BTreeMap<EnvironmentId, InstanceSample> {
        let now = self.now();
        let rows = locked(&self.rows);
        let mut point = 0_u64;
        let mut samples = BTreeMap::new();
        for (environment, table) in environments.iter().filter_map(|id| rows.instances.get_key_value(id)) {
            let weight = table.len().div_ceil(SAMPLED_MAX).max(1) as u64;
            let mut sample = InstanceSample::default();
            for record in table.values().map(|row| &row.record) {
                point = point.wrapping_add(GOLDEN_STEP);
                if point <= u64::MAX / weight
                    && !record.has_left()
                    && record.silent(now) < LOST_AFTER
                    && let Some(last) = &record.last
                {
                    sample.add(&last.report, weight);
                }
            }
            samples.insert(environment.clone(), sample);
        }
        samples
    }
}

impl InstanceSample {
    /// The number of instances that read at least one of the keys.
    pub(crate) fn readers_of(&self, keys: &BTreeSet<ConfigKey>) -> u64 {
        let sorted: Vec<_> = keys.iter().map(ConfigKey::as_str).collect();
        let has_prefix = |prefix: &str| {
            let first = sorted.partition_point(|key| *key < prefix);
            sorted.get(first).is_some_and(|key| key.starts_with(prefix))
        };
        let is_reader = |reads: &KeyFilter| {
            (reads.is_everything() && !keys.is_empty())
                || !reads.keys().is_disjoint(keys)
                || reads.prefixes().iter().any(|prefix| has_prefix(prefix))
        };
        self.reports.iter().filter(|(report, _)| is_reader(&report.reads)).map(|(_, count)| count).sum()
    }

    /// Instances with neighbouring names usually read the same keys, and then share an entry.
    fn add(&mut self, report: &Arc<InstanceReport>, weight: u64) {
        self.instances += weight;
        match self.reports.last_mut() {
            Some((last, count)) if last.reads == report.reads => *count += weight,
            _ => self.reports.push((report.clone(), weight)),
        }
    }
}
