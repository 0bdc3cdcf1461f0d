//! Takes a change request back: aborts its rollout, ends it if it is temporary, or writes the values from before it as new
//! versions.

use super::ChangeRequests;
use super::apply::is_about_change;
use crate::edits::inverse_steps;
use crate::error::{DocumentFault, Error};
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext, yield_now};
use crate::transactions::{Step, Transact};
use crate::write::{ChangeSummary, WriteOutcome};
use domain::limits::{COMMAND_CONTENT_BYTES_MAX, MESSAGE_BYTES_MAX};
use domain::{
    ChangeRequest, ChangeRequestId, GuardUndo, Message, Permission, Resource, ReviewRefusal, StageFindings,
    State,
};

impl ChangeRequests {
    /// Returns the values of an applied request to what they were, unless one has changed since. During its guard,
    /// no policy refuses a caller who could have aborted the rollout. Otherwise this is an ordinary change.
    pub async fn undo(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<WriteOutcome<ChangeSummary>, Error> {
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        let now = self.replica.now();
        ctx.check_credential(&view, now)?;
        let request = view.state.visible_change(ctx.principal(), id, now).map_err(Error::Rejected)?;

        if let Some(end) = pending_end(&view.state, request).filter(|_| !ctx.route.is_proposal()) {
            let ended = Box::pin(self.enqueue(ctx, &end.id)).await?;
            if ended.item.ending.is_none() && !ctx.dry_run {
                // An end that its documents refuse stays open, so the caller would wait for it in vain.
                if let Err(error) =
                    Box::pin(self.apply(&RequestContext { dry_run: true, ..ctx.clone() }, &end.id)).await
                    && is_about_change(&error)
                    && !matches!(error, Error::Rejected(domain::Rejection::Review(_)))
                {
                    return Err(error);
                }
                return Ok(WriteOutcome::Proposed(Box::new(ended)));
            }
            return self.request_after(ctx, id, ended.map(|_| Ok(()))?).await.map(WriteOutcome::Changed);
        }

        let mut routed = ctx.on_way_back().with_write_options(|options| options.is_undo = true);
        if request.is_guarded()
            && !ctx.route.is_proposal()
            && view.state.may_stop(ctx.principal(), request, now).is_ok()
        {
            let reason = ctx.origin.message.clone().unwrap_or_default();
            let findings = StageFindings::default();
            routed.route = ChangeRoute::Undo(Box::new(GuardUndo { id: id.clone(), reason, findings }));
        }

        let outcome = match self.writer.replayed_in(ctx, &view).await? {
            Some(earlier) => earlier.map(|_| Ok(()))?,
            // The caller has meant to bring the end about, and came a moment too late.
            None if request.ends().is_some() => {
                return Err(Error::Rejected(ReviewRefusal::NotUndoable(id.number).into()));
            }
            None => self.write_earlier(&routed, &view, id).await?,
        };
        let mut outcome = outcome.and_then_async(|changed| self.request_after(ctx, id, changed)).await?;

        // A dry run shows the impact of the undo in place of that of the request.
        if let WriteOutcome::Changed(changed) = &mut outcome
            && let Some(impact) = changed.impact.take()
        {
            changed.item.impact = *impact;
            if matches!(routed.route, ChangeRoute::Undo(_)) {
                changed.item.impact.demands.clear();
                changed.item.impact.approvals_needed = 0;
            }
        }
        Ok(outcome)
    }

    /// Commits the earlier versions on the route of the context.
    pub(crate) async fn write_earlier(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ChangeRequestId,
    ) -> Result<WriteOutcome<()>, Error> {
        let now = self.replica.now();
        let request = view.state.visible_change(ctx.principal(), id, now).map_err(Error::Rejected)?;
        for layer in request.changed_layers() {
            ctx.require(view, Permission::DocumentRead, Resource::Config(layer), now)?;
        }
        require_undoable(view, request)?;

        let mut steps = Vec::new();
        let mut bytes = 0;
        for step in inverse_steps(view, request) {
            let step = step?;
            if let Step::Put { content, .. } = &step {
                bytes += content.as_str().len();
            }
            if bytes > COMMAND_CONTENT_BYTES_MAX {
                return Err(DocumentFault::TooLarge {
                    field: "undo",
                    bytes,
                    bytes_max: COMMAND_CONTENT_BYTES_MAX,
                }
                .into());
            }
            steps.push(step);
            yield_now().await;
        }

        if steps.is_empty() {
            return Err(Error::Rejected(ReviewRefusal::NotUndoable(id.number).into()));
        }

        let reason = ctx.origin.message.as_ref().filter(|reason| !reason.is_empty());
        let reason = reason.map_or_default(|reason| format!(": {}", reason.as_str()));
        let text = format!("undo change request {}{reason}", id.number);
        let message =
            Message::parse(&text[..text.floor_char_boundary(MESSAGE_BYTES_MAX)]).unwrap_or_default();
        Box::pin(self.transactions.transact(ctx, Transact { steps, message })).await?.map(|_| Ok(()))
    }
}

/// The end that is still to come, if the request is a temporary change or such an end itself.
pub(super) fn pending_end<'a>(state: &'a State, request: &ChangeRequest) -> Option<&'a ChangeRequest> {
    let is_its_end = |end: &&ChangeRequest| {
        end.id == request.id || end.ends().is_some_and(|ends| ends.number == Some(request.id.number))
    };
    state.temporary_ends(&request.id.project).find(is_its_end)
}

/// Checks that the request is applied, and that a value of it is still in force and none has another value since.
pub(super) fn require_undoable(view: &View, request: &ChangeRequest) -> Result<(), Error> {
    let checked = view.state.require_undoable(request);
    if !matches!(checked, Err(ReviewRefusal::ChangedSince { .. })) {
        return checked.map_err(|refusal| Error::Rejected(refusal.into()));
    }

    let mut is_in_force = false;
    for step in inverse_steps(view, request) {
        step?;
        is_in_force = true;
    }
    if is_in_force {
        Ok(())
    } else {
        Err(Error::Rejected(ReviewRefusal::NotUndoable(request.id.number).into()))
    }
}
