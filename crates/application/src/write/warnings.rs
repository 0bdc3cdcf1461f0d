//! The warnings of a command that is about to be committed or submitted. They are those of its dry run, and so are
//! the hazards that refuse it.

use super::exceptions::unmatched_exceptions;
use super::summary::visible_impact;
use super::writer::Writer;
use crate::change_warnings::{LayerEdits, WarningOccasion, examine_documents, freeze_warnings};
use crate::commit::{ChangeWarning, ScheduledView, WatchedSchedule, apply_to_copy};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext};
use domain::{Authority, ChangeSubject, Command, PolicyCommand};
use std::sync::Arc;

impl Writer {
    /// The warnings about a policy, in a dry run and in a review.
    pub(super) async fn policy_warnings(
        &self,
        ctx: &RequestContext,
        command: &Command,
    ) -> Result<Vec<ChangeWarning>, Error> {
        match command {
            Command::Policy(PolicyCommand { id, rules: Some(rules), .. })
                if ctx.dry_run || matches!(ctx.route, ChangeRoute::Review(_)) =>
            {
                let view = self.replica.view(Freshness::STALE).await?;
                Ok(unmatched_exceptions(ctx, &view, id, rules, self.replica.now()).await)
            }
            _ => Ok(Vec::new()),
        }
    }

    /// The warnings about the documents of a command; fails for a hazard. Begins with the state that this node has applied,
    /// so that a plain write waits for no other member.
    pub(super) async fn write_warnings(
        &self,
        ctx: &RequestContext,
        command: &Command,
    ) -> Result<Vec<ChangeWarning>, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        let edits = LayerEdits::of(&view.state, command);
        if !edits.may_remove() {
            match self.warnings_in(ctx, view, command, edits).await {
                Err(Error::Unsafe(_)) => {}
                examined => return examined,
            }
        }

        // That this node lags must neither cause a refusal, nor hide the override that a removal would break.
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        let edits = LayerEdits::of(&view.state, command);
        Box::pin(self.warnings_in(ctx, view, command, edits)).await
    }

    async fn warnings_in(
        &self,
        ctx: &RequestContext,
        mut view: View,
        command: &Command,
        edits: LayerEdits,
    ) -> Result<Vec<ChangeWarning>, Error> {
        let now = self.replica.now();
        let mut warnings = Vec::new();
        let mut occasion = WarningOccasion::Preview;
        if self.is_planning {
            warnings = self.freezes_ahead(ctx, &view, command);
        } else if ctx.route.after_others().is_some() {
            view = Box::pin(ScheduledView::of(ctx, view, &command.layers(), now)).await?.view;
        } else if self.becomes_request(ctx, command) {
            warnings = Box::pin(self.stopped_when_applied(ctx, &view, command)).await?;
        } else {
            occasion = WarningOccasion::Write;
        }

        warnings.extend(self.new_key_warnings(ctx, &view, command).await?);
        warnings.extend(examine_documents(ctx, &self.uses, view, edits, occasion, now).await?);
        Ok(warnings)
    }

    /// Warns of the freezes that the command would meet, because on a planned state they do not refuse it.
    fn freezes_ahead(&self, ctx: &RequestContext, view: &View, command: &Command) -> Vec<ChangeWarning> {
        let Some(project) = command.properties().project else { return Vec::new() };
        let now = self.replica.now();
        let subjects = command.layers().into_iter().cloned().map(ChangeSubject::Config).collect();
        let impact = visible_impact(ctx, &view.state, project, view.state.impact_of(&subjects, now), now);
        freeze_warnings(ctx, &view.state, &impact, None, now)
    }

    /// Names the scheduled requests that a proposal stops once it is applied.
    async fn stopped_when_applied(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: &Command,
    ) -> Result<Vec<ChangeWarning>, Error> {
        let watched = WatchedSchedule::before(ctx, &view.state, command);
        if watched.is_empty() {
            return Ok(Vec::new());
        }
        let proposal = Arc::new(self.proposal(ctx, command.clone()).await?);
        let (after, _) = apply_to_copy(ctx, view, &proposal, Authority::Proposer).await?;
        Ok(watched.warnings(ctx, &after, proposal.at))
    }
}
