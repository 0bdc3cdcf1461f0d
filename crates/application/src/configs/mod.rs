//! Configs: reading, writing, deleting, rolling back.

mod compare;
mod diff;
mod file_marks;
mod patch;
mod read;
mod refreshes;
mod replay;
mod rollback;
mod write;

pub use compare::{CompareEnvironments, ComparedConfig, DifferingConfigs};
pub use file_marks::{FileMark, ProposedFile};
pub use patch::{PATCH_OPERATIONS_MAX, Patch, PatchConfig};
pub use rollback::Rollback;
pub(crate) use rollback::restored_binding;
pub(crate) use write::layer_mode;

use crate::candidates::Candidates;
use crate::commit::ScheduledView;
use crate::debug::debug_by_name;
use crate::documents::history;
use crate::error::Error;
use crate::last_use::ConfigUses;
use crate::layers::ResolvedConfig;
use crate::ports::{Freshness, View};
use crate::replica::{LocalReplica, require_environment};
use crate::request::{AtRevision, Page, PageRequest, RequestContext};
use crate::secrets::{HistoryCover, SecretValues};
use crate::write::{Attempts, Preparation, WriteOutcome, Writer};
use domain::{
    BindingChange, Command, ConfigId, ConfigRevision, Content, DeletionRequest, LayerMode, Message,
    Permission, Precondition, Receipt, Resource, ResourceKind, Version,
};
use std::sync::Arc;

/// Use cases for configs.
#[derive(Clone)]
pub struct Configs {
    pub(crate) replica: LocalReplica,
    pub(crate) writer: Arc<Writer>,
    pub(crate) secrets: Arc<SecretValues>,
    pub(crate) candidates: Arc<Candidates>,
    pub(crate) uses: ConfigUses,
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
    /// The hits and misses of the cache of merged documents.
    pub fn merge_lookups(&self) -> (u64, u64) {
        self.replica.merged.lookups()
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
        let mut versions = history::versions(&view, id, &page).await?;
        for version in &mut versions.items {
            self.cover(ctx, &view).version(version).await?;
        }
        Ok(versions)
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
        let mut stored = Self::read_version(&view, id, version)?;
        self.cover(ctx, &view).version(&mut stored.item).await?;
        self.uses.note_fetch(ctx, &view.state, id);
        self.secrets.reveal_if_asked(ctx, &view, &mut stored.item).await?;
        Ok(stored)
    }

    /// Deletes a config; its history stays. Returns the version of the deletion.
    pub async fn delete(
        &self,
        ctx: &RequestContext,
        request: DeleteConfig,
    ) -> Result<WriteOutcome<Version>, Error> {
        let DeleteConfig { id, expected, message } = &request;
        let version = |receipt| match receipt {
            Receipt::ConfigDeleted(version) => Ok(version),
            // Flags follow the segment that the deleted layer has overridden.
            Receipt::Versions(versions) if !versions.is_empty() => Ok(versions[0]),
            _ => Err(Error::unexpected_receipt()),
        };

        let check = |freshness| async move {
            let ahead = self.scheduled_view(ctx, self.replica.view(freshness).await?, id).await?;
            let expected = ahead.expected(id, *expected);
            let command =
                Command::DeleteConfig(DeletionRequest { id: id.clone(), expected, message: message.clone() });
            self.writer.checks.check_layers(ctx, &ahead.view, command, None).await.map(Preparation::Ready)
        };
        let change = || async {
            let attempts = Attempts::stale_first(&self.writer, ctx);
            let (checked, deleted) = attempts.commit(check, |checked| &checked.command, |_| false).await?;
            Ok(deleted.with_layers(checked.effects))
        };
        self.writer.unless_replayed(ctx, change, async |earlier| Ok(earlier)).await?.map(version)
    }

    async fn scheduled_view(
        &self,
        ctx: &RequestContext,
        view: View,
        id: &ConfigId,
    ) -> Result<ScheduledView, Error> {
        ScheduledView::of(ctx, view, &[id], self.replica.now()).await
    }

    /// A view in which the caller may read the config. The permission is checked first, so that a caller without it
    /// does not learn whether the environment exists.
    async fn readable(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        freshness: Freshness,
    ) -> Result<View, Error> {
        let resource = Resource::Config(id);
        let view = self.replica.authorized_view(ctx, freshness, Permission::DocumentRead, resource).await?;
        require_environment(&view, &id.environment_id())?;
        Ok(view)
    }

    fn cover<'a>(&'a self, ctx: &'a RequestContext, view: &'a View) -> HistoryCover<'a> {
        HistoryCover { replica: &self.replica, ctx, view }
    }

    fn read_version(
        view: &View,
        id: &ConfigId,
        version: Version,
    ) -> Result<AtRevision<ConfigRevision>, Error> {
        let config = view
            .archive
            .config_revision(id, version)?
            .filter(|stored| history::visible(view, stored))
            .ok_or_else(|| {
                let key = &id.key;
                let environment = &id.environment;
                let project = &id.project;
                let config = format!("config {key} of environment {environment} of project {project}");
                Error::not_found(ResourceKind::Version, format!("{version} of {config}"))
            })?;
        Ok(AtRevision::new(config, view))
    }
}
