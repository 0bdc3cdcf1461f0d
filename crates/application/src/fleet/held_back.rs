//! Finds the keys that an application lacks because it refuses another one. An SDK takes the stable configs together or
//! not at all. This module knows nothing of permissions.

use domain::{ConfigKey, EnvironmentId, Revision, State};
use rollout_rules::InstanceReport;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// Maximum number of keys that are found for an instance, beside those that it names. The newest changes are kept,
/// because somebody may be waiting for them.
const FOUND_MAX: usize = 100;

/// Searches one environment, and each prefix only once.
pub(super) struct HeldBackSearch<'a> {
    state: &'a State,
    environment: &'a EnvironmentId,
    newest_by_prefix: BTreeMap<String, Vec<(Revision, ConfigKey)>>,
}

impl<'a> HeldBackSearch<'a> {
    pub(super) fn new(state: &'a State, environment: &'a EnvironmentId) -> Self {
        Self { state, environment, newest_by_prefix: BTreeMap::new() }
    }

    /// The keys that the instance holds back, without those that it rejects. `wanted` is examined in any case.
    pub(super) fn keys(
        &mut self,
        report: &InstanceReport,
        wanted: Option<&ConfigKey>,
    ) -> BTreeSet<ConfigKey> {
        let mut keys = report.vitals.held_back.clone();
        if let Some(running) = self.running_revision(report) {
            let reads = &report.reads;
            let mut changes: BTreeSet<_> =
                reads.keys().iter().map(|key| (self.changed(key), key.clone())).collect();
            for prefix in
                reads.prefixes().iter().map(String::as_str).chain(reads.is_everything().then_some(""))
            {
                changes.extend(self.newest_with(prefix).iter().cloned());
            }

            let newest = changes.into_iter().rev().take(FOUND_MAX);
            let examined = newest.chain(wanted.map(|key| (self.changed(key), key.clone())));
            keys.extend(examined.filter(|(changed, _)| *changed > running).map(|(_, key)| key));
        }

        for (key, _) in &report.rejected {
            keys.remove(key);
        }
        keys
    }

    /// The revision after which it holds back every change; `None` if it names all that it holds back.
    fn running_revision(&self, report: &InstanceReport) -> Option<Revision> {
        if report.vitals.held_back_since.is_some() || !holds_back_silently(report) {
            return report.vitals.held_back_since;
        }
        let refused =
            report.rejected.iter().map(|(key, _)| self.changed(key)).fold(report.applied, Revision::min);
        Some(Revision(refused.0.saturating_sub(1)))
    }

    fn changed(&self, key: &ConfigKey) -> Revision {
        self.state.stack(&self.environment.config(key)).revision
    }

    fn newest_with(&mut self, prefix: &str) -> &[(Revision, ConfigKey)] {
        if !self.newest_by_prefix.contains_key(prefix) {
            let found = self.search(prefix);
            self.newest_by_prefix.insert(prefix.to_owned(), found);
        }
        &self.newest_by_prefix[prefix]
    }

    fn search(&self, prefix: &str) -> Vec<(Revision, ConfigKey)> {
        let Some(first) = ConfigKey::least_with(prefix) else { return Vec::new() };
        let from = Bound::Included(&first);
        let has_prefix = |(_, key): &(Revision, &ConfigKey)| key.as_str().starts_with(prefix);

        let chain = self.state.chain(self.environment);
        let mut newest = BTreeSet::new();
        for id in &chain {
            let live = self.state.configs_from(id, from).map(|layer| (layer.revision, &layer.id.key));
            let gone = self.state.retired_configs_from(id, from).map(|(id, gone)| (gone.revision, &id.key));
            for change in live.take_while(has_prefix).chain(gone.take_while(has_prefix)) {
                newest.insert(change);
                if newest.len() > FOUND_MAX {
                    newest.pop_first();
                }
            }
        }
        // A layer above may hide the change of a base.
        newest.into_iter().map(|(_, key)| (self.changed(key), key.clone())).collect()
    }
}

/// Gives the report of a client without measures the last revision that its process ran without a refusal. The state
/// cannot tell that once the refused key has changed again.
pub(super) fn carry_running_revision(report: &mut InstanceReport, earlier: &InstanceReport) {
    if report.vitals.held_back_since.is_none() && holds_back_silently(report) {
        let was_running = earlier.rejected.is_empty() && earlier.applied > Revision::default();
        report.vitals.held_back_since =
            if was_running { Some(earlier.applied) } else { earlier.vitals.held_back_since };
    }
}

/// Whether it comes from a client that refuses a config, and names an SDK without sending measures. It does not say
/// what it holds back.
fn holds_back_silently(report: &InstanceReport) -> bool {
    let vitals = &report.vitals;
    vitals.sdk.is_some()
        && vitals.measures.is_none()
        && !vitals.reloads_by_restart
        && !report.rejected.is_empty()
}

/// Lists the keys among the rejected ones, where the command line sees them. The reason names only keys that are
/// still in the report.
pub(super) fn list_as_rejected(report: &mut InstanceReport) {
    let obstacle = report.rejected.first().map_or("another config", |(key, _)| key.as_str());
    let others = if report.rejected.len() > 1 { " and more" } else { "" };
    let reason = format!("held back, because the application rejects {obstacle}{others}");
    report.rejected.extend(report.vitals.held_back.iter().map(|key| (key.clone(), reason.clone())));
}
