//! Writes a document: authorise, prepare, seal, check, commit, answer. The first four steps use one view (a snapshot of
//! the state). If the checked state has changed by the time of the commit, they are repeated.

use super::{Configs, PutConfig, WrittenConfig};
use crate::checks::{CheckedChange, concerns_segments, keeps_same, resulting_binding};
use crate::commit::{ChangeResult, CommitMode, LayerEffects, ScheduledView};
use crate::edits::KillHandling;
use crate::error::Error;
use crate::layers::{Merger, ResolvedConfig, is_based, present};
use crate::ports::{Freshness, View};
use crate::replica::require_environment;
use crate::request::{AtRevision, RequestContext};
use crate::secrets::SealOutcome;
use crate::write::{Attempts, Preparation, WriteOutcome};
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
    /// Writes a whole document.
    pub async fn put(
        &self,
        ctx: &RequestContext,
        request: PutConfig,
    ) -> Result<WriteOutcome<WrittenConfig>, Error> {
        let request = &request;
        // A stale view saves a round trip to the leader. It is safe, because `decide` verifies the permission, the
        // precondition and the checked schema again.
        let prepare = |freshness| async move {
            let view = self.authorize(ctx, request, freshness).await?;
            let ahead = self.scheduled_view(ctx, view, &request.id).await?;
            self.prepare(ctx, &ahead, request, &ChangeKind::Update).await
        };
        let change = || async {
            let attempts = Attempts::stale_first(&self.writer, ctx);
            let (put, outcome) = attempts.commit(prepare, |put| &put.command, |_| false).await?;
            outcome.and_then_async(|changed| self.answer(ctx, request, put, changed)).await
        };
        let answer = |earlier| self.answer_stored(ctx, request, earlier);
        self.writer.unless_replayed(ctx, change, |earlier| earlier.and_then_async(answer)).await
    }

    /// A view in which the caller may make the write.
    async fn authorize(
        &self,
        ctx: &RequestContext,
        request: &PutConfig,
        freshness: Freshness,
    ) -> Result<View, Error> {
        let id = &request.id;
        let hides = request.mode == Some(LayerMode::Hide);
        let permission = if hides { Permission::DocumentDelete } else { Permission::DocumentWrite };
        let view = self.replica.authorized_view(ctx, freshness, permission, Resource::Config(id)).await?;
        require_environment(&view, &id.environment_id())?;
        Ok(view)
    }

    /// Builds the write, seals its secrets and checks it, in a view in which the caller may make it.
    pub(super) async fn prepare(
        &self,
        ctx: &RequestContext,
        ahead: &ScheduledView,
        request: &PutConfig,
        kind: &ChangeKind,
    ) -> Result<Preparation<PreparedPut>, Error> {
        let view = &ahead.view;
        let id = &request.id;
        let may_be_skipped = keeps_same(ctx, view, id, kind, self.replica.now());
        let mut write = ConfigWrite {
            id: id.clone(),
            content: request.content.clone(),
            binding: request.binding.clone(),
            checked: None,
            expected: ahead.expected(id, request.expected),
            kind: kind.clone(),
            keep_same: !ahead.changes(id) && may_be_skipped,
            mode: layer_mode(view, id, request.mode)?,
            digest: None,
            sealing: SealTerms::default(),
            edit: None,
        };

        // Sealing comes first, so that the command which is checked is the one that enters the log.
        if self.writer.sealer(ctx, view).seal(&mut write, &[]).await? == SealOutcome::NeedsSeed {
            self.writer.create_seed(ctx, &id.project).await?;
            return Ok(Preparation::Again);
        }
        let kill = self.writer.keep_kill(ctx, view, &mut write, request.expected).await?;
        if kill == KillHandling::Outdated {
            return Ok(Preparation::Again);
        }
        ahead.add_edit(ctx, &mut write, request.expected, may_be_skipped, kill).await?;
        self.check(ctx, view, request, write).await.map(Preparation::Ready)
    }

    /// Checks a sealed write against the schemas, and builds its command.
    async fn check(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &PutConfig,
        mut write: ConfigWrite,
    ) -> Result<PreparedPut, Error> {
        let id = &request.id;
        // In a layered environment, a later step checks the effective documents instead.
        let is_layered = view.state.is_layered(&id.environment_id());
        let schema = if is_layered {
            let binding = resulting_binding(view, id, &request.binding);
            view.state.effective_schema(id, binding.as_ref()).map_err(Error::Rejected)?
        } else {
            write.checked = self.writer.checks.check_document(ctx, view, &write).await?;
            write.checked.clone()
        };

        let kind = write.kind.clone();
        let command = Command::PutConfig { write, message: request.message.clone() };
        let is_new =
            if is_layered { !view.state.stack(id).exists() } else { view.state.config(id).is_none() };
        let has_effects =
            is_layered || ctx.route.after_others().is_some() || concerns_segments(&view.state, &command);
        let CheckedChange { mut command, after, effects } = if has_effects {
            Box::pin(self.writer.checks.check_layers(ctx, view, command, None)).await?
        } else {
            CheckedChange::without_effects(command)
        };

        // The check may have refreshed the copies of segments, so the response takes the document from the command.
        let content = command.writes_mut().first().map_or_else(Content::empty, |write| write.content.clone());
        let effective = match after {
            Some(after) => Box::pin(self.effective(ctx, view, &after, id)).await?,
            None => None,
        };
        Ok(PreparedPut { command, content, schema, kind, is_new, effective, effects })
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
        let now = self.replica.now();
        let resource = Resource::Config(id);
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
    pub(super) async fn answer(
        &self,
        ctx: &RequestContext,
        request: &PutConfig,
        put: PreparedPut,
        changed: ChangeResult<Receipt>,
    ) -> Result<ChangeResult<WrittenConfig>, Error> {
        // The command can be replayed if this node did not know of the first request.
        // Then the prepared document is not the one that was stored.
        if matches!(changed.mode, CommitMode::Replayed) || matches!(changed.item, Receipt::ConfigUnchanged(_))
        {
            return self.answer_stored(ctx, request, changed).await;
        }

        let revision = changed.revision;
        let config = match (&changed.item, &changed.after) {
            (Receipt::Config(config), _) => config,
            // A segment is written in one transaction with its flags.
            (_, Some(after)) if ctx.dry_run => {
                after.config(&request.id).ok_or_else(Error::unexpected_receipt)?
            }
            _ => return self.answer_stored(ctx, request, changed.with_layers(put.effects)).await,
        };

        // With `Any`, a concurrent write may have created or deleted the config since the view, so the history decides.
        let created = match request.expected {
            _ if put.effective.is_some() => put.is_new,
            Precondition::Absent => true,
            Precondition::Present | Precondition::Version(_) | Precondition::Tag(_) => false,
            Precondition::Any if ctx.dry_run => put.is_new,
            Precondition::Any => self.is_first(config).await?,
        };

        let details = WriteDetails { content: put.content, schema: put.schema, kind: put.kind, created };
        let own = written(request, config.clone(), &details);
        let item = match put.effective {
            // The layers below have not changed since the check, so the checked document is still valid. Only the
            // metadata comes from the commit.
            Some(ResolvedConfig { config: effective, mut layers }) => {
                for layer in
                    layers.iter_mut().flatten().filter(|layer| layer.environment == own.id.environment)
                {
                    layer.version = own.version;
                }
                let schema = effective.schema;
                let content = effective.content;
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
        let view = self.replica.view(freshness).await?;
        let stored = view.archive.config_revision(&config.id, config.version)?;
        Ok(stored.is_some_and(|stored| stored.kind == ChangeKind::Create))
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
    let inherits_nothing = match view.state.config(id).map(|layer| layer.mode) {
        Some(LayerMode::Replace) => true,
        Some(LayerMode::Merge) => false,
        Some(LayerMode::Hide) | None => !view.state.stack(&below).exists(),
    };
    if inherits_nothing { Ok(LayerMode::Replace) } else { Err(Error::LayerModeRequired(id.clone())) }
}

fn written(request: &PutConfig, config: Config, details: &WriteDetails) -> ConfigRevision {
    let WriteDetails { content, schema, kind, created } = details;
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
        review_outcome: None,
    }
}
