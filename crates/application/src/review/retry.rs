//! Submits the content of an ended or stale change request again, or of an assistant's proposal. The domain decides which
//! approvals carry over.

use super::ChangeRequests;
use super::apply::stale;
use super::undo::require_undoable;
use crate::checks::CheckedChange;
use crate::commit::{ChangeResult, ScheduledView};
use crate::edits::is_only_refreshed;
use crate::edits::stored_command;
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext};
use crate::write::{Attempts, ChangeSummary, Preparation, WriteOutcome, summary};
use domain::{
    ChangeRequest, ChangeRequestId, ChangeTarget, Command, ConfigId, ConfigWrite, Ending, Measure, Operation,
    OvertakeKind, Precondition, Rejection, RequestTerms, ReviewRefusal, RolloutPlan, RouteName, State,
    Timestamp, Version,
};
use std::collections::BTreeSet;
use std::sync::Arc;

/// What a retry ignores beside what its plan does.
#[derive(Clone, Debug, Default)]
pub struct IntendedEffects {
    pub measures: BTreeSet<Measure>,
    pub routes: BTreeSet<RouteName>,
}

impl IntendedEffects {
    fn added_to(self, plan: Option<RolloutPlan>) -> Result<Option<RolloutPlan>, Error> {
        if self.measures.is_empty() && self.routes.is_empty() {
            return Ok(plan);
        }
        let Some(mut plan) = plan else {
            let message = "the request has no plan that could ignore a measure or a route";
            return Err(Error::Invalid { field: "plan", message: message.into() });
        };

        // An empty set is not stored.
        for measure in self.measures {
            plan.ignore.get_or_insert_default().insert(measure);
        }
        for route in self.routes {
            plan.ignore_routes.get_or_insert_default().insert(route);
        }
        Ok(Some(plan))
    }
}

impl ChangeRequests {
    /// Makes a new request of the caller, with the content, the plan and the waivers of one that was not applied, or was
    /// undone. It keeps the times that are still ahead. Without a time, the new request does not start by itself.
    ///
    /// Its edit is merged with the present documents. The retry of an open request by its author replaces it.
    pub async fn retry(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        intended: IntendedEffects,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let old = self.get(ctx, id, Freshness::LINEARIZABLE).await?.item.request;
        if old.needs_confirmation() {
            let view = self.replica.view(Freshness::STALE).await?;
            view.state.may_apply(ctx.principal(), &old, self.replica.now()).map_err(Error::Rejected)?;
            old.require_open(self.replica.now()).map_err(|refusal| Error::Rejected(refusal.into()))?;
            return Err(Error::Rejected(ReviewRefusal::Unconfirmed(id.number).into()));
        }
        self.resubmit(ctx, old, intended).await
    }

    /// Makes a new request of the calling user with the content of an assistant's proposal, and withdraws that.
    pub async fn confirm(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let old = self.get(ctx, id, Freshness::LINEARIZABLE).await?.item.request;
        if !old.needs_confirmation() {
            let view = self.replica.view(Freshness::STALE).await?;
            view.state.may_confirm(ctx.principal(), &old, self.replica.now()).map_err(Error::Rejected)?;
        }
        self.resubmit(ctx, old, IntendedEffects::default()).await
    }

    async fn resubmit(
        &self,
        ctx: &RequestContext,
        old: ChangeRequest,
        intended: IntendedEffects,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let id = &old.id;
        let now = self.replica.now();
        let is_replaced = old.ending_at(now).is_none() && old.author == ctx.actor;
        let terms = RequestTerms {
            window: old.window.ahead_of(now),
            replaces: is_replaced.then_some(id.number),
            retries: Some(id.number),
            plan: intended.added_to(old.terms().plan)?,
            start: ctx.asked_start(),
            ..old.terms()
        };
        let mut ctx = ctx.with_write_options(|options| {
            options.turn = None;
            options.duration_ms = old.duration_ms();
            options.files = old.edit.iter().flat_map(|edit| edit.terms.files.clone()).collect();
        });
        ctx.route = ChangeRoute::Propose(Box::new(terms));
        ctx.origin.message.get_or_insert(old.message.clone());

        let change = || async {
            let prepare = |freshness| self.prepare_retry(&ctx, id, freshness);
            let is_outdated =
                |rejection: &Rejection| matches!(rejection, Rejection::BoundDocumentsChanged(_));
            let attempts = Attempts::linearizable(&self.writer, &ctx);
            let (checked, outcome) =
                attempts.commit(prepare, |checked| &checked.command, is_outdated).await?;
            Ok(outcome.with_layers(checked.effects))
        };
        let outcome = self.writer.unless_replayed(&ctx, change, async |earlier| Ok(earlier)).await?;

        let tried = match outcome {
            WriteOutcome::Proposed(request) => return Ok(self.started(&ctx, *request).await),
            // A dry run, or a command that changes nothing.
            WriteOutcome::Changed(tried) => tried,
        };
        let after = tried.after.clone().ok_or_else(|| stale(id))?;
        let new = after.changes(&id.project).next_back().filter(|new| new.retries == Some(id.number));
        tried.map(|_| Ok(summary(&ctx, &after, new.ok_or_else(|| stale(id))?, self.replica.now())))
    }

    async fn prepare_retry(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        freshness: Freshness,
    ) -> Result<Preparation<CheckedChange>, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        let old = view.state.visible_change(ctx.principal(), id, now).map_err(Error::Rejected)?;
        if old.needs_confirmation() {
            view.state.may_confirm(ctx.principal(), old, now).map_err(Error::Rejected)?;
        } else {
            require_retryable(ctx, &view, old, now)?;
        }

        let mut command = stored_command(&view, id)?;
        if old.has_edits() {
            let ahead = ScheduledView::of(ctx, view.clone(), &command.layers(), now).await?.view;
            let merged = Box::pin(self.merge(ctx, [&view, &ahead], old, &command)).await?;
            // The approvals carry over only with the very command that they have allowed.
            let is_behind = !Arc::ptr_eq(&view.state, &ahead.state);
            if merged.differs || is_behind || view.state.needs_rebase(old) {
                command = merged.command;
                expect_present(&ahead.state, &mut command);
                for write in command.writes_mut() {
                    write.keep_same &=
                        view.state.layer_changed(&write.id) == ahead.state.layer_changed(&write.id);
                }
            }
            return Box::pin(self.check_again(ctx, ahead, id, command)).await.map(Preparation::Ready);
        }

        // A later step has no preconditions, because the earlier ones have no versions yet.
        let is_refreshed = view.state.stale_cause(old).is_some() && old.awaited().next().is_none();
        if is_refreshed || old.ending_at(now) == Some(Ending::Applied) {
            expect_present(&view.state, &mut command);
        }

        let view = ScheduledView::of(ctx, view, &command.layers(), now).await?.view;
        Box::pin(self.check_again(ctx, view, id, command)).await.map(Preparation::Ready)
    }
}

/// Checks that the caller may propose the change, and that its targets are as the request found them.
pub(super) fn require_retryable(
    ctx: &RequestContext,
    view: &View,
    old: &ChangeRequest,
    now: Timestamp,
) -> Result<(), Error> {
    view.state.may_apply(ctx.principal(), old, now).map_err(Error::Rejected)?;
    let in_force = || Error::Rejected(ReviewRefusal::NotRetryable(old.id.number).into());
    let is_current = match old.ending_at(now) {
        _ if old.ends().is_some() => return Err(in_force()),
        None if !view.state.is_stale(old) => return Err(in_force()),
        Some(Ending::Applied)
            if old.changed_layers().next().is_none() || require_undoable(view, old).is_ok() =>
        {
            return Err(in_force());
        }
        Some(Ending::Applied) => (old.has_edits() && old.is_undone()) || is_as_before(view, old)?,
        // The merge judges it by its values. A kill, a rollback or an emergency change may not have changed them.
        _ if old.has_edits() => {
            has_same_steps(&view.state, old, now)
                && old
                    .overtaken()
                    .is_none_or(|by| !matches!(by.kind, OvertakeKind::Edit | OvertakeKind::Failed))
        }
        None | Some(Ending::Aborted | Ending::Rejected | Ending::Withdrawn | Ending::Expired) => {
            has_same_steps(&view.state, old, now)
                && (view.state.stale_cause(old).is_none() || has_only_outdated_copies(view, old, now)?)
        }
    };
    if is_current { Ok(()) } else { Err(stale(&old.id)) }
}

/// Whether a retry would follow exactly the steps that the documents of the request were made from, or their retries.
fn has_same_steps(state: &State, old: &ChangeRequest, now: Timestamp) -> bool {
    let Some(start) = old.window.ahead_of(now).not_before else { return old.awaited().next().is_none() };
    let original = |number| {
        let retried =
            |number: &u64| state.change(&ChangeRequestId { number: *number, ..old.id.clone() })?.retries;
        std::iter::successors(Some(number), retried).last()
    };

    let near = state.layers_near(old.targets.iter().filter_map(ChangeTarget::layer));
    let earlier =
        state.steps_on(&near, None).into_iter().filter(|step| step.window.not_before <= Some(start));
    let numbers: BTreeSet<u64> = earlier.flat_map(|step| step.awaited().chain([step.id.number])).collect();

    // A step that was retried twice would be made twice.
    let originals: BTreeSet<u64> = numbers.iter().copied().filter_map(original).collect();
    originals.len() == numbers.len() && originals == old.awaited().filter_map(original).collect()
}

/// Whether changes of segments are all that has happened to the layers of the request, and to those near them.
fn has_only_outdated_copies(view: &View, old: &ChangeRequest, now: Timestamp) -> Result<bool, Error> {
    // Approvals hold only for the copies that their approvers saw.
    if old.lends_approvals(now) {
        return Ok(false);
    }
    let state = &view.state;
    let is_known =
        |revision| revision <= old.revision || old.follows.iter().any(|step| step.applied == Some(revision));

    let mut is_refreshed = false;
    for target in &old.targets {
        let Some(id) = target.layer() else { return Ok(false) };
        // The purge of a deleted config leaves no revision to compare.
        if target.version > 0 && state.config(id).is_none() && old.awaited().next().is_none() {
            return Ok(false);
        }
        for environment in state.near(&id.environment_id()) {
            if state.environment(&environment).is_none_or(|stored| stored.linked() > old.revision) {
                return Ok(false);
            }
            let layer = environment.config(&id.key);
            if state.layer_changed(&layer).is_none_or(is_known) {
                continue;
            }
            if !is_only_refreshed(view, &layer, is_known)? {
                return Ok(false);
            }
            is_refreshed = true;
        }
    }
    Ok(is_refreshed)
}

/// Whether each layer of an applied request is again what it was at the submission.
fn is_as_before(view: &View, old: &ChangeRequest) -> Result<bool, Error> {
    let undone = old.guard().filter(|_| old.is_undone()).map(|guard| guard.revision);
    for target in old.targets.iter().filter(|target| !target.is_check()) {
        let Some(id) = target.layer() else { return Ok(false) };
        let is_same = match view.state.config(id) {
            None => target.version == 0,
            Some(layer) if layer.version.0 == target.version || Some(layer.revision) == undone => true,
            Some(layer) => view
                .archive
                .config_revision(id, Version(target.version))?
                .is_some_and(|earlier| earlier.digest == layer.digest && earlier.mode == layer.mode),
        };
        if !is_same {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Replaces the preconditions of the writes, because an undo or a segment has made new versions.
fn expect_present(state: &State, command: &mut Command) {
    let present = |id: &ConfigId| match state.config(id) {
        Some(layer) => Precondition::Version(layer.version),
        None if state.stack(id).exists() => Precondition::Version(Version(0)),
        None => Precondition::Absent,
    };
    match command {
        Command::PutConfig { write, .. } => write.expected = present(&write.id),
        Command::DeleteConfig(deletion) => deletion.expected = present(&deletion.id),
        Command::Transact { operations, .. } => {
            for operation in operations {
                if let Operation::Put(ConfigWrite { id, expected, .. }) | Operation::Delete { id, expected } =
                    operation
                {
                    *expected = present(id);
                }
            }
        }
        _ => {}
    }
}
