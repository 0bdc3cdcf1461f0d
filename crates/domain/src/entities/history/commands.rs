//! The commands that prune and purge.

use crate::entities::HistoryCommands;
use crate::entities::rules::{Decision, EntityCommand, within};
use crate::limits::{PRUNED_VERSIONS_MAX, PURGED_CONFIGS_MAX, RETENTION_AGE_MS_MAX};
use crate::{
    Actor, CommandProperties, CommandWeight, ConfigId, Event, Limit, NamedEffects, Permission, ProjectName,
    PruneRange, PrunedVersions, PurgeMark, PurgeRequest, PurgeTarget, PurgedConfig, Rejection, Resource,
    Version,
};
use std::collections::BTreeSet;

impl<'a> EntityCommand<'a> for HistoryCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        match *self {
            Self::PruneHistory { .. } => CommandProperties::new(None, CommandWeight::Upkeep),
            Self::PurgeDeleted(request) => CommandProperties {
                named: NamedEffects::None,
                ..CommandProperties::new(Some(&request.project), CommandWeight::Steady)
            },
            Self::SetPurgePolicy { project, .. } => {
                CommandProperties::new(Some(project), CommandWeight::Steady)
            }
        }
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::PruneHistory { pruned } => decision.prune_history(pruned),
            Self::PurgeDeleted(request) => decision.purge_deleted(request),
            Self::SetPurgePolicy { project, after_ms } => decision.set_purge_policy(project, *after_ms),
        }
    }
}

impl Decision<'_> {
    /// Skips versions that are already pruned, and never prunes the newest version. An outdated list of ranges is
    /// therefore harmless.
    pub(crate) fn prune_history(&self, pruned: &[PruneRange]) -> Result<Vec<Event>, Rejection> {
        self.require_system()?;

        let mut events = Vec::new();
        let mut count = 0;
        for PruneRange { id, oldest, from: counted_from, bytes } in pruned {
            let wanted = *oldest;
            let live = self.state.config(id).map(|config| config.version);
            let newest = live.or_else(|| self.state.retired_config(id).map(|retired| retired.version));
            let Some(newest) = newest else { continue };

            // The limit applies to all ranges together. Versions are counted through the gaps, because a restore makes
            // their numbers jump.
            let from = self.state.oldest_retained(id).max(Version(1));
            let gaps = self.state.version_gaps(id);
            let last = Version(gaps.after(from.0, PRUNED_VERSIONS_MAX - count));
            let oldest = (*oldest).min(newest).min(last);
            if oldest > from {
                count += gaps.count(from.0, oldest.0);
                // Use the size only if it was computed for exactly these versions.
                let bytes = bytes.filter(|_| *counted_from == from && wanted == oldest);
                events.push(Event::HistoryPruned(PrunedVersions { id: id.clone(), from, oldest, bytes }));
            }
        }

        if events.is_empty() { Err(Rejection::NothingToPrune) } else { Ok(events) }
    }

    /// Skips configs that have changed since the proposer saw them, so an outdated list is harmless.
    fn purge_deleted(&self, request: &PurgeRequest) -> Result<Vec<Event>, Rejection> {
        let PurgeRequest { project, configs } = request;
        self.require(Permission::ProjectWrite, Resource::Project(project))?;
        // The system also purges what deleted projects have left.
        if self.proposal.actor != Actor::System {
            self.existing_project(project)?;
        }
        within(Limit::PurgedConfigs, configs.len().saturating_sub(1), PURGED_CONFIGS_MAX)?;

        let mut seen = BTreeSet::new();
        let purged = configs.iter().filter_map(|PurgeTarget { environment, key, version, deleted_at }| {
            let id =
                ConfigId { project: project.clone(), environment: environment.clone(), key: key.clone() };
            let tombstone = self.state.retired_config(&id).filter(|retired| retired.version == *version)?;
            let deletion = PurgeMark { version: *version, revision: tombstone.revision, at: *deleted_at };
            let is_purged = !self.state.needs_tombstone(&id) && seen.insert(id.clone());
            is_purged.then_some(Event::ConfigPurged(PurgedConfig { id, deletion }))
        });
        Ok(purged.collect())
    }

    fn set_purge_policy(
        &self,
        project: &ProjectName,
        after_ms: Option<i64>,
    ) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ProjectWrite, Resource::Project(project))?;
        self.existing_project(project)?;
        if after_ms.is_some_and(|age| !(1..=RETENTION_AGE_MS_MAX).contains(&age)) {
            let limit = Limit::RetentionAgeMs;
            let max = RETENTION_AGE_MS_MAX.unsigned_abs();
            return Err(Rejection::LimitReached { limit, max });
        }
        Ok(vec![Event::PurgePolicySet { project: project.clone(), after_ms }])
    }
}
