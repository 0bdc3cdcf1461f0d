//! Checks the effects of a change on effective documents before it is proposed.
//!
//! The change is applied to a copy of the state. The layers of every changed document must still merge, and no valid
//! document may become invalid. A document that is the same in several environments is checked once.

use super::compare::{ChangeViews, Comparison};
use super::schema::DocumentChecks;
use super::segments::concerns_segments;
use crate::commit::{CommitFuture, LayerEffects, PlannedArchive, apply_to_copy, with_digests};
use crate::error::{BrokenDocuments, DocumentFailure, Error, StepFailure};
use crate::ports::{Archive, View};
use crate::request::RequestContext;
use domain::{
    ChangeKind, Command, ConfigId, DeletionRequest, Event, LayerForm, LayerMode, NewConfigVersion, Operation,
    Outcome, Precondition, Rejection, Revision, State,
};
use std::sync::Arc;

/// A change that may be proposed.
#[derive(Debug)]
pub(crate) struct CheckedChange {
    /// The command. If it concerns layered environments, it includes the revision at which it was checked.
    pub(crate) command: Command,
    /// The state after the change, if it concerns layered environments.
    pub(crate) after: Option<View>,
    /// The effects on effective documents.
    pub(crate) effects: LayerEffects,
}

impl CheckedChange {
    /// A change that affects no document of a layered environment.
    pub(crate) fn without_effects(command: Command) -> Self {
        Self { command, after: None, effects: LayerEffects::default() }
    }
}

impl DocumentChecks {
    /// Checks the effects of a command on the documents of layered environments, and refreshes the copies of segments in
    /// flags. Does nothing for other commands.
    /// `since` is the revision at which the same change passed an earlier check.
    pub(crate) async fn check_layers(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: Command,
        since: Option<Revision>,
    ) -> Result<CheckedChange, Error> {
        if concerns_segments(&view.state, &command) && !self.is_answered(ctx, view) {
            let check: CommitFuture<'_, CheckedChange> =
                Box::pin(self.check_segments(ctx, view, command, since));
            return check.await;
        }
        self.check_effects(ctx, view, command, since).await
    }

    /// Checks the effective documents after a command, without refreshing any copies of segments.
    pub(super) async fn check_effects(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: Command,
        since: Option<Revision>,
    ) -> Result<CheckedChange, Error> {
        let has_effects = concerns_layers(&view.state, &command) || concerns_segments(&view.state, &command);
        if !has_effects || self.is_answered(ctx, view) {
            // By this revision, `decide` knows which earlier steps the change was made from.
            let command = if ctx.route.after_others().is_some() && command.writes_documents() {
                Command::Layered {
                    checked: view.state.revision(),
                    command: Box::new(command),
                    overwrites: None,
                    segments: None,
                }
            } else {
                command
            };
            return Ok(CheckedChange::without_effects(command));
        }

        // `decide` rejects the command if a layer or a base near it has changed after the revision `checked`.
        let command = with_digests(ctx, command).await?;
        let mut command = Command::Layered {
            checked: view.state.revision(),
            command: Box::new(command),
            overwrites: None,
            segments: None,
        };

        let without_key = RequestContext { idempotency: None, ..ctx.clone() };
        let proposal = Arc::new(self.replica.env.proposal(&without_key, command.clone()));
        let (state, applied) = apply_to_copy(ctx, view, &proposal, ctx.route.authority()).await?;
        if let Outcome::Rejected { rejection, .. } = applied.outcome {
            return Err(self.replica.refusal(ctx, rejection).await);
        }
        let Some(committed) = applied.committed else {
            return Ok(CheckedChange::without_effects(command));
        };

        if let Some(below) = committed.events.iter().find_map(|event| hides_nothing(&state, event)) {
            return Err(Error::Rejected(Rejection::ConfigNotFound(below)));
        }

        let archive: Arc<dyn Archive> =
            Arc::new(PlannedArchive::with_configs(view.archive.clone(), &committed));
        let after = View { state: Arc::new(state), archive, stale_for_ms: None };
        let mut comparison =
            Comparison::new(self, ctx, ChangeViews { before: view, after: after.clone(), since });
        comparison.run(&committed).await?;
        if comparison.breaks.total > 0 {
            return Err(refusal(&command, comparison.breaks));
        }

        // Concurrent puts to one layer need not outdate each other, unless the check has used the old document. It has
        // if a violation was tolerated (ADR 0026).
        if let Command::Layered { command, overwrites, .. } = &mut command
            && !comparison.has_violations
        {
            *overwrites = overwritten(&view.state, command);
        }
        Ok(CheckedChange { command, after: Some(after), effects: comparison.effects().await? })
    }

    /// Whether an earlier request with the same idempotency key was committed. If so, the view already contains the
    /// change, and a check would wrongly refuse the retry. The replicated state returns the stored receipt instead.
    fn is_answered(&self, ctx: &RequestContext, view: &View) -> bool {
        let own = ctx.idempotency.filter(|_| !ctx.dry_run);
        let now = self.replica.now();
        own.is_some_and(|own| view.state.answer(&own.key, now).is_some())
    }
}

/// Whether the command may change effective documents in several environments, or merges layers.
fn concerns_layers(state: &State, command: &Command) -> bool {
    match command {
        Command::DefineEnvironment(_) => true,
        Command::PutConfig { write, .. } => state.is_layered(&write.id.environment_id()),
        Command::DeleteConfig(DeletionRequest { id, .. }) => state.is_layered(&id.environment_id()),
        Command::Transact { operations, .. } => {
            operations.iter().any(|operation| state.is_layered(&operation.id().environment_id()))
        }
        _ => false,
    }
}

/// The form of the layer that the command replaces without using its document. `None` for a command that was made from
/// a stored document, such as a patch or a rollback.
fn overwritten(state: &State, command: &Command) -> Option<LayerForm> {
    let Command::PutConfig { write, .. } = command else { return None };
    let is_unconditional = matches!(write.expected, Precondition::Any | Precondition::Present);
    state
        .config(&write.id)
        .filter(|_| is_unconditional && write.kind == ChangeKind::Update)
        .map(LayerForm::from)
}

/// Detects an attempt to hide a config that the base does not have. Returns the id that the config would have in the
/// base. A layer from a rollback, promotion or import is exempt, because the base may have deleted the config after the
/// layer was first written.
fn hides_nothing(after: &State, event: &Event) -> Option<ConfigId> {
    let Event::ConfigPut(NewConfigVersion { id, mode: LayerMode::Hide, kind, .. }) = event else {
        return None;
    };
    if kind.copies() {
        return None;
    }
    let base = after.environment(&id.environment_id())?.base()?;
    let below = ConfigId { environment: base.clone(), ..id.clone() };
    (!after.stack(&below).exists()).then_some(below)
}

/// The error for broken documents. If the command itself wrote all of these documents, the error is a validation
/// failure of the request.
fn refusal(command: &Command, mut breaks: BrokenDocuments) -> Error {
    let all_listed = breaks.failures.len() as u64 == breaks.total;
    let Command::Layered { command, .. } = command else { return Error::ChangeBreaksDocuments(breaks) };
    match &**command {
        Command::PutConfig { write, .. }
            if all_listed && breaks.failures.iter().all(|failure| failure.id == write.id) =>
        {
            let violations = breaks.failures.swap_remove(0).violations;
            Error::ValidationFailed { schema: "its schema".to_owned(), violations }
        }
        Command::Transact { operations, .. } if all_listed => {
            let step = |failure: &DocumentFailure| {
                let is_own = |operation: &Operation| match operation {
                    Operation::Put(write) => write.id == failure.id,
                    Operation::Delete { .. } | Operation::Check { .. } => false,
                };
                let step = operations.iter().position(is_own)?;
                Some(StepFailure { step, violations: failure.violations.clone() })
            };
            let steps: Option<Vec<_>> = breaks.failures.iter().map(step).collect();
            steps.map_or(Error::ChangeBreaksDocuments(breaks), |mut steps| {
                steps.sort_by_key(|failure| failure.step);
                Error::StepsInvalid(steps)
            })
        }
        _ => Error::ChangeBreaksDocuments(breaks),
    }
}
