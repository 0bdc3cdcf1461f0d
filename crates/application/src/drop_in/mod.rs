//! Reads for the clients of other systems. Such a client expects a whole prefix, or several environments, in one
//! response, so all reads of a request share one view. They return stable documents, never candidates.

mod flags;
mod parts;
mod secrets;
mod selection;

pub use flags::{EnvironmentVersion, FlagScope};
pub use parts::LayerPart;
pub use secrets::{FlagConfig, RefusedFlag};
pub use selection::{KeySelection, SELECTED_BYTES_MAX, SELECTED_KEYS_MAX, SelectedKey};

use crate::documents::Moment;
use crate::error::Error;
use crate::fleet::{FleetTable, WatcherMark};
use crate::last_use::ConfigUses;
use crate::layers::{ResolvedConfig, past, present, read_error};
use crate::ports::{ChangeSignal, Consistency, Freshness, View};
use crate::replica::{LocalReplica, require_environment};
use crate::request::RequestContext;
use crate::secrets::{HistoryCover, SecretValues, reduce_killed_flag};
use domain::access::{Denial, authorize_somewhere};
use domain::{
    Actor, ConfigId, ConfigKey, EnvironmentId, EnvironmentName, Permission, ProjectName, Resource,
    ResourceKind, Revision, SchemaRef, Timestamp,
};
use std::sync::Arc;

/// The use cases of the drop-in endpoints.
#[derive(Clone, Debug)]
pub struct DropInReads {
    pub(crate) replica: LocalReplica,
    pub(crate) secrets: Arc<SecretValues>,
    pub(crate) fleet: Arc<FleetTable>,
    pub(crate) uses: ConfigUses,
}

/// A project at one revision, as one caller may read it. Drop it before a wait: it keeps a state alive.
#[derive(Debug)]
pub struct ProjectReading<'a> {
    replica: &'a LocalReplica,
    secrets: &'a SecretValues,
    fleet: &'a FleetTable,
    uses: &'a ConfigUses,
    ctx: &'a RequestContext,
    /// The name under which the fleet lists the reader.
    dialect: &'static str,
    project: &'a ProjectName,
    view: View,
    now: Timestamp,
}

/// The changes of an environment. While it exists, the fleet counts a watcher that does not report.
#[derive(Debug)]
pub struct EnvironmentFollower {
    pub signal: Box<dyn ChangeSignal>,
    _mark: WatcherMark,
}

impl DropInReads {
    /// Begins to read a project. The caller must be allowed to read documents or to evaluate flags in a part of it.
    pub async fn open<'a>(
        &'a self,
        ctx: &'a RequestContext,
        dialect: &'static str,
        project: &'a ProjectName,
        consistency: Consistency,
    ) -> Result<ProjectReading<'a>, Error> {
        let view = self.replica.view(Freshness { consistency, min_revision: None }).await?;
        let now = self.replica.now();
        ctx.check_credential(&view, now)?;
        if matches!(&ctx.actor, Actor::ApiKey(key) if key.project.as_ref().is_some_and(|own| own != project))
        {
            return Err(Denial::OutOfScope.into());
        }
        let either = [Permission::DocumentRead, Permission::FlagEvaluate];
        authorize_somewhere(&view.state, ctx.principal(), &either, project, now)?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        let Self { replica, secrets, fleet, uses } = self;
        Ok(ProjectReading { replica, secrets, fleet, uses, ctx, dialect, project, view, now })
    }

    /// The environment of the caller's API key, if the key is limited to exactly one.
    pub async fn only_environment(&self, ctx: &RequestContext) -> Result<Option<EnvironmentId>, Error> {
        let Actor::ApiKey(id) = &ctx.actor else { return Ok(None) };
        let view = self.replica.view(Freshness::STALE).await?;
        let names = view.state.api_key(id).and_then(|key| key.environments.as_ref());
        let name = names.filter(|names| names.len() == 1).and_then(|names| names.first());
        Ok(id.project.clone().zip(name.cloned()).map(|(project, name)| EnvironmentId { project, name }))
    }

    /// The scope of the caller's API key in words, for a refusal. Such clients have no other way to look it up.
    pub async fn scope_of(&self, ctx: &RequestContext) -> Option<String> {
        let Actor::ApiKey(id) = &ctx.actor else { return None };
        let view = self.replica.view(Freshness::STALE).await.ok()?;
        let key = view.state.api_key(id)?;
        let environments = key.environments.iter().map(|names| {
            format!(
                "environments {}",
                names.iter().map(EnvironmentName::as_str).collect::<Vec<_>>().join(", ")
            )
        });
        let prefixes = key.key_prefixes.iter().map(|prefixes| {
            format!("key prefixes {}", prefixes.iter().map(String::as_str).collect::<Vec<_>>().join(", "))
        });
        let project = id.project.iter().map(|project| format!("project {project}"));
        let limits: Vec<String> = project.chain(environments).chain(prefixes).collect();
        (!limits.is_empty()).then(|| limits.join("; "))
    }

    /// Follows an environment that the caller was allowed to read. A reading that is opened after this call has all
    /// earlier changes; the signal reports all later ones.
    pub fn follow(&self, environment: &EnvironmentId) -> EnvironmentFollower {
        let signal = self.replica.state.follow(environment);
        EnvironmentFollower { signal, _mark: self.fleet.watching(environment) }
    }
}

impl ProjectReading<'_> {
    pub fn revision(&self) -> Revision {
        self.view.state.revision()
    }

    /// The time since this node last heard from a leader, in milliseconds; see [`View::stale_for_ms`].
    pub fn stale_for_ms(&self) -> Option<u64> {
        self.view.stale_for_ms
    }

    /// The time at which the reading was opened.
    pub fn now(&self) -> Timestamp {
        self.now
    }

    pub fn environment(&self, name: &EnvironmentName) -> EnvironmentId {
        EnvironmentId { project: self.project.clone(), name: name.clone() }
    }

    /// The environment and its bases, down to the lowest; empty if it does not exist.
    pub fn chain(&self, name: &EnvironmentName) -> Vec<EnvironmentName> {
        let id = self.environment(name);
        let chain = self.view.state.environment(&id).map(|_| self.view.state.chain(&id));
        chain.into_iter().flatten().map(|id| id.name).collect()
    }

    /// The last revision that wrote or deleted any layer of the environment or its bases.
    pub fn last_change(&self, name: &EnvironmentName) -> Revision {
        let chain = self.view.state.chain(&self.environment(name));
        chain.iter().map(|id| self.view.state.last_layer_change(id)).max().unwrap_or_default()
    }

    /// Whether the caller is an API key that can only evaluate flags, and may therefore be published.
    pub fn is_public_key(&self) -> bool {
        let Actor::ApiKey(key) = &self.ctx.actor else { return false };
        let key = self.view.state.api_key(key).filter(|_| self.ctx.enrolled.is_none());
        key.is_some_and(|key| key.permissions.iter().eq([&Permission::FlagEvaluate]))
    }

    /// The environments in which the caller may read this key, whether it exists or not.
    pub fn environments_for(&self, key: &ConfigKey) -> Vec<EnvironmentName> {
        let all = self.view.state.environments(self.project).map(|environment| &environment.id);
        let readable = all.filter(|id| self.require(Permission::DocumentRead, &id.config(key)).is_ok());
        readable.map(|id| id.name.clone()).collect()
    }

    /// A config with its effective document, now or at a revision; `None` if it does not exist. An unknown environment
    /// is an error, and so is a secret value that the caller may not read.
    pub async fn config(
        &self,
        environment: &EnvironmentName,
        key: &ConfigKey,
        at: Option<Revision>,
    ) -> Result<Option<ResolvedConfig>, Error> {
        let id = self.readable(environment, key)?;
        let mut resolved = if let Some(revision) = at {
            let instant = Moment::Revision(revision).seen(&self.view, self.now)?;
            past(&self.view, &id, instant, Some(self.replica.merger(self.ctx)), &mut 0).await?
        } else {
            self.present(&id).await?
        };
        if let Some(resolved) = &mut resolved {
            if at.is_some() {
                let cover = HistoryCover { replica: self.replica, ctx: self.ctx, view: &self.view };
                cover.version(&mut resolved.config).await?;
            }
            self.uses.note_fetch(self.ctx, &self.view.state, &id);
            self.reveal(resolved).await?;
        }
        Ok(resolved)
    }

    /// A config to evaluate as a flag. For a caller who may only evaluate flags, other configs do not exist.
    pub async fn flag(
        &self,
        environment: &EnvironmentName,
        key: &ConfigKey,
    ) -> Result<Option<FlagConfig>, Error> {
        let environment = self.environment(environment);
        let id = environment.config(key);
        let reads_all = match self.require(Permission::DocumentRead, &id) {
            Ok(()) => true,
            Err(refusal) => self.require(Permission::FlagEvaluate, &id).map(|()| false).or(Err(refusal))?,
        };
        self.enter(&environment)?;
        if !reads_all && !self.is_flag(&id) {
            return Ok(None);
        }

        let found = self.present(&id).await?;
        let found =
            found.filter(|config| reads_all || config.schema.as_ref().is_some_and(SchemaRef::is_flag));
        let Some(mut found) = found else { return Ok(None) };
        self.uses.note_fetch(self.ctx, &self.view.state, &id);
        reduce_killed_flag(self.ctx, &mut found.config).await?;
        let is_secret = self.reveal(&mut found).await?;
        Ok(Some(FlagConfig { found, is_secret }))
    }

    /// Whether the config exists and is bound to the built-in schema.
    fn is_flag(&self, id: &ConfigId) -> bool {
        self.view.state.has_built_in(id, domain::FLAG_SCHEMA)
    }

    fn require(&self, permission: Permission, id: &ConfigId) -> Result<(), Error> {
        self.ctx.require(&self.view, permission, Resource::Config(id), self.now)
    }

    /// The id of a config that the caller may read, in an environment that exists.
    fn readable(&self, environment: &EnvironmentName, key: &ConfigKey) -> Result<ConfigId, Error> {
        let environment = self.environment(environment);
        let id = environment.config(key);
        self.require(Permission::DocumentRead, &id)?;
        self.enter(&environment)?;
        Ok(id)
    }

    /// Checks that the environment exists, and tells the fleet that an application reads it.
    fn enter(&self, environment: &EnvironmentId) -> Result<(), Error> {
        require_environment(&self.view, environment)?;
        if matches!(self.ctx.actor, Actor::ApiKey(_)) && !self.view.state.is_assistant(&self.ctx.actor) {
            self.fleet.note_reader(environment, self.dialect, &self.ctx.actor, self.now);
        }
        Ok(())
    }

    async fn present(&self, id: &ConfigId) -> Result<Option<ResolvedConfig>, Error> {
        let resolved = present(&self.view, id, self.replica.merger(self.ctx)).await;
        resolved.map_err(|fault| read_error(&self.view, fault))
    }
}
