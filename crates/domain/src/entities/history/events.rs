//! The events that prune and purge.

use crate::audit::change::AuditChange;
use crate::entities::HistoryEvents;
use crate::entities::project::usage::ConfigUsage;
use crate::entities::rules::EntityEvent;
use crate::{
    ChangeAction, Commit, ConfigId, EffectAction, Event, EventEffect, NumberGaps, Permission, PrunedVersions,
    PurgedConfig, Receipt, Resource, ResourceKind, State, Version,
};
use std::sync::Arc;

impl<'a> EntityEvent<'a> for HistoryEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::HistoryPruned(pruned) => state.prune_history(pruned),
            Self::ConfigPurged(purged) => state.purge(purged),
            Self::PurgePolicySet { project, after_ms } => {
                state.change_project(project, committed, |project| project.purge_after_ms = *after_ms);
            }
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            Self::HistoryPruned(pruned) => {
                AuditChange::new(ChangeAction::ConfigPrune, &pruned.id).at(pruned.oldest.0)
            }
            Self::ConfigPurged(purged) => {
                AuditChange::new(ChangeAction::ConfigPurge, &purged.id).at(purged.deletion.version.0)
            }
            Self::PurgePolicySet { project, after_ms } => AuditChange {
                purge_after_ms: *after_ms,
                ..AuditChange::new(ChangeAction::ProjectPurgePolicy, project)
            },
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        match *self {
            Self::HistoryPruned(_) => None,
            Self::ConfigPurged(PurgedConfig { id, .. }) => {
                let needs = Some((Permission::DocumentRead, Resource::Config(id)));
                Some(EventEffect::new(EffectAction::Delete, ResourceKind::Config, id, needs))
            }
            Self::PurgePolicySet { project, .. } => {
                Some(EventEffect::new(EffectAction::Update, ResourceKind::Project, project, None))
            }
        }
    }

    fn receipt(&self, after: &State, events: &[Event]) -> Option<Receipt> {
        match *self {
            Self::HistoryPruned(_) => None,
            Self::ConfigPurged(_) => {
                let purged = events.iter().filter(|event| matches!(event, Event::ConfigPurged(_)));
                Some(Receipt::Purged(purged.count() as u64))
            }
            Self::PurgePolicySet { project, .. } => after.project(project).cloned().map(Receipt::Project),
        }
    }
}

impl PrunedVersions {
    /// The bytes that remain after pruning, given a history of `versions` versions and `bytes` bytes.
    fn rest(&self, bytes: u64, versions: u64, gaps: &NumberGaps) -> u64 {
        let gone = gaps.count(self.from.0, self.oldest.0);
        if gone >= versions {
            return 0;
        }
        // Without a computed size, assume that all versions are equally large.
        let estimated = || u128::from(bytes) * u128::from(gone) / u128::from(versions.max(1));
        let gone = self.bytes.unwrap_or_else(|| u64::try_from(estimated()).unwrap_or(u64::MAX));
        bytes.saturating_sub(gone)
    }
}

impl State {
    fn prune_history(&mut self, gone: &PrunedVersions) {
        let id = &gone.id;
        let is_counted = self.era().counts_sizes();
        if let Some(config) = self.configs.get_mut(id) {
            let before = ConfigUsage::by(config, 0);
            let documents = config.past_documents();
            let versions = before.history.versions;
            let config = Arc::make_mut(config);
            config.past_bytes = is_counted.then(|| gone.rest(documents, versions, &config.gaps));
            config.oldest = gone.oldest;
            let now = ConfigUsage::by(config, 0);
            self.count(&id.project, &now, &before);
        } else if let Some(mut retired) = self.retired_configs.get(id).cloned() {
            // The newest version is the deletion, which has no document.
            let versions = retired.history().versions.saturating_sub(1);
            retired.past_bytes = gone.rest(retired.past_bytes, versions, &retired.gaps);
            retired.oldest = gone.oldest;
            self.insert_retired(id.clone(), retired);
        }
    }

    fn purge(&mut self, purged: &PurgedConfig) {
        self.remove_retired(&purged.id);
        self.unmark(&purged.id);

        // The mark takes over from the tombstone: a new config with this key starts above the purged versions.
        let environment = purged.id.environment_id();
        let mark = self.purge_mark(&environment).unwrap_or_default().with(purged.deletion);
        self.set_purge_mark(environment, mark);
    }
}

impl Commit {
    /// The config versions that these events prune: the config, the first pruned version, and the first version that is
    /// kept.
    pub fn pruned(&self) -> impl Iterator<Item = (&ConfigId, Version, Version)> + '_ {
        self.events.iter().filter_map(|event| match event {
            Event::HistoryPruned(PrunedVersions { id, from, oldest, .. }) => Some((id, *from, *oldest)),
            Event::ConfigPurged(purged) => Some((&purged.id, Version(1), purged.deletion.version.next())),
            _ => None,
        })
    }
}
