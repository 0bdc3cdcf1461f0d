//! The answer to a write that made no new version: a retry, or a put of the same document.

use super::{Configs, PutConfig, WrittenConfig};
use crate::commit::{ChangeResult, CommitMode};
use crate::documents::history::{self, Instant};
use crate::error::Error;
use crate::layers::{ResolvedConfig, base_at, past};
use crate::ports::Freshness;
use crate::request::{AtRevision, RequestContext};
use domain::{ChangeKind, ConfigId, Permission, Precondition, Receipt, Resource, Revision};

impl Configs {
    /// The answer to the retry of a patch or a rollback. It has stored values, so it needs the permission to read.
    pub(super) async fn answer_replay(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        expected: Precondition,
        earlier: ChangeResult<Receipt>,
    ) -> Result<ChangeResult<WrittenConfig>, Error> {
        self.replica
            .authorized_view(ctx, Freshness::LINEARIZABLE, Permission::DocumentRead, Resource::Config(id))
            .await?;
        self.read_back(ctx, id, expected, earlier).await
    }

    /// The answer to a put that made no version. If it is the retry of one that changed nothing, the answer has a
    /// version that another request wrote, and needs the permission to read.
    pub(super) async fn answer_stored(
        &self,
        ctx: &RequestContext,
        request: &PutConfig,
        earlier: ChangeResult<Receipt>,
    ) -> Result<ChangeResult<WrittenConfig>, Error> {
        if matches!((&earlier.item, &earlier.mode), (Receipt::ConfigUnchanged(_), CommitMode::Replayed)) {
            return self.answer_replay(ctx, &request.id, request.expected, earlier).await;
        }
        self.read_back(ctx, &request.id, request.expected, earlier).await
    }

    /// Rebuilds the result of a replayed write from the version that the write created. Fails if that version was
    /// pruned. In an environment with a base, the result has the effective document at that revision, if the caller may
    /// read it.
    async fn read_back(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        expected: Precondition,
        earlier: ChangeResult<Receipt>,
    ) -> Result<ChangeResult<WrittenConfig>, Error> {
        // The receipt may come from the leader before this node has applied its revision.
        let revision = earlier.revision;
        let freshness = Freshness { min_revision: Some(revision), ..Freshness::STALE };
        let view = self.replica.view(freshness).await?;

        let (version, unchanged) = match &earlier.item {
            Receipt::Config(config) => (config.version, false),
            Receipt::ConfigUnchanged(config) => (config.version, true),
            // A segment is written in one transaction with its flags.
            Receipt::Versions(versions) if !versions.is_empty() => (versions[0], false),
            _ => return Err(Error::unexpected_receipt()),
        };
        let oldest = view.state.oldest_retained(id);
        // Versions of an earlier project or environment of the same name do not count.
        let stored = view.archive.config_revision(id, version)?;
        let stored = stored.filter(|stored| history::visible(&view, stored));
        let pruned = || Error::ReplayPruned { config: id.clone(), version, revision, oldest };
        let own = stored.ok_or_else(pruned)?;

        // The response describes the revision of the write, even if the config has changed again since.
        let instant = Instant { revision, time: None };
        let has_base = base_at(&view, &id.environment_id(), instant)?.is_some();
        let is_new = match expected {
            // Writing the first layer of an inherited config counts as a change, not as a creation.
            _ if has_base => {
                let before = Instant { revision: Revision(revision.0.saturating_sub(1)), time: None };
                matches!(past(&view, id, before, None, &mut 0).await, Ok(None))
            }
            Precondition::Any => own.kind == ChangeKind::Create,
            expected => expected == Precondition::Absent,
        };

        let now = self.replica.now();
        let may_read =
            has_base && ctx.require(&view, Permission::DocumentRead, Resource::Config(id), now).is_ok();
        let effective = if may_read {
            past(&view, id, instant, Some(self.replica.merger(ctx)), &mut 0).await?
        } else {
            None
        };
        let item = match effective {
            Some(effective) => effective,
            None if has_base => ResolvedConfig::layer_alone(own),
            None => own.into(),
        };
        let document = AtRevision { item, revision, stale_for_ms: None };
        earlier.map(|_| Ok(WrittenConfig { created: is_new && !unchanged, unchanged, document }))
    }
}
