//! Finds the changed configs that no instance reads or uses.

use super::UNTESTED_MAX;
use super::instance::ClassifiedInstance;
use super::service_group::ServiceGroup;
use crate::observations::{EnvironmentReports, InstanceHistory, RolloutMoment};
use domain::{ConfigId, ConfigKey, EnvironmentId};
use std::collections::BTreeSet;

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

/// Rule `unused_keys`: a key is untested too if, in every service group that reads it, all instances with the candidate
/// say that their application has never used it, or reads it only at its start. Minimal clients do not say so.
pub(super) fn unused_keys(
    groups: &[ServiceGroup],
    changed: &BTreeSet<&ConfigKey>,
    moment: &RolloutMoment<'_>,
) -> Vec<ConfigId> {
    let has_candidate =
        |instance: &&ClassifiedInstance| instance.report().changes.contains_key(&moment.candidate());
    let may_use = |group: &ServiceGroup, key: &ConfigKey| {
        let mut readers = group.instances.iter().filter(|instance| instance.report().reads.covers(key));
        let mut holders = readers.clone().filter(has_candidate).peekable();
        if holders.peek().is_none() {
            return readers.any(|reader| !reader.is_gone);
        }
        holders
            .map(|holder| &holder.report().vitals)
            .any(|vitals| !vitals.unused.contains(key) && !vitals.at_start.contains(key))
    };

    let mut named = BTreeSet::new();
    for group in groups {
        let holders = group.instances.iter().filter(|instance| !instance.is_gone).filter(has_candidate);
        let keys = holders
            .map(|holder| &holder.report().vitals)
            .flat_map(|vitals| vitals.unused.iter().chain(&vitals.at_start))
            .filter(|key| changed.contains(key));
        named.extend(keys.map(|key| (&group.environment, key)));
    }

    named.retain(|(environment, key)| {
        !groups.iter().any(|group| group.environment == **environment && may_use(group, key))
    });
    let project = &moment.request.id.project;
    let ids = named
        .into_iter()
        .map(|(name, key)| EnvironmentId { project: project.clone(), name: name.clone() }.config(key));
    ids.collect()
}
