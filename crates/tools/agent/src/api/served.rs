//! The configs that the local API serves. They are the newest ones, except for those of targets with `all_or_nothing`:
//! the application gets these as they are in its files, so that it never reads a value that was held back.
//! A candidate is served only once all targets have taken it.

use super::Source;
use super::answer::Refusal;
use crate::board::TargetState;
use crate::core::FollowedEnvironment;
use guardian_client::api::WatchPut;
use guardian_toolkit::follow::{ConfigsByKey, Pattern, Replica, ReplicaState};
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

/// The served configs that match a pattern.
pub struct ServedConfigs<'a> {
    /// The revision of the oldest part.
    pub revision: u64,
    /// The time since a node last confirmed the newest state.
    pub age: Duration,
    newest: Arc<ReplicaState>,
    /// The patterns and configs of the targets that may be held back, the oldest first.
    accepted: Vec<(&'a [Pattern], Arc<ConfigsByKey>)>,
}

impl<'a> ServedConfigs<'a> {
    /// Fails if the configs are not known yet, or are too old.
    pub fn of(
        source: &Source,
        followed: &'a FollowedEnvironment,
        replica: &Replica,
        wanted: &Pattern,
    ) -> Result<Self, Refusal> {
        let (mut newest, age) = source.current(replica)?;
        let entries = source.board.subscribe();
        let entries = entries.borrow();

        let running = replica.running();
        let mut taken = running.clone();
        taken.retain(|id| followed.targets.iter().all(|at| entries[*at].handled_requests.contains(id)));
        if taken != running {
            newest = replica.state_with(&taken).unwrap_or(newest);
        }

        let mut accepted = Vec::new();
        for (index, target) in &followed.all_or_nothing {
            if !target.patterns.iter().any(|pattern| pattern.overlaps(wanted)) {
                continue;
            }
            let entry = &entries[*index];
            let Some(configs) = entry.applied.clone() else {
                let reason = entry.status.reason.as_deref().unwrap_or("it is not written yet");
                return Err(Refusal::unavailable(format!("{}: {reason}", entry.status.path)));
            };

            let is_current = entry.handled == replica.generation()
                && matches!(entry.status.state, TargetState::Applied | TargetState::ReloadFailed);
            let revision = match entry.status.revision {
                _ if is_current => newest.revision,
                // The content is from the previous run.
                0 => configs.values().map(|config| config.meta.revision).max().unwrap_or_default(),
                revision => revision,
            };
            accepted.push((revision, &target.patterns[..], configs));
        }

        // The oldest comes first, because `get` takes a key from the first target that matches it.
        accepted.sort_by_key(|(revision, ..)| *revision);
        let revision = accepted.first().map_or(newest.revision, |(oldest, ..)| newest.revision.min(*oldest));
        let accepted = accepted.into_iter().map(|(_, patterns, configs)| (patterns, configs)).collect();
        Ok(Self { revision, age, newest, accepted })
    }

    pub fn get(&self, key: &str) -> Option<&Arc<WatchPut>> {
        let own =
            self.accepted.iter().find(|(patterns, _)| patterns.iter().any(|pattern| pattern.matches(key)));
        own.map_or(&self.newest.configs, |(_, configs)| configs.as_ref()).get(key)
    }

    /// The first configs from `start` whose keys have the prefix, at most `count`.
    pub fn page(&self, prefix: &str, start: Bound<&str>, count: usize) -> Vec<&Arc<WatchPut>> {
        let mut found = BTreeMap::new();
        for configs in self.accepted.iter().map(|(_, configs)| configs.as_ref()).chain([&self.newest.configs])
        {
            let keys = configs.range::<str, _>((start, Bound::Unbounded)).map(|(key, _)| key);
            let keys = keys.take_while(|key| key.starts_with(prefix));
            found.extend(keys.filter_map(|key| Some((key, self.get(key)?))).take(count));
        }
        found.into_values().take(count).collect()
    }
}
