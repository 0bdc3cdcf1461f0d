//! Rollbacks of environments.

use super::diverged::DivergedConfig;
use super::{Portion, Step, Transact, TransactionResult, Transactions, is_conflict, unchanged};
use crate::commit::require_first_step;
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::{ChangeRoute, RequestContext};
use crate::write::{Attempts, RollbackSecrets, WriteOutcome};
use domain::limits::TRANSACTION_OPERATIONS_MAX;
use domain::{
    ChangeKind, ChangeRequest, Command, ConfigKey, ConfigRevision, Content, EnvironmentId, Message,
    Permission, Precondition, Resource, ReviewRefusal, Revision, RolloutAction, RolloutCommand,
    StageFindings, Version,
};

/// A rollback of an environment.
#[derive(Clone, Debug)]
pub struct RestoreEnvironment {
    pub id: EnvironmentId,
    /// The revision whose configs to restore.
    pub to_revision: Revision,
    /// Only the configs with this key prefix are rolled back; empty for all.
    pub prefix: String,
    /// The revision at which the rollback was planned. No selected config may have changed since then.
    pub expected: Option<Revision>,
    pub portion: Portion,
    pub secrets: RollbackSecrets,
    pub message: Message,
}

impl RestoreEnvironment {
    /// The rollback of all configs in one transaction, without a precondition.
    pub fn new(id: EnvironmentId, to_revision: Revision, message: Message) -> Self {
        Self {
            id,
            to_revision,
            prefix: String::new(),
            expected: None,
            portion: Portion::Whole,
            secrets: RollbackSecrets::default(),
            message,
        }
    }
}

impl Transactions {
    /// Rolls an environment back to an earlier revision, in one transaction: deletes the configs that were created
    /// after that revision, and restores the configs that were deleted or changed. Each document must satisfy its
    /// current schema. Kills and newer secrets stay. See [`Portion`] for more configs than fit into one transaction.
    pub async fn restore(
        &self,
        ctx: &RequestContext,
        request: RestoreEnvironment,
    ) -> Result<WriteOutcome<TransactionResult>, Error> {
        let ctx = &ctx.on_way_back();
        let answer = |earlier| async {
            let resource = Resource::Configs(&request.id, &request.prefix);
            self.replica
                .authorized_view(ctx, Freshness::LINEARIZABLE, Permission::DocumentRead, resource)
                .await?;
            self.restored_before(&request.id, earlier).await
        };

        let restore = || async {
            let mut kept = Vec::new();
            let diverged =
                self.diverged_keeping(ctx, &request, TRANSACTION_OPERATIONS_MAX, &mut kept).await?;
            // `diverged` has made a linearizable read. After a first request, it finds nothing to take back.
            let view = self.replica.view(Freshness::STALE).await?;
            if let Some(earlier) = self.writer.replayed_in(ctx, &view).await? {
                return earlier.and_then_async(answer).await;
            }

            self.stop_later_rollouts(ctx, &request, &diverged.item).await?;
            let steps: Vec<Step> = diverged.item.into_iter().map(put_back).collect();
            if steps.is_empty() {
                return Ok(unchanged(ctx, diverged.revision).with_warnings(kept));
            }
            Ok(self
                .transact(ctx, Transact { steps, message: request.message.clone() })
                .await?
                .with_warnings(kept))
        };
        let change = || Attempts::repeat(&self.writer, ctx, restore, is_conflict);
        self.writer.unless_replayed(ctx, change, |earlier| earlier.and_then_async(answer)).await
    }

    /// A rollout that began after the revision is a part of what the rollback takes back, but is in no history. An
    /// emergency change aborts it. Under automatic policies, so does a rollback without stages that writes one of its
    /// keys. Any other rollback is refused.
    async fn stop_later_rollouts(
        &self,
        ctx: &RequestContext,
        request: &RestoreEnvironment,
        diverged: &[DivergedConfig],
    ) -> Result<(), Error> {
        let state = self.replica.view(Freshness::STALE).await?.state;
        let selects = |key: &ConfigKey| key.as_str().starts_with(&request.prefix);
        require_first_step(ctx, &state, &request.id, selects)?;

        // The commit of the rollback aborts such a rollout, or is refused.
        let layers: Vec<_> = diverged.iter().map(|config| &config.id).collect();
        let is_left_to_commit = |change: &ChangeRequest| {
            ctx.route == ChangeRoute::Direct
                && change.changed_layers().any(|layer| layers.contains(&layer))
                && state.grants_exemption(&layers, self.replica.now())
        };
        let later: Vec<_> = state
            .rollouts_changing(&request.id, selects)
            .filter(|change| {
                change.rollout.as_ref().is_some_and(|rollout| rollout.revision > request.to_revision)
            })
            .filter(|change| !is_left_to_commit(change))
            .map(|change| change.id.clone())
            .collect();

        for id in later {
            let ChangeRoute::Emergency(reason) = &ctx.route else {
                return Err(Error::Rejected(ReviewRefusal::RollbackOfCandidate(id.number).into()));
            };
            let resource = Resource::Configs(&request.id, &request.prefix);
            self.replica.authorized_view(ctx, Freshness::STALE, Permission::EmergencyWrite, resource).await?;
            let reason = Message::parse(reason.as_str()).unwrap_or_default();
            let action = RolloutAction::Abort { reason, findings: StageFindings::default() };
            // The idempotency key belongs to the rollback, which would otherwise get the receipt of this abort.
            let without_key = RequestContext { idempotency: None, ..ctx.clone() };
            self.writer.commit(&without_key, Command::Rollout(RolloutCommand { id, action })).await?;
        }
        Ok(())
    }
}

/// The operation that restores a config.
fn put_back(diverged: DivergedConfig) -> Step {
    let expected = diverged.expected();
    let binding = diverged.binding();
    let id = diverged.id;
    match diverged.wanted {
        Some(ConfigRevision { version: from, content, mode, .. }) => {
            let content = content.unwrap_or_else(Content::empty);
            let mode = Some(mode);
            let is_deleted = expected == Precondition::Absent;
            let kind = if is_deleted { ChangeKind::Undelete { from } } else { ChangeKind::Rollback { from } };
            // `Absent` would fail if the config is inherited from a base. Version 0 only requires that the environment
            // has no layer of its own.
            let expected = if is_deleted { Precondition::Version(Version(0)) } else { expected };
            Step::Put { id, content, mode, binding, expected, kind }
        }
        None => Step::Delete { id, expected },
    }
}
