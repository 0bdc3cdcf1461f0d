//! Rolls a config back: writes the document of an earlier version as a new version.

use super::write::PreparedPut;
use super::{Configs, PutConfig, WrittenConfig};
use crate::commit::ChangeWarning;
use crate::configs::history;
use crate::error::{Error, SecretError};
use crate::layers::is_based;
use crate::ports::Freshness;
use crate::replica::require_environment;
use crate::request::{ChangeRoute, RequestContext};
use crate::write::{Attempts, Preparation, RollbackSecrets, WriteOutcome};
use domain::{
    Binding, BindingChange, ChangeKind, Config, ConfigId, ConfigRevision, Content, LayerMode, Message,
    Permission, Precondition, Rejection, Resource, ReviewRefusal, Version,
};

/// A rollback to an earlier version.
#[derive(Clone, Debug)]
pub struct Rollback {
    pub id: ConfigId,
    /// The version whose document to write again.
    pub to_version: Version,
    pub expected: Precondition,
    pub secrets: RollbackSecrets,
    pub message: Message,
}

impl Configs {
    /// Writes the document of an earlier version again, as a new version that satisfies the current schema. With the
    /// precondition `Absent`, a deleted config is recreated. A kill and newer secrets stay.
    ///
    /// While a rollout changes the config, the history lacks the change that the caller wants to take back. The rollback
    /// then only aborts the rollout, if it is an emergency change or the policies are automatic. Otherwise it is refused.
    pub async fn rollback(
        &self,
        ctx: &RequestContext,
        request: Rollback,
    ) -> Result<WriteOutcome<WrittenConfig>, Error> {
        let ctx = &ctx.on_way_back();
        let prepare = |freshness| self.prepare_rollback(ctx, &request, freshness);
        let change = || async {
            let attempts = Attempts::linearizable(&self.writer, ctx);
            let is_outdated: fn(&Rejection) -> bool = if names_no_version(request.expected) {
                |rejection| matches!(rejection, Rejection::VersionConflict { .. })
            } else {
                |_| false
            };
            let ((put, prepared, kept), outcome) =
                attempts.commit(prepare, |(_, put, _)| &put.command, is_outdated).await?;
            let outcome = outcome.and_then_async(|changed| self.answer(ctx, &put, prepared, changed)).await?;
            Ok(outcome.with_warnings(kept))
        };
        let answer = |earlier| self.answer_replay(ctx, &request.id, request.expected, earlier);
        self.writer.unless_replayed(ctx, change, |earlier| earlier.and_then_async(answer)).await
    }

    /// Builds and checks the write in one view. The binding depends on the current layer, so every attempt must
    /// determine the binding again.
    async fn prepare_rollback(
        &self,
        ctx: &RequestContext,
        request: &Rollback,
        freshness: Freshness,
    ) -> Result<Preparation<(PutConfig, PreparedPut, Vec<ChangeWarning>)>, Error> {
        let Rollback { id, to_version: from, expected, secrets, message } = request.clone();
        let resource = Resource::Config(&id);
        let view = self.replica.authorized_view(ctx, freshness, Permission::DocumentWrite, resource).await?;
        // The response contains the earlier document, so read permission is needed.
        ctx.require(&view, Permission::DocumentRead, resource, self.replica.now())?;
        require_environment(&view, &id.environment_id())?;
        let ahead = self.scheduled_view(ctx, view, &id).await?;
        let view = ahead.view.clone();

        let environment = id.environment_id();
        let rolling = view.state.rollouts_changing(&environment, |key| *key == id.key).next();
        if let Some(rollout) = rolling {
            let number = rollout.id.number;
            let now = self.replica.now();
            let aborts = match ctx.route {
                ChangeRoute::Emergency(_) => true,
                ChangeRoute::Direct => {
                    view.state.grants_exemption(&[&id], now) && view.state.is_automatic(rollout, now)
                }
                _ => false,
            };
            let stable = view.state.config(&id).filter(|_| aborts);
            let stable =
                stable.ok_or_else(|| Error::Rejected(ReviewRefusal::RollbackOfCandidate(number).into()))?;
            let content =
                Self::read_version(&view, &id, stable.version)?.item.content.unwrap_or_else(Content::empty);
            // Writing the stable document again makes no version, and aborts what overlaps it.
            let put = PutConfig {
                id,
                content,
                mode: Some(stable.mode),
                binding: BindingChange::Keep,
                expected,
                message,
            };
            let prepared = self.prepare(ctx, &ahead, &put, &ChangeKind::Update).await?;
            return Ok(prepared.map(|prepared| (put, prepared, Vec::new())));
        }

        // In an environment with a base, the precondition treats an inherited config as existing.
        let has_base = is_based(&view, &id.environment_id());
        // With the precondition `Absent`, the rollback succeeds only if the config is deleted.
        let current = view.state.config(&id).filter(|_| has_base || expected != Precondition::Absent);
        if current.is_none() && !has_base && expected != Precondition::Absent {
            history::newest(&view, &id)?;
            return Err(Error::ConfigDeleted(id));
        }

        let earlier = Self::read_version(&view, &id, from)?.item;
        if earlier.kind == ChangeKind::Delete {
            let message = format!("version {from} is a deletion and has no document");
            return Err(Error::Invalid { field: "to_version", message });
        }
        if earlier.mode == LayerMode::Hide {
            ctx.require(&view, Permission::DocumentDelete, resource, self.replica.now())?;
        }

        let restored = Box::pin(self.writer.restored_layer(ctx, &view, &id, Some(&earlier), secrets)).await?;
        let keeps_as_asked = secrets == RollbackSecrets::Keep && restored.kept_secrets.is_some();
        if restored.is_idle && !keeps_as_asked {
            // Somebody who chooses this version means to reverse what it lacks, and must not be told that this is done.
            return Err(if let Some(pointers) = restored.kept_secrets {
                let cause = format!("version {from} differs in nothing else");
                SecretError::Newer { config: id, pointers, cause }.into()
            } else {
                let message = format!(
                    "a rollback to version {from} would only end the kill; `guardian flag on` does that"
                );
                Error::Invalid { field: "to_version", message }
            });
        }

        // A kill or a new secret that arrives before the commit must outdate what was kept.
        let expected = if restored.depends_on_layer && names_no_version(expected) {
            Precondition::Version(current.map_or_default(|layer| layer.version))
        } else {
            expected
        };
        let kind =
            if current.is_some() { ChangeKind::Rollback { from } } else { ChangeKind::Undelete { from } };
        let binding = restored_binding(current, Some(&earlier));
        let mode = Some(earlier.mode);
        let content = restored.content.unwrap_or_else(Content::empty);
        let put = PutConfig { id, content, mode, binding, expected, message };
        let prepared = self.prepare(ctx, &ahead, &put, &kind).await?;
        Ok(prepared.map(|prepared| (put, prepared, restored.kept)))
    }
}

fn names_no_version(expected: Precondition) -> bool {
    matches!(expected, Precondition::Any | Precondition::Present)
}

/// The change to the binding when an earlier version is restored. A live config keeps its binding. A config that is now
/// deleted or hidden is bound to the schema of the restored version, without a pin.
pub(crate) fn restored_binding(current: Option<&Config>, earlier: Option<&ConfigRevision>) -> BindingChange {
    if current.is_some_and(|layer| layer.mode != LayerMode::Hide) {
        return BindingChange::Keep;
    }
    if earlier.is_some_and(|earlier| earlier.inherits_binding) {
        return BindingChange::Inherit;
    }
    let schema = earlier.and_then(|earlier| earlier.schema.as_ref());
    BindingChange::Set(schema.map(|schema| Binding { schema: schema.name.clone(), pinned: None }))
}
