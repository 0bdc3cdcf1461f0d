//! Configs: reading, writing, deleting, rolling back.

mod compare;
mod diff;
pub(crate) mod difference;
mod diverged;
pub(crate) mod document;
pub(crate) mod history;
pub(crate) mod key_filter;
pub(crate) mod list_request;
mod patch;
mod read;
mod rollback;
pub(crate) mod schema_check;
pub(crate) mod stored_numbers;
mod write;

pub use compare::{CompareEnvironments, ComparedConfig, DifferingConfigs};
pub use diverged::DivergedConfig;
pub use patch::{PATCH_OPERATIONS_MAX, Patch, PatchConfig};
pub use rollback::Rollback;
pub(crate) use write::layer_mode;

use crate::ResourceKind;
use crate::commit::attempts::Attempts;
use crate::commit::core::require_environment;
use crate::debug::debug_by_name;
use crate::layers::{LayerChecks, base_at, past};
use crate::ports::{Freshness, SchemaEngine, View};
use crate::{
    AtRevision, ChangeResult, CommitMode, Core, Error, Page, PageRequest, RequestContext, ResolvedConfig,
};
use domain::{
    BindingChange, ChangeKind, Command, ConfigId, ConfigRevision, Content, DeletionRequest, LayerMode,
    Message, Permission, Precondition, Receipt, Resource, Revision, Version,
};
use history::Instant;
use std::sync::Arc;

/// Use cases for configs.
#[derive(Clone)]
pub struct Configs {
    core: Core,
    engine: Arc<dyn SchemaEngine>,
    layers: LayerChecks,
}

debug_by_name!(Configs);

/// A write of a whole document.
#[derive(Clone, Debug)]
pub struct PutConfig {
    pub id: ConfigId,
    /// The document; empty to hide the config of the base.
    pub content: Content,
    /// How the document combines with the base's document. `None` means [`LayerMode::Replace`], but then the write
    /// fails if the config is inherited or merged.
    pub mode: Option<LayerMode>,
    pub binding: BindingChange,
    pub expected: Precondition,
    pub message: Message,
}

/// A deletion of a config.
#[derive(Clone, Debug)]
pub struct DeleteConfig {
    pub id: ConfigId,
    pub expected: Precondition,
    pub message: Message,
}

/// The result of a write.
#[derive(Clone, Debug)]
pub struct WrittenConfig {
    /// Whether the config was created.
    pub created: bool,
    /// Whether the document and the binding were unchanged. If so, no new version was created.
    pub unchanged: bool,
    /// The config with its document.
    pub document: AtRevision<ResolvedConfig>,
}

impl Configs {
    pub(crate) fn new(core: Core, engine: Arc<dyn SchemaEngine>) -> Self {
        Self { layers: LayerChecks::new(core.clone(), engine.clone()), core, engine }
    }

    /// The hits and misses of the cache of merged documents.
    pub fn merge_lookups(&self) -> (u64, u64) {
        self.core.merged.lookups()
    }

    /// The versions of a config that are older than `page.after`, the newest first. Works for deleted configs too.
    pub async fn history(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        page: PageRequest<Version>,
        freshness: Freshness,
    ) -> Result<Page<ConfigRevision, Version>, Error> {
        let view = self.readable(ctx, id, freshness).await?;
        history::versions(&view, id, &page).await
    }

    /// A version of a config. Works for deleted configs too.
    pub async fn version(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        version: Version,
        freshness: Freshness,
    ) -> Result<AtRevision<ConfigRevision>, Error> {
        let view = self.readable(ctx, id, freshness).await?;
        Self::read_version(&view, id, version)
    }

    /// Writes a whole document.
    pub async fn put(
        &self,
        ctx: &RequestContext,
        request: PutConfig,
    ) -> Result<ChangeResult<WrittenConfig>, Error> {
        if let Some(earlier) = self.core.replayed(ctx).await? {
            self.may_see_unchanged(ctx, &request.id, &earlier).await?;
            return self.read_back(ctx, request.expected, earlier).await;
        }
        self.commit_checked(ctx, request).await
    }

    /// Deletes a config; its history stays. Returns the version of the deletion.
    pub async fn delete(
        &self,
        ctx: &RequestContext,
        request: DeleteConfig,
    ) -> Result<ChangeResult<Version>, Error> {
        let DeleteConfig { id, expected, message } = request;
        let command = &Command::DeleteConfig(DeletionRequest { id, expected, message });
        let check = |freshness| async move {
            let view = self.core.state.view(freshness).await?;
            self.layers.check(ctx, &view, command.clone(), None).await
        };
        let attempts = Attempts::stale_first(&self.core, ctx);
        let (checked, deleted) = attempts.commit(check, |checked| &checked.command, |_| false).await?;
        deleted.with_layers(checked.effects).map(|receipt| match receipt {
            Receipt::ConfigDeleted(version) => Ok(version),
            _ => Err(Error::unexpected_receipt()),
        })
    }

    /// Rebuilds the result of a replayed write from the version that the write created. Fails if that version was
    /// pruned. In an environment with a base, the result has the effective document at that revision, if the caller may
    /// read it.
    async fn read_back(
        &self,
        ctx: &RequestContext,
        expected: Precondition,
        earlier: ChangeResult<Receipt>,
    ) -> Result<ChangeResult<WrittenConfig>, Error> {
        let revision = earlier.revision;
        let freshness = Freshness { min_revision: Some(revision), ..Freshness::STALE };
        let view = self.core.state.view(freshness).await?;
        let (config, unchanged) = match &earlier.item {
            Receipt::Config(config) => (config, false),
            Receipt::ConfigUnchanged(config) => (config, true),
            _ => return Err(Error::unexpected_receipt()),
        };
        let (id, version, oldest) = (&config.id, config.version, view.state.oldest_retained(&config.id));
        // Versions of an earlier project or environment of the same name do not count.
        let found = view.archive.config_revision(id, version)?;
        let found = found.filter(|found| history::visible(&view, found));
        let pruned = || Error::ReplayPruned { config: id.clone(), version, revision, oldest };
        let own = found.ok_or_else(pruned)?;
        let instant = Instant { revision, time: None };
        let base = base_at(&view, &id.environment_id(), instant)?.is_some();
        let new = match expected {
            // Writing the first layer of an inherited config counts as a change, not as a creation.
            _ if base => {
                let before = Instant { revision: Revision(revision.0.saturating_sub(1)), time: None };
                matches!(past(&view, id, before, None, &mut 0).await, Ok(None))
            }
            Precondition::Any => own.kind == ChangeKind::Create,
            expected => expected == Precondition::Absent,
        };
        let now = self.core.env.clock.now();
        let may_read =
            base && ctx.require(&view, Permission::DocumentRead, Resource::Config(id), now).is_ok();
        let effective = if may_read {
            past(&view, id, instant, Some(self.core.merger(ctx)), &mut 0).await?
        } else {
            None
        };
        let item = match effective {
            Some(effective) => effective,
            None if base => ResolvedConfig::layer_alone(own),
            None => own.into(),
        };
        let document = AtRevision { item, revision, stale_for_ms: None };
        earlier.map(|_| Ok(WrittenConfig { created: new && !unchanged, unchanged, document }))
    }

    /// Checks that the caller may read the config, because the response contains stored values.
    pub(crate) async fn may_see(&self, ctx: &RequestContext, id: &ConfigId) -> Result<(), Error> {
        let resource = Resource::Config(id);
        let freshness = Freshness::LINEARIZABLE;
        self.core.authorized_view(ctx, freshness, Permission::DocumentRead, resource).await.map(drop)
    }

    /// Requires the read permission for the replay of a write that changed nothing, because its result contains a
    /// version that another request wrote.
    async fn may_see_unchanged(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        changed: &ChangeResult<Receipt>,
    ) -> Result<(), Error> {
        match (&changed.item, &changed.mode) {
            (Receipt::ConfigUnchanged(_), CommitMode::Replayed) => self.may_see(ctx, id).await,
            _ => Ok(()),
        }
    }

    async fn readable(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        freshness: Freshness,
    ) -> Result<View, Error> {
        let resource = Resource::Config(id);
        let view = self.core.authorized_view(ctx, freshness, Permission::DocumentRead, resource).await?;
        require_environment(&view, &id.environment_id())?;
        Ok(view)
    }

    fn read_version(
        view: &View,
        id: &ConfigId,
        version: Version,
    ) -> Result<AtRevision<ConfigRevision>, Error> {
        let config = view
            .archive
            .config_revision(id, version)?
            .filter(|found| history::visible(view, found))
            .ok_or_else(|| {
                let (key, environment, project) = (&id.key, &id.environment, &id.project);
                let config = format!("config {key} of environment {environment} of project {project}");
                Error::not_found(ResourceKind::Version, format!("{version} of {config}"))
            })?;
        Ok(AtRevision::new(config, view))
    }
}
