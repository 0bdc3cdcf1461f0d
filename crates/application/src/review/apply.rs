//! Applies a change request: repeats the checks of its command on the present state, and commits it.

use super::ChangeRequests;
use crate::checks::CheckedChange;
use crate::commit::{ChangeResult, ScheduledView};
use crate::edits::stored_command;
use crate::error::{Error, SecretError};
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext, yield_now};
use crate::schemas::Schemas;
use crate::write::{Attempts, ChangeSummary, Preparation};
use domain::{
    ChangeEnd, ChangeRequestId, Command, ConfigWrite, Ending, Message, Operation, QueueWait, Receipt,
    Rejection, ReviewRefusal, SchemaCreation, SchemaMode,
};

/// How long the start of a rollout waits for its first cohort, beside the time limit of one read.
const PLACEMENT_WAIT: std::time::Duration = std::time::Duration::from_secs(2);

impl ChangeRequests {
    /// Applies a request now, or starts its rollout. The leader applies a scheduled request in the same way.
    pub async fn apply(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let mut ctx = RequestContext { route: ChangeRoute::Apply(id.clone()), options: None, ..ctx.clone() };
        let before = self.get(&ctx, id, Freshness::LINEARIZABLE).await?.item.request;

        // A dry run cannot store the merge, so it shows what the review does.
        let view = self.replica.view(Freshness::STALE).await?;
        if ctx.dry_run && view.state.needs_rebase(&before) {
            self.admissible(&ctx, &view, id).map_err(Error::Rejected)?;
            ctx.route = ChangeRoute::Review(id.clone());
        }

        let change = || self.check_and_commit(&ctx, id);
        let changed = self.writer.unless_replayed(&ctx, change, async |earlier| earlier.changed()).await?;

        let state = changed.state_after(&self.replica).await?;
        let now = self.replica.now();
        // The request may have deleted its own project.
        let by = ctx.actor.clone();
        let revision = changed.revision;
        let end =
            Some(ChangeEnd { ending: Ending::Applied, reason: Message::default(), by, at: now, revision });
        let applied = domain::ChangeRequest { end, ..before };

        let mut view = View { state, ..self.replica.view(Freshness::STALE).await? };
        // The leader needs no cohort size when it applies a scheduled request, and a dry run places no cohort.
        if !ctx.dry_run && ctx.actor != domain::Actor::System {
            view = self.placed(view, id).await;
        }

        let summary = self.with_progress(&ctx, &view, view.state.change(id).unwrap_or(&applied)).await?;
        changed.map(|_| Ok(summary))
    }

    /// Waits briefly until the leader has placed the first cohort of a rollout, so that the caller can read its size.
    pub(super) async fn placed(&self, mut view: View, id: &ChangeRequestId) -> View {
        let is_unplaced = |request: &domain::ChangeRequest| {
            request.is_rolling() && request.rollout.as_ref().is_some_and(|rollout| rollout.stages.is_empty())
        };
        let until = self.replica.env.clock.steady() + PLACEMENT_WAIT;
        while view.state.change(id).is_some_and(is_unplaced) && self.replica.env.clock.steady() < until {
            let next = Freshness { min_revision: Some(view.state.revision().next()), ..Freshness::STALE };
            let Ok(later) = self.replica.view(next).await else { break };
            view = later;
        }
        view
    }

    /// Checks and commits the command of a request, on the route of the context.
    pub(crate) async fn check_and_commit(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<Receipt>, Error> {
        let prepare = |freshness| self.prepare(ctx, id, freshness);
        let is_outdated = |rejection: &Rejection| matches!(rejection, Rejection::BoundDocumentsChanged(_));
        let attempts = Attempts::linearizable(&self.writer, ctx);
        let (checked, outcome) = attempts.commit(prepare, |checked| &checked.command, is_outdated).await?;
        outcome.with_layers(checked.effects).changed()
    }

    async fn prepare(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        freshness: Freshness,
    ) -> Result<Preparation<CheckedChange>, Error> {
        let view = self.replica.view(freshness).await?;
        if let Err(rejection) = self.admissible(ctx, &view, id) {
            return Err(self.replica.refusal(ctx, rejection).await);
        }

        let mut command = stored_command(&view, id)?;
        let ahead = ScheduledView::of(ctx, view.clone(), &command.layers(), self.replica.now()).await?.view;
        if let Some(request) =
            view.state.change(id).filter(|request| request.has_edits() && !request.is_rolling())
        {
            let merged = Box::pin(self.merge(ctx, [&view, &ahead], request, &command)).await?;
            if matches!(ctx.route, ChangeRoute::Review(_)) {
                command = merged.command;
            } else if Box::pin(self.rebase(ctx, &view, request, &command, merged)).await? {
                return Ok(Preparation::Again);
            }
        }

        let command = Box::pin(self.unseal_if_due(ctx, &ahead, id, command)).await?;
        self.check_again(ctx, ahead, id, command).await.map(Preparation::Ready)
    }

    /// Repeats the checks of the command of a request in this view.
    pub(super) async fn check_again(
        &self,
        ctx: &RequestContext,
        view: View,
        id: &ChangeRequestId,
        mut command: Command,
    ) -> Result<CheckedChange, Error> {
        match &mut command {
            Command::PutConfig { write, .. } => self.validate(ctx, &view, id, write).await?,
            Command::Transact { operations, .. } => {
                for (step, operation) in operations.iter_mut().enumerate() {
                    if let Operation::Put(write) = operation {
                        let valid = self.validate(ctx, &view, id, write).await;
                        valid.map_err(|error| Error::Step { step, error: Box::new(error) })?;
                    }
                    yield_now().await;
                }
            }
            Command::CreateSchema(SchemaCreation { id: schema_id, schema, uses, .. }) => {
                let compiled = self.engine.compile(schema_id, schema, &view).await?;
                if compiled.uses != *uses {
                    return Err(stale(id));
                }
            }
            Command::UpdateSchema(update) => {
                let compiled = self.engine.compile(&update.id, &update.schema, &view).await?;
                // Plaintext that was stored before the submission was judged then.
                let since = view.state.change(id).map_or_default(|request| request.revision);
                let exposed = Schemas::exposed_layers(&view, &update.id, &compiled.validator, since);
                if compiled.uses != update.uses || !Box::pin(exposed).await?.is_empty() {
                    return Err(stale(id));
                }

                // In ratchet mode, existing documents need not satisfy the new version.
                let mode = update.mode.or(view.state.schema(&update.id).map(|schema| schema.mode));
                if mode != Some(SchemaMode::Ratchet) {
                    let broken =
                        self.schemas.breaks(ctx, &view, &update.id, &*compiled.validator, None).await?;
                    if broken.total > 0 {
                        return Err(Error::SchemaBreaksDocuments(broken));
                    }
                }

                // A dry run commits nothing, so the highest revision keeps concurrent writes from outdating its check.
                update.checked = if ctx.dry_run { domain::Revision(u64::MAX) } else { view.state.revision() };
            }
            // `decide` refuses a command whose check is missing or outdated.
            _ => {}
        }

        self.writer.checks.check_layers(ctx, &view, command, None).await
    }

    /// The rules of `decide` that need no documents, so that their refusal comes before any validation.
    fn admissible(&self, ctx: &RequestContext, view: &View, id: &ChangeRequestId) -> Result<(), Rejection> {
        let state = &view.state;
        let now = self.replica.now();
        let request = state.visible_change(ctx.principal(), id, now)?;
        if matches!(ctx.route, ChangeRoute::Review(_)) {
            // A stale request may meet secrets that its author had no permission for.
            return if state.is_stale(request) {
                Err(ReviewRefusal::Stale(id.number).into())
            } else {
                Ok(())
            };
        }

        state.may_apply(ctx.principal(), request, now)?;
        state.require_applicable(request, now)?;
        if request.is_rolling() && matches!(ctx.route, ChangeRoute::Apply(_)) {
            return Err(ReviewRefusal::RolloutInProgress(id.number).into());
        }
        if let Some(refusal) = state.impact_of_change(request, now).refusal(true) {
            return Err(refusal.into());
        }

        // A request is merged only in its turn, when the requests that it builds on have ended.
        match state.queue_wait(request, now).filter(|_| request.has_edits()) {
            Some(QueueWait::Lock(number)) => Err(ReviewRefusal::RolloutInProgress(number).into()),
            Some(QueueWait::Turn(number)) => Err(ReviewRefusal::Queued(number).into()),
            Some(QueueWait::Place(_)) | None => Ok(()),
        }
    }

    /// Validates a document against the present schema. The check of layers does so for layered environments.
    async fn validate(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ChangeRequestId,
        write: &mut ConfigWrite,
    ) -> Result<(), Error> {
        if write.sealing.exposes_plaintext() && ctx.actor != domain::Actor::System {
            // Effects and violations would quote it.
            self.writer.checks.secrets.reveal_stored(ctx, view, &write.id)?;
        }

        let sealer = self.writer.sealer(ctx, view);
        // The schemas of a rollout are locked, and new contracts have met its candidates.
        if !Box::pin(sealer.restamp(write)).await?
            && !view.state.change(id).is_some_and(domain::ChangeRequest::is_rolling)
        {
            return Err(stale(id));
        }

        if !view.state.is_layered(&write.id.environment_id()) {
            write.checked = self.writer.checks.check_document(ctx, view, write).await?;
        }
        Ok(())
    }
}

/// A reference of a proposed schema now resolves to another version than the approvers saw, or a
/// document is no longer sealed as it must be.
pub(super) fn stale(id: &ChangeRequestId) -> Error {
    Error::Rejected(ReviewRefusal::Stale(id.number).into())
}

/// Whether the error says something about the change, and not about the cluster at this moment.
pub(crate) fn is_about_change(error: &Error) -> bool {
    match error {
        Error::Step { error, .. } => is_about_change(error),
        Error::Rejected(rejection) | Error::Withheld(rejection) => {
            !matches!(rejection, Rejection::ReadOnly | Rejection::ProjectSuspended(_))
        }
        Error::ValidationFailed { .. }
        | Error::Document(_)
        | Error::Invalid { .. }
        | Error::StepsInvalid(_)
        | Error::Segment(_)
        | Error::Secret(SecretError::Lost(_))
        | Error::ContractViolated(_)
        | Error::CheckTooExpensive { .. }
        | Error::SchemaInvalid(_)
        | Error::SchemaBreaksDocuments(_)
        | Error::ChangeBreaksDocuments(_)
        | Error::MergeNeedsObject(_)
        | Error::MergeTooLarge { .. } => true,
        _ => false,
    }
}
