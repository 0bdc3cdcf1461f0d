//! How many instances read and reject each config. It knows nothing of permissions.

use domain::ConfigKey;
use rollout_rules::InstanceReport;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum length of each list.
const LISTED_MAX: usize = 2000;

/// An instance counts at most once for a config: in `keys`, or for one prefix of its key.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct InstancesByKey {
    /// The number of instances that name a key.
    pub keys: Vec<(ConfigKey, u64)>,
    /// The number of instances that read all keys with a prefix, which may be empty.
    pub prefixes: Vec<(String, u64)>,
    pub rejections: Vec<KeyRejection>,
    /// Whether a list lacks the entries with the fewest instances.
    pub is_truncated: bool,
}

/// A stable config that instances refuse.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct KeyRejection {
    pub key: ConfigKey,
    pub instances: u64,
    /// The reason of the first of them.
    pub reason: String,
}

impl InstancesByKey {
    pub(super) fn count(reports: &[Arc<InstanceReport>]) -> Self {
        let mut keys = BTreeMap::<&ConfigKey, u64>::new();
        let mut prefixes = BTreeMap::<String, u64>::new();
        let mut rejections = BTreeMap::new();
        for report in reports {
            let mut ranges = report.reads.ranges();
            ranges.retain(|range| !range.is_exact());
            for key in report.reads.keys().iter().filter(|key| !ranges.iter().any(|range| range.covers(key)))
            {
                *keys.entry(key).or_default() += 1;
            }
            for range in ranges {
                *prefixes.entry(range.into_text()).or_default() += 1;
            }

            // The map counts an instance once for a key, even if its report lists the key twice.
            let rejected: BTreeMap<_, _> =
                report.rejected.iter().map(|(key, reason)| (key, reason)).collect();
            for (key, reason) in rejected {
                let first = || KeyRejection { key: key.clone(), instances: 0, reason: reason.clone() };
                rejections.entry(key).or_insert_with(first).instances += 1;
            }
        }

        Self {
            keys: keys.into_iter().map(|(key, count)| (key.clone(), count)).collect(),
            prefixes: prefixes.into_iter().collect(),
            rejections: rejections.into_values().collect(),
            is_truncated: false,
        }
    }

    /// Sorts the lists, the most instances first, and cuts them.
    pub(super) fn truncate(&mut self) {
        self.is_truncated = self.keys.len().max(self.prefixes.len()).max(self.rejections.len()) > LISTED_MAX;
        self.keys.sort_by_key(|(_, count)| Reverse(*count));
        self.prefixes.sort_by_key(|(_, count)| Reverse(*count));
        self.rejections.sort_by_key(|rejection| Reverse(rejection.instances));
        self.keys.truncate(LISTED_MAX);
        self.prefixes.truncate(LISTED_MAX);
        self.rejections.truncate(LISTED_MAX);
    }
}
