//! Undoes an applied change request: writes its layers as they were at its submission, as new versions.

use super::ChangeRequests;
use crate::configs::is_only_refreshed;
use crate::error::{DocumentFault, Error};
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext, yield_now};
use crate::transactions::{Step, Transact};
use crate::write::{ChangeSummary, WriteOutcome};
use domain::limits::{COMMAND_CONTENT_BYTES_MAX, MESSAGE_BYTES_MAX};
use domain::{
    Binding, BindingChange, ChangeKind, ChangeRequest, ChangeRequestId, ChangeTarget, ConfigId, Content,
    GuardUndo, Message, Permission, Precondition, Resource, ReviewRefusal, StageFindings, Version,
};

impl ChangeRequests {
    /// Returns the configs of an applied request to what they were, unless they have changed since. During its guard,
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

        let mut routed = ctx.on_way_back();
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
        for target in &request.targets {
            let Some(layer) = target.layer().filter(|_| target.is_guarded) else { continue };
            let step = earlier_step(view, layer, target, request.knows_pins())?;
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

        let reason = ctx.origin.message.as_ref().filter(|reason| !reason.is_empty());
        let reason = reason.map(|reason| format!(": {}", reason.as_str())).unwrap_or_default();
        let text = format!("undo change request {}{reason}", id.number);
        let message =
            Message::parse(&text[..text.floor_char_boundary(MESSAGE_BYTES_MAX)]).unwrap_or_default();
        Box::pin(self.transactions.transact(ctx, Transact { steps, message })).await?.map(|_| Ok(()))
    }
}

/// Checks that the configs are as the request left them. A flag may have newer copies of its segments.
pub(super) fn require_undoable(view: &View, request: &ChangeRequest) -> Result<(), Error> {
    let checked = view.state.require_undoable(request);
    let (Err(ReviewRefusal::ChangedSince { number, .. }), Some(end)) = (&checked, &request.end) else {
        return checked.map_err(|refusal| Error::Rejected(refusal.into()));
    };

    let is_known = |revision| revision <= end.revision;
    for id in request.changed_layers() {
        if !view.state.layer_changed(id).is_none_or(is_known) && !is_only_refreshed(view, id, is_known)? {
            return Err(Error::Rejected(
                ReviewRefusal::ChangedSince { number: *number, id: id.clone() }.into(),
            ));
        }
    }
    Ok(())
}

/// The operation that gives a layer its earlier document, mode and binding. Older requests have not recorded pins, so
/// their layers keep a binding to the same schema as it is.
fn earlier_step(view: &View, id: &ConfigId, target: &ChangeTarget, knows_pin: bool) -> Result<Step, Error> {
    let current = view.state.config(id);
    let expected = Precondition::Version(current.map(|layer| layer.version).unwrap_or_default());
    if target.version == 0 {
        return Ok(Step::Delete { id: id.clone(), expected });
    }

    let from = Version(target.version);
    let oldest = view.state.oldest_retained(id);
    let earlier = view.archive.config_revision(id, from)?.filter(|_| from >= oldest);
    let earlier = earlier.ok_or_else(|| Error::HistoryPruned { config: id.clone(), oldest })?;

    let present = current.and_then(|layer| layer.binding.as_ref());
    let binding = match earlier.schema {
        _ if earlier.inherits_binding => BindingChange::Inherit,
        Some(schema) if !knows_pin && present.is_some_and(|present| present.schema == schema.name) => {
            BindingChange::Keep
        }
        schema => BindingChange::Set(schema.map(|schema| Binding {
            schema: schema.name,
            pinned: target.was_pinned.then_some(schema.version),
        })),
    };

    let kind = if current.is_some() { ChangeKind::Rollback { from } } else { ChangeKind::Undelete { from } };
    let content = earlier.content.unwrap_or_else(Content::empty);
    Ok(Step::Put { id: id.clone(), content, mode: Some(earlier.mode), binding, expected, kind })
}
