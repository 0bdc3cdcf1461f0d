//! Watches: the current state of an environment, then every change in it, in order and exactly once.
//!
//! A watch holds its position and a few changes; everything else is read when the next part is requested. A slow
//! watcher therefore costs little, and affects no other watcher.

use crate::candidates::{Candidates, PageSelection, StagedConfigs};
use crate::documents::history::{self, Instant, PageCost};
use crate::documents::{ConfigList, Moment};
use crate::error::Error;
use crate::fleet::{FleetTable, WatcherMark};
use crate::key_filter::KeyFilter;
use crate::layers::{ConfigTag, is_based, is_relinked, layered_changes, list_resolved};
use crate::ports::{
    ChangePosition, ChangeQuery, ChangeSignal, Changes, ConfigChange, Consistency, Freshness, View,
};
use crate::replica::{LocalReplica, require_environment};
use crate::request::{PageRequest, RequestContext, yield_now};
use crate::secrets::SecretValues;
use domain::{
    ConfigId, ConfigKey, ConfigRevision, EnvironmentId, Permission, ProjectName, Resource, ResourceKind,
    Revision, Timestamp,
};
use std::collections::VecDeque;
use std::sync::Arc;

/// Maximum number of configs in one part of a reset. A reset sends the complete current state to the watcher.
const RESET_ITEMS_MAX: usize = 64;
/// The limits of one part of a reset.
const RESET_COST: PageCost = PageCost { content_bytes_max: 256 * 1024, reads_max: 256 };

/// Use cases of watchers.
#[derive(Clone, Debug)]
pub struct Watches {
    pub(crate) replica: LocalReplica,
    pub(crate) secrets: Arc<SecretValues>,
    pub(crate) candidates: Arc<Candidates>,
    pub(crate) fleet: Arc<FleetTable>,
}

/// A watch to open.
#[derive(Clone, Debug)]
pub struct OpenWatch {
    pub environment: EnvironmentId,
    pub filter: KeyFilter,
    /// The last revision that the watcher has received; `None` to begin with the current state.
    pub after: Option<Revision>,
    /// The consistency of the initial state. A resumed watch needs no leader.
    pub consistency: Consistency,
}

/// The next part of a watch.
#[derive(Clone, Debug)]
pub enum WatchPart {
    /// A reset begins. The following parts contain the state at this revision, which replaces everything sent before.
    ResetBegins(Revision),
    /// Some of the configs of the snapshot, sorted by key.
    ResetItems(Vec<ConfigRevision>),
    /// The reset is complete.
    ResetEnds(Revision),
    Changed(ConfigChange),
    /// All changes up to this revision were sent.
    Bookmark(Revision),
}

/// An open watch.
#[derive(Debug)]
pub struct ActiveWatch {
    replica: LocalReplica,
    secrets: Arc<SecretValues>,
    candidates: Arc<Candidates>,
    ctx: RequestContext,
    environment: EnvironmentId,
    filter: KeyFilter,
    signal: Box<dyn ChangeSignal>,
    stage: Stage,
    /// Changes that were read and not yet returned.
    pending: VecDeque<ConfigChange>,
    /// The revision of the first view, and its staleness.
    opened_at: (Revision, Option<u64>),
    /// The revision that created the environment.
    created_at: Revision,
    /// The candidates in the last snapshot that this watch sent; `None` if it has sent none.
    staged: Option<StagedConfigs>,
    /// Counts the watch among those that cannot take part in a rollout; `None` if it takes part.
    silent: Option<WatcherMark>,
}

#[derive(Debug)]
enum Stage {
    ResetDue,
    /// The state at this revision is being returned. The second field is the last key returned so far.
    Resetting(Revision, Option<ConfigKey>),
    /// The whole state was returned.
    ResetDone(Revision),
    /// Changes are read starting at this position.
    Following(ChangePosition),
}

impl Watches {
    /// Opens a watch. Fails with [`Error::Behind`] if this node does not reach `after` in time.
    pub async fn open(&self, ctx: &RequestContext, request: OpenWatch) -> Result<ActiveWatch, Error> {
        let OpenWatch { environment, filter, after, consistency } = request;
        let resumed = Freshness { consistency: Consistency::Stale, min_revision: after };
        let mut freshness =
            if after.is_some() { resumed } else { Freshness { consistency, min_revision: None } };
        let view = loop {
            let view = self.replica.view(freshness).await?;
            match require_watchable(ctx, &view, &environment, &filter, self.replica.now()) {
                Ok(()) => break view,
                // The error may be caused by this node lagging behind, so retry on a view of the requested consistency.
                Err(_)
                    if freshness.consistency == Consistency::Stale && consistency != Consistency::Stale =>
                {
                    freshness.consistency = consistency;
                }
                Err(error) => return Err(error),
            }
        };
        // If the project or environment was recreated since `after`, the watch cannot resume and starts with a reset.
        let resume_after = after.filter(|after| history::belongs(&view, &environment, after.next()));
        let takes_part = self.candidates.takes_part(ctx, &view, &environment);
        // Only the connection that sent a snapshot knows which candidates the client has.
        let resume_after =
            resume_after.filter(|_| !takes_part || view.state.rollouts_in(&environment).next().is_none());
        let present =
            view.state.environment(&environment).ok_or_else(|| Error::no_environment(&environment))?;
        let created_at = present.revision;
        let mut watch = ActiveWatch {
            replica: self.replica.clone(),
            secrets: self.secrets.clone(),
            candidates: self.candidates.clone(),
            ctx: ctx.clone(),
            signal: self.replica.state.follow(&environment),
            staged: None,
            silent: (!takes_part).then(|| self.fleet.watching(&environment)),
            environment,
            filter,
            stage: resume_after
                .map_or(Stage::ResetDue, |after| Stage::Following(ChangePosition::end_of(after))),
            pending: VecDeque::new(),
            opened_at: (view.state.revision(), view.stale_for_ms),
            created_at,
        };
        if view.state.seed(&watch.environment.project).is_some() {
            watch.servable_in(&view).await?;
        }
        Ok(watch)
    }

    /// Returns a signal that fires when the environment changes. Use [`Self::tag`] or [`crate::Configs::fingerprint`]
    /// to find out whether the change concerns the caller.
    pub fn follow(&self, environment: &EnvironmentId) -> Box<dyn ChangeSignal> {
        self.replica.state.follow(environment)
    }

    /// The project's quota of watchers on each node; `None` if it is not set.
    pub async fn watchers_max(&self, project: &ProjectName) -> Result<Option<u64>, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        let project =
            view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        Ok(project.quotas.watchers)
    }

    /// The entity tag of a config in this node's local state; `None` if the config does not exist. Reads no document.
    pub async fn tag(&self, ctx: &RequestContext, id: &ConfigId) -> Result<Option<ConfigTag>, Error> {
        let resource = Resource::Config(id);
        let view =
            self.replica.authorized_view(ctx, Freshness::STALE, Permission::DocumentRead, resource).await?;
        require_environment(&view, &id.environment_id())?;
        if ctx.instance.is_some()
            && let Some(candidate) =
                self.candidates.staged(ctx, &view, &id.environment_id(), |key| *key == id.key).await?.first()
        {
            let version = view.state.config(id).map(|config| config.version).unwrap_or_default();
            let tag = ConfigTag { version, revision: Some(candidate.start), is_candidate: true };
            return Ok(candidate.view(&view).state.stack(id).exists().then_some(tag));
        }
        if is_based(&view, &id.environment_id()) {
            let tag = view.state.layer_tag(id);
            return Ok(tag.map(|tag| ConfigTag {
                version: tag.version,
                revision: Some(tag.revision),
                is_candidate: false,
            }));
        }
        Ok(view.state.config(id).map(|config| ConfigTag {
            version: config.version,
            revision: None,
            is_candidate: false,
        }))
    }
}

impl ActiveWatch {
    /// The revision at which the watch was opened. For a stale read, also returns the time since this node last heard
    /// from a leader, in milliseconds.
    pub fn opened_at(&self) -> (Revision, Option<u64>) {
        self.opened_at
    }

    /// The revision that created the environment. A recreated environment has a different revision.
    pub fn environment_revision(&self) -> Revision {
        self.created_at
    }

    /// The change requests whose candidates are in the last snapshot.
    pub fn candidates(&self) -> Vec<u64> {
        self.staged.as_ref().map(StagedConfigs::numbers).unwrap_or_default()
    }

    /// The candidates of the watcher in this view.
    async fn staged_in(&mut self, view: &View) -> Result<StagedConfigs, Error> {
        if self.silent.is_some() {
            return Ok(StagedConfigs::default());
        }
        let filter = &self.filter;
        Box::pin(self.candidates.staged(&self.ctx, view, &self.environment, |key| filter.covers(key))).await
    }

    /// As [`Self::staged_in`], but fails if a snapshot would meet a secret that the watcher cannot get.
    async fn servable_in(&mut self, view: &View) -> Result<StagedConfigs, Error> {
        let staged = self.staged_in(view).await?;
        Box::pin(self.secrets.require_servable(
            &self.ctx,
            &self.replica,
            view,
            &self.environment,
            &self.filter,
            &staged,
        ))
        .await?;
        Ok(staged)
    }

    /// Whether a rollout has taken a step after the position, so that the watcher may have other candidates now.
    async fn has_other_candidates(&mut self, view: &View, after: ChangePosition) -> Result<bool, Error> {
        if self.silent.is_some() || view.state.rollout_mark(&self.environment) <= after.revision {
            return Ok(false);
        }
        let Some(sent) = self.staged.as_ref().map(StagedConfigs::numbers) else { return Ok(true) };
        Ok(sent != self.staged_in(view).await?.numbers())
    }

    /// Waits for the next part.
    ///
    /// - Returns `None` if the node is stopping.
    /// - Fails if the caller may no longer watch, or the environment was deleted.
    /// - Cancel-safe: dropping the future loses no part.
    pub async fn next(&mut self) -> Result<Option<WatchPart>, Error> {
        loop {
            if let Some(part) = self.ready().await? {
                return Ok(Some(part));
            }
            if !self.signal.changed().await {
                return Ok(None);
            }
        }
    }

    /// The part to send after an idle period: the next part if there is one, otherwise a bookmark.
    pub async fn idle(&mut self) -> Result<WatchPart, Error> {
        let part = self.ready().await?;
        Ok(part.unwrap_or(WatchPart::Bookmark(match &self.stage {
            Stage::Following(position) => position.revision,
            Stage::Resetting(at, _) | Stage::ResetDone(at) => *at,
            Stage::ResetDue => Revision(0),
        })))
    }

    /// The revision after which a new watch can resume without a gap. `None` during a reset, or while changes that were
    /// already read, or the rest of a revision, are still to be sent. In that case the watcher resumes after the last
    /// revision that it received.
    pub fn resume_point(&self) -> Option<Revision> {
        match &self.stage {
            Stage::Following(position) if position.is_end() && self.pending.is_empty() => {
                Some(position.revision)
            }
            _ => None,
        }
    }

    /// The next part, if there is one. Checks the permission of the caller each time.
    async fn ready(&mut self) -> Result<Option<WatchPart>, Error> {
        loop {
            let view = self.replica.view(Freshness::STALE).await?;
            require_watchable(&self.ctx, &view, &self.environment, &self.filter, self.replica.now())?;
            if let Some(change) = self.pending.pop_front() {
                return Ok(Some(WatchPart::Changed(change)));
            }
            match &self.stage {
                Stage::ResetDue => {
                    // This revision is never lower than the revision that was reported when the watch was opened.
                    let at = view.state.revision();
                    self.staged = Some(self.servable_in(&view).await?);
                    self.stage = Stage::Resetting(at, None);
                    return Ok(Some(WatchPart::ResetBegins(at)));
                }
                Stage::Resetting(at, after) => {
                    let request = PageRequest { size: RESET_ITEMS_MAX, after: after.clone(), at: Some(*at) };
                    let environment = &self.environment;
                    let list = ConfigList {
                        filter: self.filter.clone(),
                        with_content: true,
                        moment: Moment::Revision(*at),
                        deleted: false,
                        own: false,
                    };
                    let instant = Instant { revision: *at, time: None };
                    let mut page = list_resolved(
                        &view,
                        environment,
                        &list,
                        &request,
                        instant,
                        RESET_COST,
                        self.replica.merger(&self.ctx),
                    )
                    .await?;
                    if let Some(staged) = &self.staged {
                        let bytes_max = RESET_COST.content_bytes_max;
                        let selection =
                            PageSelection { environment, filter: &self.filter, asked: &request, bytes_max };
                        Box::pin(staged.overlay(&self.ctx, &view, selection, &mut page)).await?;
                    }
                    for item in &mut page.items {
                        self.secrets.serve(&self.ctx, &view, &mut item.config).await?;
                    }
                    self.stage = match page.next {
                        Some(key) => Stage::Resetting(*at, Some(key)),
                        None => Stage::ResetDone(*at),
                    };
                    let items = page.items.into_iter().map(|item| item.config).collect();
                    return Ok(Some(WatchPart::ResetItems(items)));
                }
                Stage::ResetDone(at) => {
                    let at = *at;
                    self.stage = Stage::Following(ChangePosition::end_of(at));
                    return Ok(Some(WatchPart::ResetEnds(at)));
                }
                Stage::Following(after) => {
                    let after = *after;
                    let through = view.state.revision();
                    if after >= ChangePosition::end_of(through) {
                        return Ok(None);
                    }
                    if self.has_other_candidates(&view, after).await? {
                        self.stage = Stage::ResetDue;
                        continue;
                    }
                    // Skip the read if the signal reports no newer change. This is safe: the signal is checked after
                    // the view was taken, so the signal covers all changes in the view.
                    if after.is_end() && self.signal.newest() <= after.revision {
                        self.stage = Stage::Following(ChangePosition::end_of(through));
                        return Ok(None);
                    }
                    self.read(&view, after, through).await?;
                    if !matches!(self.stage, Stage::Following(at) if at >= ChangePosition::end_of(through)) {
                        yield_now().await;
                    }
                }
            }
        }
    }

    async fn read(&mut self, view: &View, after: ChangePosition, through: Revision) -> Result<(), Error> {
        if is_relinked(view, &self.environment, after.revision) {
            self.stage = Stage::ResetDue;
            return Ok(());
        }
        let wanted = ChangeQuery { environment: &self.environment, filter: &self.filter, after, through };
        let found = if is_based(view, &self.environment) {
            layered_changes(view, &wanted, self.replica.merger(&self.ctx)).await?
        } else {
            view.archive.config_changes(&wanted)?
        };
        match found {
            Changes::Retained { mut changes, up_to } => {
                for change in &mut changes {
                    if change.config.content.as_ref().is_some_and(domain::Content::has_secrets)
                        && Box::pin(self.secrets.serve(&self.ctx, view, Arc::make_mut(&mut change.config)))
                            .await
                            .is_err()
                    {
                        // The reset ends the watch, unless the secret is only in the past.
                        self.stage = Stage::ResetDue;
                        return Ok(());
                    }
                }
                self.pending = changes.into();
                self.stage = Stage::Following(up_to);
            }
            Changes::Gone => self.stage = Stage::ResetDue,
        }
        Ok(())
    }
}

/// Checks that the environment exists and that the caller may watch the keys of the filter.
fn require_watchable(
    ctx: &RequestContext,
    view: &View,
    environment: &EnvironmentId,
    filter: &KeyFilter,
    now: Timestamp,
) -> Result<(), Error> {
    ctx.require_keys(filter, view, Permission::DocumentRead, environment, now)?;
    if ctx.reveal == Some(true) {
        ctx.require_keys(filter, view, Permission::SecretRead, environment, now)?;
    }
    require_environment(view, environment)
}
