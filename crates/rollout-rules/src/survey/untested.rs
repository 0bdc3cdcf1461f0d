//! Finds the changed configs that no instance reads.

use crate::observations::{EnvironmentReports, InstanceHistory};
use domain::{ConfigId, ConfigKey, EnvironmentId};
use std::collections::BTreeSet;

/// Maximum number of untested configs that are named.
const UNTESTED_MAX: usize = 100;

/// Which of the changed keys of one environment have a reader.
pub(super) struct KeyCoverage<'a> {
    environment: EnvironmentId,
    is_in_use: bool,
    changed: &'a BTreeSet<ConfigKey>,
    unread: BTreeSet<&'a ConfigKey>,
}

impl<'a> KeyCoverage<'a> {
    pub(super) fn of<'b>(
        environment: &EnvironmentReports<'a>,
        readers: impl Iterator<Item = &'b InstanceHistory>,
    ) -> Self {
        let mut unread: BTreeSet<_> = environment.changed_keys.iter().collect();
        let mut previous = None;
        for filter in readers.map(|reader| &reader.report().reads) {
            if unread.is_empty() {
                break;
            }
            if previous.replace(filter) != Some(filter) {
                unread.retain(|key| !filter.covers(key));
            }
        }

        Self {
            environment: environment.id.clone(),
            is_in_use: environment.is_in_use,
            changed: environment.changed_keys,
            unread,
        }
    }

    fn is_read(&self, key: &ConfigKey) -> bool {
        self.changed.contains(key) && !self.unread.contains(key)
    }
}

/// Rule `untested_keys`: a key without a reader is untested if it has none anywhere, or if its environment is in use. So
/// an idle preview environment does not count.
pub(super) fn untested_keys(environments: &[KeyCoverage<'_>]) -> Vec<ConfigId> {
    let is_read_anywhere = |key: &ConfigKey| environments.iter().any(|coverage| coverage.is_read(key));

    let untested = environments.iter().flat_map(|coverage| {
        let keys = coverage.unread.iter().filter(|key| coverage.is_in_use || !is_read_anywhere(key));
        keys.map(|key| coverage.environment.config(key))
    });
    untested.take(UNTESTED_MAX).collect()
}
