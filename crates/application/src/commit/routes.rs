//! Dry runs, and the commands that take another [route](ChangeRoute) than the direct one.

use super::core::try_out;
use super::effects::effects;
use crate::ports::Freshness;
use crate::review::{summary, visible_impact};
use crate::rollouts::cache::changed_keys;
use crate::{ChangeResult, ChangeRoute, CommitMode, Core, Error, RequestContext, ResourceKind};
use domain::{
    Authority, ChangeCommand, Command, ContractResult, Event, Outcome, Permission, Readers, Receipt,
    RequestTerms, Resource, State, Submission,
};
use std::sync::Arc;

impl Core {
    /// The command as its route proposes it. Commands that only accompany a change, such as holds, stay as they are.
    pub(crate) fn routed(&self, ctx: &RequestContext, command: Command) -> Command {
        if ctx.route == ChangeRoute::Direct || self.is_trial || !command.is_reviewable() {
            return command;
        }
        Command::Change(match &ctx.route {
            ChangeRoute::Direct | ChangeRoute::Review(_) => return command,
            ChangeRoute::Propose(terms) => {
                let own = match command.unlayered() {
                    Command::PutConfig { message, .. } | Command::Transact { message, .. } => Some(message),
                    _ => None,
                };
                let message = own.or(ctx.origin.message.as_ref()).cloned().unwrap_or_default();
                let RequestTerms { window, replaces, plan, waive } = RequestTerms::clone(terms);
                let (command, plan) = (Box::new(command), plan.map(Box::new));
                ChangeCommand::Submit(Submission { command, message, window, replaces, plan, waive })
            }
            ChangeRoute::Emergency(reason) => {
                ChangeCommand::Emergency { reason: reason.clone(), command: Box::new(command) }
            }
            ChangeRoute::Apply(id) => ChangeCommand::Apply { id: id.clone(), command: Box::new(command) },
            ChangeRoute::Finish(id, after) => {
                ChangeCommand::Finish { id: id.clone(), after: *after, command: Box::new(command) }
            }
        })
    }

    /// The result of a proposal that needs no new request: it is a retry, or it would change nothing.
    pub(super) async fn needless_proposal(
        &self,
        ctx: &RequestContext,
        command: &Command,
    ) -> Result<Option<ChangeResult<Receipt>>, Error> {
        if !ctx.route.is_proposal() || self.is_trial || !command.is_reviewable() {
            return Ok(None);
        }
        if let Some(earlier) = self.replayed(ctx).await? {
            return Ok(Some(earlier));
        }
        let alone = RequestContext { idempotency: None, ..ctx.clone() };
        let proposal = Arc::new(self.proposal(&alone, command.clone()).await?);
        let view = self.state.view(Freshness::LINEARIZABLE).await?;
        let (_, applied) = try_out(ctx, &view, &proposal, Authority::Proposer).await?;
        if applied.committed.is_some_and(|committed| changes_something(&committed.events)) {
            return self.require_own_servers(ctx, command).map(|()| None);
        }
        self.answered(ctx, applied.outcome, CommitMode::Committed, Some(view.state.revision()))
            .await
            .map(Some)
    }

    /// Fails if the plan of a proposal names a server that the project may not query.
    fn require_own_servers(&self, ctx: &RequestContext, command: &Command) -> Result<(), Error> {
        match (&ctx.route, command.properties().project) {
            (ChangeRoute::Propose(terms), Some(project)) => {
                self.require_servers(project, terms.plan.as_ref())
            }
            _ => Ok(()),
        }
    }

    /// Evaluates a command on a copy of the state. Policies do not refuse it: the result has their demands.
    pub(super) async fn dry_run(
        &self,
        ctx: &RequestContext,
        command: Command,
    ) -> Result<ChangeResult<Receipt>, Error> {
        let (is_reviewable, routed) = (command.is_reviewable(), self.routed(ctx, command.clone()));
        // A proposal shows the effects of the change itself. Wrappers choose their own authority.
        let unwrapped = command.clone();
        let (shown, authority) = match ctx.route {
            ChangeRoute::Propose(_) | ChangeRoute::Review(_) => (command, ctx.route.authority()),
            ChangeRoute::Direct
            | ChangeRoute::Emergency(_)
            | ChangeRoute::Apply(_)
            | ChangeRoute::Finish(..) => (routed.clone(), Authority::Own),
        };
        let proposal = Arc::new(self.proposal(ctx, shown).await?);
        let view = self.state.view(Freshness::LINEARIZABLE).await?;
        let (mut after, applied) = try_out(ctx, &view, &proposal, authority).await?;
        let may_read = |permission: Permission, resource: Resource<'_>| {
            ctx.require(&view, permission, resource, proposal.at).is_ok()
        };
        let mode =
            CommitMode::DryRun(effects(&view, &proposal.command, applied.committed.as_ref(), &may_read)?);
        let mut changed = self.answered(ctx, applied.outcome, mode, Some(view.state.revision())).await?;
        let contracts = match &applied.committed {
            Some(committed)
                if matches!(ctx.route, ChangeRoute::Apply(_))
                    && committed.config_revisions().next().is_none() =>
            {
                // The start of a rollout writes nothing, so the contracts need the command itself.
                self.with_verdicts(ctx, unwrapped.clone()).await.map(|_| Vec::new())?
            }
            Some(committed) => self.contract_results(ctx, &view, &after, committed).await?,
            None => Vec::new(),
        };
        let events = applied.committed.map(|committed| committed.events).unwrap_or_default();
        let is_own = matches!(&ctx.route, ChangeRoute::Review(id) if view.state.change(id).is_some_and(domain::ChangeRequest::is_rolling));
        if !ctx.route.is_proposal() && !is_own {
            view.state.require_unlocked(&events).map_err(Error::Rejected)?;
        }
        let keys = changed_keys(&view.state, &after, &events);
        let mut plan = if let ChangeRoute::Review(id) = &ctx.route {
            view.state.change(id).and_then(|request| request.plan.clone())
        } else {
            None
        };
        let mut impact = view.state.impact(&proposal, &events);
        if ctx.route.is_proposal() && !self.is_trial && changes_something(&events) {
            self.require_own_servers(ctx, &unwrapped)?;
            let submission = Arc::new(self.proposal(ctx, routed).await?);
            let submitted;
            (after, submitted) = try_out(ctx, &view, &submission, Authority::Own).await?;
            match submitted.outcome {
                Outcome::Accepted { receipt: Receipt::ChangeRequest(id), .. } => {
                    let lacks_writer = after.change(&id).is_some_and(domain::ChangeRequest::lacks_writer);
                    impact.approvals_needed = impact.approvals_needed.max(lacks_writer.into());
                    plan = after.change(&id).and_then(|request| request.plan.clone());
                }
                Outcome::Rejected { rejection, .. } => return Err(self.refusal(ctx, rejection).await),
                Outcome::Accepted { .. } | Outcome::Replayed { .. } => {
                    return Err(Error::unexpected_receipt());
                }
            }
        }
        if is_reviewable && let Some(project) = proposal.command.properties().project {
            let mut impact = visible_impact(ctx, &view.state, project, impact, proposal.at);
            if unwrapped.writes_documents() || !contracts.is_empty() {
                let is_readable = |one: &ContractResult| {
                    may_read(Permission::DocumentRead, Resource::Config(&one.id.config))
                };
                let contracts = contracts.into_iter().filter(is_readable).collect();
                impact.readers =
                    Some(Readers { contracts, ..self.readers(&view.state, project, &keys, plan.as_deref()) });
            }
            changed.impact = Some(Box::new(impact));
        }
        changed.after = Some(Arc::new(after));
        Ok(changed)
    }

    /// A state that contains the change; after a dry run, the copy that it changed.
    pub(crate) async fn state_after<T>(&self, changed: &ChangeResult<T>) -> Result<Arc<State>, Error> {
        match &changed.after {
            Some(after) => Ok(after.clone()),
            None => Ok(self
                .state
                .view(Freshness { min_revision: Some(changed.revision), ..Freshness::STALE })
                .await?
                .state),
        }
    }

    /// Ends the use case if its command became a change request, because there is no change to report.
    pub(super) async fn unless_proposed(
        &self,
        ctx: &RequestContext,
        changed: ChangeResult<Receipt>,
    ) -> Result<ChangeResult<Receipt>, Error> {
        let Receipt::ChangeRequest(id) = &changed.item else { return Ok(changed) };
        let state = self.state_after(&changed).await?;
        let request =
            state.change(id).ok_or_else(|| Error::not_found(ResourceKind::ChangeRequest, id.number))?;
        let summary = summary(ctx, &state, request, self.env.clock.now());
        let is_replay = matches!(changed.mode, CommitMode::Replayed);
        Err(Error::Proposed(Box::new(crate::ProposedChange {
            summary,
            revision: changed.revision,
            is_replay,
        })))
    }
}

fn changes_something(events: &[Event]) -> bool {
    events.iter().any(|event| !matches!(event, Event::ConfigUnchanged { .. }))
}
