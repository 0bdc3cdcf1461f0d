//! The dry run of a write: its effects, what the policies demand of it, and whom it reaches.

use super::exemption::AbortScope;
use super::routes::exempted;
use super::summary::visible_impact;
use super::summary::visible_order;
use super::writer::{Writer, changes_something};
use crate::candidates::{AffectedKeys, differing_keys};
use crate::change_warnings::{LayerEdits, WarningOccasion, examine_documents, freeze_warnings};
use crate::commit::{ChangePreview, ChangeResult, WatchedSchedule, apply_to_copy};
use crate::error::Error;
use crate::ports::View;
use crate::request::{ChangeRoute, RequestContext};
use domain::{
    Authority, ChangeRequest, ChangeRequestId, Command, ContractResult, Permission, Readers, Receipt,
    Resource, StageExemption, State,
};
use std::sync::Arc;

impl Writer {
    /// Evaluates a command on a copy of the state. Policies do not refuse it: the result has their demands.
    pub(super) async fn dry_run(
        &self,
        ctx: &RequestContext,
        command: Command,
        exemption: Option<StageExemption>,
    ) -> Result<ChangeResult<Receipt>, Error> {
        // A proposal shows the effects of the change itself. Wrappers choose their own authority.
        let (shown, authority) = match ctx.route {
            ChangeRoute::Propose(_) | ChangeRoute::Review(_) => {
                (exempted(command.clone(), exemption), ctx.route.authority())
            }
            _ => (self.routed(ctx, command.clone(), exemption), Authority::Own),
        };
        let proposal = Arc::new(self.proposal(ctx, shown).await?);
        let mut preview = ChangePreview::new(&self.replica, ctx, &proposal, authority).await?;
        let mut contracts = self.previewed_contracts(ctx, &command, &preview).await?;

        // The preview ignores the locks of rollouts. A proposal meets them only when it is applied, and a rolling
        // request must not be refused for its own. An exempt request will abort the rollouts instead.
        let view = &preview.before;
        let mut request = if let ChangeRoute::Review(id) = &ctx.route { view.state.change(id) } else { None };
        let meets_no_lock = |own: &ChangeRequest| {
            own.is_rolling() || own.has_edits() || own.awaited().next().is_some() || own.exemption.is_some()
        };
        if !ctx.route.is_proposal() && !request.is_some_and(meets_no_lock) {
            view.state.require_unlocked(preview.events()).map_err(Error::Rejected)?;
        }

        // These need the state after the change itself, which the next step may replace.
        let keys = affected(ctx, &command, &preview).await?;
        let without_secret_permission = crate::secrets::readers_without_permission(
            ctx,
            view,
            &preview.after,
            &self.cohorts.fleet,
            preview.events(),
            proposal.at,
        );
        let impact = view.state.impact(&proposal, preview.events());
        let mut impact = self.impact_on_readers(ctx, &view.state, impact, &keys);
        if let Some(scope) = AbortScope::of(ctx, &command, exemption) {
            preview.result.warnings.extend(scope.warnings_at(&preview.after, preview.after.revision()));
        }

        // The submission can be refused even if the change is valid, so it is previewed too.
        if self.becomes_request(ctx, &command) && changes_something(preview.events()) {
            let (after, id) = self.previewed_submission(ctx, &preview.present, &command, exemption).await?;
            if ctx.route.schedule().is_some() {
                let watched = WatchedSchedule::before(
                    ctx,
                    &preview.present.state,
                    &self.routed(ctx, command.clone(), None),
                );
                preview.result.warnings = watched.warnings(ctx, &after, proposal.at);
            }
            preview.after = after;
            request = preview.after.change(&id);
            let lacks_writer = request.is_some_and(ChangeRequest::lacks_writer);
            impact.approvals_needed = impact.approvals_needed.max(lacks_writer.into());
        }

        let Some(project) = proposal.command.properties().project.filter(|_| command.is_reviewable()) else {
            return Ok(preview.into_result());
        };
        let mut impact = visible_impact(ctx, &view.state, project, impact, proposal.at);
        let edits = LayerEdits::of(&view.state, &command);
        let mut warnings =
            examine_documents(ctx, &self.uses, view.clone(), edits, WarningOccasion::Preview, proposal.at)
                .await?;
        warnings.extend(freeze_warnings(ctx, &view.state, &impact, request, proposal.at));
        warnings.extend(self.new_key_warnings(ctx, view, &command).await?);
        preview.result.warnings.extend(warnings);

        if command.writes_documents() || !contracts.is_empty() {
            contracts.retain(|contract| {
                ctx.require(
                    view,
                    Permission::DocumentRead,
                    Resource::Config(&contract.id.config),
                    proposal.at,
                )
                .is_ok()
            });
            let order = self.previewed_order(&view.state, project, &keys, (&impact, request));
            impact.readers = Some(Readers {
                contracts,
                order: order.map(|order| visible_order(order, &impact.environments)),
                without_secret_permission,
                ..self.cohorts.readers(ctx, view, project, &keys, request)
            });
        }
        Ok(ChangeResult { impact: Some(Box::new(impact)), ..preview.into_result() })
    }

    async fn previewed_contracts(
        &self,
        ctx: &RequestContext,
        command: &Command,
        preview: &ChangePreview,
    ) -> Result<Vec<ContractResult>, Error> {
        let Some(committed) = &preview.committed else { return Ok(Vec::new()) };
        if matches!(ctx.route, ChangeRoute::Apply(_)) && committed.config_revisions().next().is_none() {
            // The start of a rollout writes nothing, so the contracts need the command itself.
            return self.check_contracts(ctx, command).await.map(|_| Vec::new());
        }
        self.contracts.results(ctx, &preview.before, &preview.after, committed).await
    }

    /// Submits the command to a copy of the state. Returns the copy, and the new request in it.
    async fn previewed_submission(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: &Command,
        exemption: Option<StageExemption>,
    ) -> Result<(State, ChangeRequestId), Error> {
        self.check_proposed_plan(ctx, command)?;
        let submission = Arc::new(self.proposal(ctx, self.routed(ctx, command.clone(), exemption)).await?);
        let (after, submitted) = apply_to_copy(ctx, view, &submission, Authority::Own).await?;
        match ChangeResult::of(&self.replica, ctx, submitted.outcome).await?.item {
            Receipt::ChangeRequest(id) => Ok((after, id)),
            _ => Err(Error::unexpected_receipt()),
        }
    }
}

/// The effective documents that the change would alter.
async fn affected(
    ctx: &RequestContext,
    command: &Command,
    preview: &ChangePreview,
) -> Result<AffectedKeys, Error> {
    let Some((project, commit)) = command.properties().project.cloned().zip(preview.committed.clone()) else {
        return Ok(AffectedKeys::new());
    };
    let before = preview.before.clone();
    let after = Arc::new(preview.after.clone());
    let has_bases = after.environments(&project).any(|environment| environment.base().is_some());
    let bytes = if has_bases { domain::limits::DOCUMENT_BYTES_MAX } else { 0 };
    ctx.work(bytes, move || differing_keys(&project, &before, after, &commit)).await
}
