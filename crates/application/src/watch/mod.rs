//! Watches: the current state of an environment, then every change in it, in order and exactly once.
//!
//! A watch holds its position and a few changes; everything else is read when the next part is requested. A slow
//! watcher therefore costs little, and affects no other watcher.
//!
//! # Why a watcher misses nothing
//!
//! - Changes are read from the stored history, after the watcher's position. The signal carries no change and only ends
//!   a wait, so notifications may be late or merged.
//! - The signal exists before the view that the watcher reads, and it remembers a notification. So a change is either
//!   in that view or ends the next wait.
//! - All pages of a snapshot show one revision, and the changes continue at the end of that revision.
//! - Every member applies the same committed changes under the same revisions. So a watcher can resume on any node,
//!   also after a change of the leader, once that node has reached the watcher's revision.
//! - If the changes after the position cannot be read, for example because they were pruned, the watcher gets a new
//!   snapshot in their place.
//!
//! [`ActiveWatch`] sends each change. [`StateWatch`] reads in the same way, but combines what a slow reader has missed.

mod active;
mod report_wait;
mod shared_pages;
mod stable;
mod state;
mod state_mark;

pub use state::{StateEntries, StateEntry, StatePart, StateWatch};
pub use state_mark::StateMark;

use crate::candidates::{Candidates, StagedConfigs};
use crate::documents::history;
use crate::error::Error;
use crate::fleet::{FleetTable, WatcherMark};
use crate::last_use::{ConfigUses, FollowedKeys};
use crate::layers::{ConfigTag, is_based};
use crate::ports::{ChangePosition, ChangeSignal, ConfigChange, Consistency, Freshness, View};
use crate::replica::{LocalReplica, require_environment};
use crate::request::RequestContext;
use crate::secrets::SecretValues;
use domain::{
    ConfigId, ConfigKey, ConfigRevision, EnvironmentId, KeyFilter, Permission, ProjectName, Resource,
    ResourceKind, Revision, Timestamp,
};
use std::collections::VecDeque;
use std::sync::Arc;

/// Use cases of watchers.
#[derive(Clone, Debug)]
pub struct Watches {
    pub(crate) replica: LocalReplica,
    pub(crate) secrets: Arc<SecretValues>,
    pub(crate) candidates: Arc<Candidates>,
    pub(crate) fleet: Arc<FleetTable>,
    pub(crate) uses: ConfigUses,
    pub(crate) pages: Arc<shared_pages::SharedPages>,
    pub(crate) report_waits: Arc<report_wait::ReportWaits>,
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
    _followed: Option<FollowedKeys>,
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
        let view = self.first_view(ctx, &request).await?;
        let OpenWatch { environment, filter, after, .. } = request;

        // If the project or environment was recreated since `after`, the watch cannot resume and starts with a reset.
        let resume_after = after.filter(|after| history::belongs(&view, &environment, after.next()));
        let takes_part = self.candidates.takes_part(ctx, &view, &environment);
        // Only the connection that sent a snapshot knows which candidates the client has.
        let resume_after = resume_after.filter(|_| !takes_part || !view.state.has_candidates(&environment));

        // A change may come between `view` and the creation of the signal. It is not lost, because the watch takes a
        // new view before its first wait.
        let present =
            view.state.environment(&environment).ok_or_else(|| Error::no_environment(&environment))?;
        let created_at = present.revision;
        let mut watch = ActiveWatch {
            replica: self.replica.clone(),
            secrets: self.secrets.clone(),
            candidates: self.candidates.clone(),
            ctx: ctx.clone(),
            signal: self.replica.state.follow_keys(&environment, &filter),
            staged: None,
            silent: (!takes_part).then(|| self.fleet.watching(&environment)),
            _followed: self.followed(ctx, &view, &environment, &filter, takes_part),
            environment,
            filter,
            stage: resume_after
                .map_or(Stage::ResetDue, |after| Stage::Following(ChangePosition::end_of(after))),
            pending: VecDeque::new(),
            opened_at: (view.state.revision(), view.stale_for_ms),
            created_at,
        };

        // Once the stream has begun, it can no longer tell the client why a secret is refused.
        if view.state.seed(&watch.environment.project).is_some() {
            watch.servable_in(&view).await?;
        }
        Ok(watch)
    }

    /// Keeps the keys of a watch in use while it is open, unless the reports of its instance say which it uses.
    fn followed(
        &self,
        ctx: &RequestContext,
        view: &View,
        environment: &EnvironmentId,
        filter: &KeyFilter,
        takes_part: bool,
    ) -> Option<FollowedKeys> {
        let has_named_keys = ctx.instance.clone().filter(|_| takes_part).map(|instance| {
            let (fleet, environment, actor) = (self.fleet.clone(), environment.clone(), ctx.actor.clone());
            Box::new(move || fleet.has_named_keys(&environment, &instance.name, &actor)) as _
        });
        self.uses.follow(ctx, &view.state, environment, filter, has_named_keys)
    }

    /// A view that is fresh enough for the start of a watch, and in which the caller may watch.
    async fn first_view(&self, ctx: &RequestContext, request: &OpenWatch) -> Result<View, Error> {
        let OpenWatch { ref environment, ref filter, after, consistency } = *request;
        // A resumed watch needs no leader, but this node must not be behind what the watcher has received elsewhere.
        let resumed = Freshness { consistency: Consistency::Stale, min_revision: after };
        let mut freshness =
            if after.is_some() { resumed } else { Freshness { consistency, min_revision: None } };

        loop {
            let view = self.replica.view(freshness).await?;
            match require_watchable(ctx, &view, environment, filter, self.replica.now()) {
                Ok(()) => return Ok(view),
                // The error may be caused by this node lagging behind, so retry on a view of the requested consistency.
                Err(_)
                    if freshness.consistency == Consistency::Stale && consistency != Consistency::Stale =>
                {
                    freshness.consistency = consistency;
                }
                Err(error) => return Err(error),
            }
        }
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
            let version = view.state.config(id).map_or_default(|config| config.version);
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
