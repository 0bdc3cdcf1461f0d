//! Use cases that purge deleted configs: on request, or when they are older than the policy of their project allows.

use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::replica::{LocalReplica, require_environment};
use crate::request::{AtRevision, RequestContext, yield_now};
use crate::write::{WriteOutcome, Writer};
use domain::limits::{PRUNED_VERSIONS_MAX, PURGED_CONFIGS_MAX};
use domain::{
    Command, ConfigId, DeletedConfig, EnvironmentId, EnvironmentName, Permission, ProjectName, PurgeRequest,
    PurgeTarget, Receipt, Resource, ResourceKind, Revision, Timestamp,
};
use std::collections::BTreeSet;
use std::sync::Arc;

/// How long after its deletion a config of a deleted project is purged, in milliseconds. Nobody can read it.
const DELETED_PROJECT_MS: i64 = 30 * 24 * 60 * 60 * 1000;
/// Number of tombstones that are examined before yielding to other tasks.
const TOMBSTONES_PER_YIELD: usize = 256;

/// Use cases that purge deleted configs.
#[derive(Clone, Debug)]
pub struct Purges {
    pub(crate) replica: LocalReplica,
    pub(crate) writer: Arc<Writer>,
}

/// The deleted configs to purge.
#[derive(Clone, Debug)]
pub struct PurgeSelection {
    pub project: ProjectName,
    /// Only configs that were deleted before this time; `None` for all.
    pub before: Option<Timestamp>,
    /// Only configs of these environments; empty for all, including deleted environments.
    pub environments: BTreeSet<EnvironmentName>,
}

/// The result of one purge.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct PurgeReport {
    pub purged: u64,
    /// The selected configs that stay, because an environment above or below has their key. Complete if `more` is false.
    pub kept: u64,
    /// Whether more configs are selected than one purge removes.
    pub more: bool,
}

impl Purges {
    /// Purges as many of the selected configs as fit into one revision.
    pub async fn purge(
        &self,
        ctx: &RequestContext,
        selection: &PurgeSelection,
    ) -> Result<WriteOutcome<PurgeReport>, Error> {
        let project = &selection.project;
        let freshness = Freshness::LINEARIZABLE;
        let resource = Resource::Project(project);
        let view = self.replica.authorized_view(ctx, freshness, Permission::ProjectWrite, resource).await?;
        for name in &selection.environments {
            require_environment(&view, &EnvironmentId { project: project.clone(), name: name.clone() })?;
        }
        let mut search = PurgeSearch::new(&view, selection);
        let configs = search.batch().await?;
        let more = search.next_target().await?.is_some();
        let kept = search.kept;
        let changed = self.commit(ctx, project, configs).await?;
        changed.map(|purged| Ok(PurgeReport { purged, kept, more }))
    }

    /// How long after its deletion a config of the project is purged, in milliseconds; `None` means never.
    pub async fn policy(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        freshness: Freshness,
    ) -> Result<AtRevision<Option<i64>>, Error> {
        let resource = Resource::Project(project);
        let view = self.replica.authorized_view(ctx, freshness, Permission::ProjectRead, resource).await?;
        let found =
            view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        Ok(AtRevision::new(found.purge_after_ms, &view))
    }

    /// Changes the [policy](Self::policy) of a project.
    pub async fn set_policy(
        &self,
        ctx: &RequestContext,
        project: ProjectName,
        after_ms: Option<i64>,
    ) -> Result<WriteOutcome<()>, Error> {
        self.writer.commit(ctx, Command::SetPurgePolicy { project, after_ms }).await?.map(|_| Ok(()))
    }

    /// Purges what the policies of all projects select, and returns the number of configs. Does nothing while the
    /// cluster is read-only. The leader must call this regularly; it is safe on any node.
    pub async fn expire(&self) -> Result<u64, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        let state = &view.state;
        let chosen = state
            .projects_after(None)
            .filter(|project| project.suspension.is_none())
            .filter_map(|project| Some((project.name.clone(), project.purge_after_ms?)));
        let deleted = state.deleted_projects().map(|name| (name.clone(), DELETED_PROJECT_MS));
        let policies: Vec<_> = chosen.chain(deleted).collect();

        let now = self.replica.now();
        let mut purged = 0;
        for (project, after_ms) in policies {
            if state.header().read_only {
                break;
            }

            let before = Some(Timestamp(now.0.saturating_sub(after_ms)));
            let selection = PurgeSelection { project, before, environments: BTreeSet::new() };
            let mut search = PurgeSearch::new(&view, &selection);
            loop {
                let configs = search.batch().await?;
                if configs.is_empty() {
                    break;
                }
                let ctx = self.replica.system_context();
                purged += self.commit(&ctx, &selection.project, configs).await?.changed()?.item;
            }
        }
        Ok(purged)
    }

    async fn commit(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        configs: Vec<PurgeTarget>,
    ) -> Result<WriteOutcome<u64>, Error> {
        let command = Command::PurgeDeleted(PurgeRequest { project: project.clone(), configs });
        self.writer.commit(ctx, command).await?.map(|receipt| match receipt {
            Receipt::Purged(count) => Ok(count),
            Receipt::Nothing => Ok(0),
            _ => Err(Error::unexpected_receipt()),
        })
    }
}

/// A walk through the tombstones of a project.
struct PurgeSearch<'a> {
    view: &'a View,
    selection: &'a PurgeSelection,
    tombstones: Box<dyn Iterator<Item = (&'a ConfigId, &'a DeletedConfig)> + Send + 'a>,
    examined: usize,
    /// The oldest deletion that was found to be too recent. Times follow revisions, so later ones need not be read.
    too_recent: Revision,
    kept: u64,
}

impl<'a> PurgeSearch<'a> {
    fn new(view: &'a View, selection: &'a PurgeSelection) -> Self {
        let tombstones = Box::new(view.state.tombstones(&selection.project));
        Self { view, selection, tombstones, examined: 0, too_recent: Revision(u64::MAX), kept: 0 }
    }

    /// The next configs, as many as one command takes; empty at the end.
    async fn batch(&mut self) -> Result<Vec<PurgeTarget>, Error> {
        let mut configs = Vec::new();
        let mut versions = 0;
        while configs.len() < PURGED_CONFIGS_MAX && versions < PRUNED_VERSIONS_MAX {
            let Some((target, history)) = self.next_target().await? else { break };
            configs.push(target);
            versions += history;
        }
        Ok(configs)
    }

    /// The next config to purge, with the number of its versions.
    async fn next_target(&mut self) -> Result<Option<(PurgeTarget, u64)>, Error> {
        let PurgeSelection { before, environments, .. } = self.selection;
        for (id, tombstone) in self.tombstones.by_ref() {
            self.examined += 1;
            if self.examined.is_multiple_of(TOMBSTONES_PER_YIELD) {
                yield_now().await;
            }
            let is_selected = environments.is_empty() || environments.contains(&id.environment);
            if !is_selected || tombstone.revision >= self.too_recent {
                continue;
            }
            // The deletion is missing if the config was purged, or written and pruned, after the view was taken.
            let Some(deletion) = self.view.archive.config_revision(id, tombstone.version)? else { continue };
            if before.is_some_and(|before| deletion.at >= before) {
                self.too_recent = tombstone.revision;
            } else if self.view.state.needs_tombstone(id) {
                self.kept += 1;
            } else {
                let environment = id.environment.clone();
                let key = id.key.clone();
                let target =
                    PurgeTarget { environment, key, version: tombstone.version, deleted_at: deletion.at };
                return Ok(Some((target, tombstone.history().versions)));
            }
        }
        Ok(None)
    }
}
