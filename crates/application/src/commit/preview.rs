//! Evaluates a command on a copy of the state, for dry runs and for checks.

use super::change_result::{ChangeResult, CommitMode};
use super::differences::add_differences;
use super::effects::effects;
use super::scheduled_view::ScheduledView;
use super::stopped::WatchedSchedule;
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::replica::LocalReplica;
use crate::request::{ChangeRoute, RequestContext};
use domain::{
    ApplyResult, Authority, Command, Commit, Event, Permission, Proposal, Receipt, Resource, State,
};
use std::sync::Arc;

/// What an accepted command would do to the newest state.
pub(crate) struct ChangePreview {
    pub(crate) present: View,
    /// The present view, after the steps that are scheduled before the command.
    pub(crate) before: View,
    pub(crate) after: State,
    pub(crate) committed: Option<Commit>,
    pub(crate) result: ChangeResult<Receipt>,
}

impl ChangePreview {
    /// Fails as the commit would, except that policies and the locks of rollouts do not refuse the command.
    pub(crate) async fn new(
        replica: &LocalReplica,
        ctx: &RequestContext,
        proposal: &Arc<Proposal<Command>>,
        authority: Authority,
    ) -> Result<Self, Error> {
        // No commit follows that would detect a stale view, so the view must be linearizable.
        let present = replica.view(Freshness::LINEARIZABLE).await?;
        let before =
            ScheduledView::of(ctx, present.clone(), &proposal.command.layers(), proposal.at).await?.view;
        let (after, applied) = apply_to_copy(ctx, &before, proposal, authority).await?;

        let may_read = |permission: Permission, resource: Resource<'_>| {
            ctx.require(&before, permission, resource, proposal.at).is_ok()
        };
        let mut result = ChangeResult::of(replica, ctx, applied.outcome).await?;
        result.revision = before.state.revision();
        let mut effects = effects(&before, &proposal.command, applied.committed.as_ref(), &may_read)?;
        add_differences(ctx, &mut effects).await?;
        result.mode = CommitMode::DryRun(effects);

        // A scheduled change is a step among the others, and does not stop those that follow it.
        let is_unscheduled = match &ctx.route {
            ChangeRoute::Review(id) => {
                before.state.change(id).is_some_and(|own| own.window.not_before.is_none())
            }
            route => route.schedule().is_none() && authority != Authority::Granted,
        };
        if is_unscheduled {
            let watched = WatchedSchedule::before(ctx, &before.state, &proposal.command);
            result.warnings = watched.warnings(ctx, &after, proposal.at);
        }
        Ok(Self { present, before, after, committed: applied.committed, result })
    }

    pub(crate) fn events(&self) -> &[Event] {
        self.committed.as_ref().map_or(&[], |committed| &committed.events)
    }

    /// The result of the dry run.
    pub(crate) fn into_result(self) -> ChangeResult<Receipt> {
        ChangeResult { after: Some(Arc::new(self.after)), ..self.result }
    }
}

/// Previews a proposal on a copy of the view's state. Returns the copy and the result.
pub(crate) async fn apply_to_copy(
    ctx: &RequestContext,
    view: &View,
    proposal: &Arc<Proposal<Command>>,
    authority: Authority,
) -> Result<(State, ApplyResult), Error> {
    let mut state = State::clone(&view.state);
    let proposal = proposal.clone();
    let bytes = proposal.command.properties().operations_bytes();
    ctx.work(bytes, move || {
        let applied = state.preview(&proposal, authority);
        (state, applied)
    })
    .await
}
