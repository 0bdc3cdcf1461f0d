//! Writes a document: checks it in a view (a snapshot of the state), then commits it. The commit is rejected if the
//! checked state has changed in the meantime.

use super::{Configs, PutConfig, WrittenConfig};
use crate::commit::attempts::Attempts;
use crate::commit::core::require_environment;
use crate::commit::effects::LayerEffects;
use crate::configs::schema_check::{check_document, keeps_same, resulting_binding};
use crate::layers::{CheckedChange, Merger, is_based, present};
use crate::ports::{Freshness, View};
use crate::secrets::seal::WriteSealer;
use crate::{AtRevision, ChangeResult, CommitMode, Error, RequestContext, ResolvedConfig};
use domain::{
    ChangeKind, Command, Config, ConfigId, ConfigRevision, ConfigWrite, Content, Environment, LayerMode,
    Permission, Precondition, Receipt, Rejection, Resource, SchemaRef, SealTerms,
};
use std::sync::Arc;

/// A put whose document was checked.
pub(super) struct PreparedPut {
    pub(super) command: Command,
    /// The document as it is stored.
    content: Content,
    /// The schema version that the document was checked against.
    schema: Option<SchemaRef>,
    kind: ChangeKind,
    /// Whether the config did not exist in the view.
    is_new: bool,
    /// In an environment with a base: the effective document after the put, if the caller may read it.
    effective: Option<ResolvedConfig>,
    effects: LayerEffects,
}

/// The data that a response needs in addition to the request and the commit receipt.
struct WriteDetails {
    content: Content,
    schema: Option<SchemaRef>,
    kind: ChangeKind,
    created: bool,
}

impl Configs {
    /// Checks the document and commits it with the versions that it was checked against.
    pub(super) async fn commit_checked(
        &self,
        ctx: &RequestContext,
        request: PutConfig,
    ) -> Result<ChangeResult<WrittenConfig>, Error> {
        let prepare = |freshness| self.prepare(ctx, &request, freshness);
        let attempts = Attempts::stale_first(&self.core, ctx);
        let (put, changed) = attempts.commit(prepare, |put| &put.command, |_| false).await?;
        self.finish(ctx, &request, put, changed).await
    }

    /// Checks the document in a view, and builds the command.
    async fn prepare(
        &self,
        ctx: &RequestContext,
        request: &PutConfig,
        freshness: Freshness,
    ) -> Result<PreparedPut, Error> {
        let id = &request.id;
        let hides = request.mode == Some(LayerMode::Hide);
        let permission = if hides { Permission::DocumentDelete } else { Permission::DocumentWrite };
        let view = self.core.authorized_view(ctx, freshness, permission, Resource::Config(id)).await?;
        require_environment(&view, &id.environment_id())?;
        self.prepare_in(ctx, &view, request, &ChangeKind::Update).await
    }

    /// Like [`Self::prepare`], for a view in which the caller's write permission is already checked.
    pub(super) async fn prepare_in(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &PutConfig,
        kind: &ChangeKind,
    ) -> Result<PreparedPut, Error> {
        let id = &request.id;
        let mut write = ConfigWrite {
            id: id.clone(),
            content: request.content.clone(),
            binding: request.binding.clone(),
            checked: None,
            expected: request.expected,
            kind: kind.clone(),
            keep_same: keeps_same(ctx, view, id, kind, self.core.env.clock.now()),
            mode: layer_mode(view, id, request.mode)?,
            digest: None,
            sealing: SealTerms::default(),
        };
        let sealer = WriteSealer { core: &self.core, engine: &*self.engine, ctx, view };
        sealer.seal(&mut write, &[]).await?;
        // In a layered environment, a later step checks the effective documents instead.
        let is_layered = view.state.is_layered(&id.environment_id());
        let schema = if is_layered {
            let binding = resulting_binding(view, id, &request.binding);
            view.state.effective_schema(id, binding.as_ref()).map_err(Error::Rejected)?
        } else {
            write.checked = check_document(sealer, &write).await?;
            write.checked.clone()
        };
        let content = write.content.clone();
        let command = Command::PutConfig { write, message: request.message.clone() };
        let is_new =
            if is_layered { !view.state.stack(id).exists() } else { view.state.config(id).is_none() };
        let CheckedChange { command, after, effects } = if is_layered {
            Box::pin(self.layers.check(ctx, view, command, None)).await?
        } else {
            CheckedChange::without_effects(command)
        };
        let effective = match after {
            Some(after) => Box::pin(self.effective(ctx, view, &after, id)).await?,
            None => None,
        };
        Ok(PreparedPut { command, content, schema, kind: kind.clone(), is_new, effective, effects })
    }

    /// The effective document after a change. A caller that may not read it gets only the environment's own layer.
    async fn effective(
        &self,
        ctx: &RequestContext,
        before: &View,
        after: &View,
        id: &ConfigId,
    ) -> Result<Option<ResolvedConfig>, Error> {
        if !is_based(after, &id.environment_id()) {
            return Ok(None);
        }
        let (now, resource) = (self.core.env.clock.now(), Resource::Config(id));
        // The versions of `after` are not committed, so they must stay out of the cache of the node.
        let cache = Arc::default();
        if ctx.require(before, Permission::DocumentRead, resource, now).is_ok()
            && let Some(config) = present(after, id, Merger { cache: &cache, ctx }).await?
        {
            return Ok(Some(config));
        }
        let Some(layer) = after.state.config(id) else { return Ok(None) };
        Ok(after.archive.config_revision(id, layer.version)?.map(ResolvedConfig::layer_alone))
    }

    /// Builds the response to a committed put.
    pub(super) async fn finish(
        &self,
        ctx: &RequestContext,
        request: &PutConfig,
        put: PreparedPut,
        changed: ChangeResult<Receipt>,
    ) -> Result<ChangeResult<WrittenConfig>, Error> {
        if matches!(changed.mode, CommitMode::Replayed) || matches!(changed.item, Receipt::ConfigUnchanged(_))
        {
            self.may_see_unchanged(ctx, &request.id, &changed).await?;
            return self.read_back(ctx, request.expected, changed).await;
        }
        let (revision, Receipt::Config(config)) = (changed.revision, &changed.item) else {
            return Err(Error::unexpected_receipt());
        };
        let created = match request.expected {
            _ if put.effective.is_some() => put.is_new,
            Precondition::Absent => true,
            Precondition::Present | Precondition::Version(_) | Precondition::Tag(_) => false,
            Precondition::Any if ctx.dry_run => put.is_new,
            Precondition::Any => self.is_first(config).await?,
        };
        let made = WriteDetails { content: put.content, schema: put.schema, kind: put.kind, created };
        let own = written(request, config.clone(), &made);
        let item = match put.effective {
            // The layers below have not changed since the check, so the checked document is still valid. Only the
            // metadata comes from the commit.
            Some(ResolvedConfig { config: effective, mut layers }) => {
                for layer in
                    layers.iter_mut().flatten().filter(|layer| layer.environment == own.id.environment)
                {
                    layer.version = own.version;
                }
                let (schema, content) = (effective.schema, effective.content);
                ResolvedConfig { config: ConfigRevision { schema, content, ..own }, layers }
            }
            None => own.into(),
        };
        let document = AtRevision { item, revision, stale_for_ms: None };
        changed.with_layers(put.effects).map(|_| Ok(WrittenConfig { created, unchanged: false, document }))
    }

    /// Whether this version, which was just written, created the config.
    async fn is_first(&self, config: &Config) -> Result<bool, Error> {
        let freshness = Freshness { min_revision: Some(config.revision), ..Freshness::STALE };
        let view = self.core.state.view(freshness).await?;
        let found = view.archive.config_revision(&config.id, config.version)?;
        Ok(found.is_some_and(|found| found.kind == ChangeKind::Create))
    }
}

/// The mode of a write. Fails if no mode is given and the write would end the inheritance of a config.
pub(crate) fn layer_mode(view: &View, id: &ConfigId, given: Option<LayerMode>) -> Result<LayerMode, Error> {
    let base = view.state.environment(&id.environment_id()).and_then(Environment::base);
    if base.is_none() && given.is_some_and(|mode| !mode.is_replace()) {
        return Err(Error::Rejected(Rejection::BaseRequired(id.clone())));
    }
    let Some(base) = base.filter(|_| given.is_none()) else { return Ok(given.unwrap_or_default()) };
    let below = ConfigId { environment: base.clone(), ..id.clone() };
    let is_clear = match view.state.config(id).map(|layer| layer.mode) {
        Some(LayerMode::Replace) => true,
        Some(LayerMode::Merge) => false,
        Some(LayerMode::Hide) | None => !view.state.stack(&below).exists(),
    };
    if is_clear { Ok(LayerMode::Replace) } else { Err(Error::LayerModeRequired(id.clone())) }
}

fn written(request: &PutConfig, config: Config, made: &WriteDetails) -> ConfigRevision {
    let WriteDetails { content, schema, kind, created } = made;
    let is_created = *created && !matches!(kind, ChangeKind::Undelete { .. });
    ConfigRevision {
        id: config.id,
        version: config.version,
        revision: config.revision,
        kind: if is_created { ChangeKind::Create } else { kind.clone() },
        schema: schema.clone(),
        content: (config.mode != LayerMode::Hide).then(|| content.clone()),
        digest: config.digest,
        message: request.message.clone(),
        at: config.updated_at,
        created_at: config.created_at,
        by: config.updated_by,
        mode: config.mode,
        inherits_binding: config.inherits_binding,
        passage: None,
    }
}
