//! The steps that all writes share.

use super::exemption::{AbortScope, ExemptionVerdict};
use super::outcome::WriteOutcome;
use super::planned_state::PlannedState;
use super::queues::WriteQueues;
use super::routes::{exempted, routed};
use super::summary::summary;
use crate::change_warnings::freeze_warnings;
use crate::checks::{ContractChecks, DocumentChecks, check_variables, may_reach_contracts};
use crate::cohorts::Cohorts;
use crate::commit::{
    ChangeResult, CommitFuture, CommitMode, Committer, ScheduledView, add_warnings, apply_to_copy,
    checked_size, with_digests,
};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::last_use::ConfigUses;
use crate::ports::{Freshness, MetricSource, SchemaEngine, View};
use crate::replica::LocalReplica;
use crate::request::{ChangeRoute, RequestContext};
use crate::secrets::WriteSealer;
use domain::{
    Actor, Authority, ChangeCommand, Command, ContractCommand, ContractVerdicts, Event, MetricCheck,
    ProjectName, Proposal, Receipt, ResourceKind, ReviewRefusal, RolloutPlan, SeedCommand, StageExemption,
    WrappedSeed,
};
use std::sync::Arc;

const NOTHING_SCHEDULED: &str = "nothing was scheduled, because nothing would change at that time; schedule several steps in the order of their times";

/// Commits changes on the [route](ChangeRoute) of their request. Before that, a use case seals its documents with
/// [`Self::sealer`] and validates them with `checks`.
#[derive(Clone)]
pub(crate) struct Writer {
    pub(crate) replica: LocalReplica,
    pub(crate) checks: DocumentChecks,
    pub(super) committer: Committer,
    pub(super) contracts: Arc<ContractChecks>,
    /// Tells a dry run which instances the change reaches.
    pub(super) cohorts: Cohorts,
    /// The servers that the plan of a rollout may name.
    metrics: Option<Arc<dyn MetricSource>>,
    pub(crate) uses: ConfigUses,
    pub(super) queues: Arc<WriteQueues>,
    /// Whether the state is a [`PlannedState`], on which commands take no route.
    pub(super) is_planning: bool,
}

debug_by_name!(Writer);

impl Writer {
    pub(crate) fn new(
        committer: Committer,
        checks: DocumentChecks,
        contracts: Arc<ContractChecks>,
        cohorts: Cohorts,
        metrics: Option<Arc<dyn MetricSource>>,
        uses: ConfigUses,
    ) -> Arc<Self> {
        let replica = checks.replica.clone();
        Arc::new(Self {
            replica,
            checks,
            committer,
            contracts,
            cohorts,
            metrics,
            uses,
            queues: Arc::default(),
            is_planning: false,
        })
    }

    /// A writer whose changes reach only the planned state. The engine must not cache the planned state's schemas.
    pub(crate) fn on_planned_state(
        &self,
        planned_state: PlannedState,
        engine: Arc<dyn SchemaEngine>,
    ) -> Arc<Self> {
        let planned_state = Arc::new(planned_state);
        let replica = LocalReplica::new(planned_state.clone(), self.replica.env.clone());
        Arc::new(Self {
            checks: DocumentChecks { replica: replica.clone(), engine, secrets: self.checks.secrets.clone() },
            committer: Committer::new(replica.clone(), planned_state),
            replica,
            queues: Arc::default(),
            is_planning: true,
            ..self.clone()
        })
    }

    pub(crate) fn sealer<'a>(&'a self, ctx: &'a RequestContext, view: &'a View) -> WriteSealer<'a> {
        let DocumentChecks { replica, engine, secrets } = &self.checks;
        WriteSealer { replica, secrets, engine: &**engine, ctx, view }
    }

    /// Gives a project the seed for its first secret. Earlier views are outdated afterwards.
    pub(crate) fn create_seed<'a>(
        &'a self,
        ctx: &'a RequestContext,
        project: &'a ProjectName,
    ) -> CommitFuture<'a, ()> {
        Box::pin(async move {
            let system = RequestContext::new(Actor::System, ctx.request_id.clone());
            if !self.is_planning {
                let secrets = &self.checks.secrets;
                return secrets.ensure_seed(&system, &self.replica, &self.committer, project).await.map(drop);
            }
            let seed = WrappedSeed::default();
            let command = Command::Seed(SeedCommand::Create { project: project.clone(), seed });
            self.committer.commit(&system, command).await.map(drop)
        })
    }

    /// Checks a command against the contracts that it reaches, and commits it or submits it as a change request. In a
    /// dry run, only evaluates the command. A rejection becomes an error.
    pub(crate) fn commit<'a>(
        &'a self,
        ctx: &'a RequestContext,
        command: Command,
    ) -> CommitFuture<'a, WriteOutcome<Receipt>> {
        // The rare steps are boxed, so that the future of a plain write stays small.
        Box::pin(async move {
            ctx.check_network_of_command(&command)?;
            let bytes = checked_size(&command)?;
            let command = with_digests(ctx, command).await?;

            self.refuse_stopped(ctx, &command).await?;
            if matches!(command.unlayered(), Command::DefineEnvironment(_)) {
                Box::pin(self.refuse_new_base(ctx, &command)).await?;
            }
            let mut about_intent = self.policy_warnings(ctx, &command).await?;
            about_intent.extend(self.repetition_warning(ctx, &command).await?);
            about_intent.extend(Self::kept_kill_warnings(&command));
            let ExemptionVerdict { exemption, only_aborts, warning } = self.exemption(ctx, &command).await?;
            about_intent.extend(warning);

            // A proposal that changes nothing makes no request, but a repeated kill must still abort the rollouts.
            let direct =
                only_aborts.then(|| Box::new(RequestContext { route: ChangeRoute::Direct, ..ctx.clone() }));
            let ctx = direct.as_deref().unwrap_or(ctx);
            let proposing = self.with_edit_terms(ctx, &command).await?;
            let ctx = proposing.as_deref().unwrap_or(ctx);
            let examined = self.examine_write(ctx, &command).await?;
            about_intent.extend(examined.warnings);
            let mut consequences = examined.consequences;
            if ctx.dry_run {
                if consequences.is_some_and(|consequences| consequences.takes_turn) {
                    self.require_turn(&command).await?;
                }
                let mut preview = Box::pin(self.dry_run(ctx, command, exemption)).await?;
                add_warnings(&mut preview.warnings, about_intent);
                return Ok(WriteOutcome::Changed(preview));
            }

            if self.becomes_request(ctx, &command) {
                if let Some(done) = Box::pin(self.without_new_request(ctx, &command)).await? {
                    return Ok(done);
                }
                self.check_proposed_plan(ctx, &command)?;
            }

            // These compare the change with the state before it, so they must precede the commit.
            let about_documents = Box::pin(self.write_warnings(ctx, &command)).await?;
            // If this node does not know of a new contract yet, `decide` rejects the command as outdated.
            let verdicts = if may_reach_contracts(&self.replica, &command).await? {
                Box::pin(self.check_contracts(ctx, &command)).await?
            } else {
                None
            };

            if exemption.is_none() {
                self.require_stages(ctx, &command).await?;
            }
            let is_stop =
                exemption.is_some() || consequences.as_ref().is_some_and(|known| known.stop.is_some());
            let guarded = if !is_stop && self.needs_guard(ctx, &command).await? {
                consequences.get_or_insert_default().is_guarded = true;
                command.properties().project.cloned()
            } else {
                None
            };

            let aborts = AbortScope::of(ctx, &command, exemption);
            let mut command = self.routed(ctx, command, exemption);
            if let Some(consequences) = consequences {
                command = Command::Change(ChangeCommand::WithConsequences {
                    consequences,
                    command: Box::new(command),
                });
                checked_size(&command)?;
            }
            // A change request meets the contracts again when it is applied.
            if let Some(verdicts) = verdicts.filter(|_| !self.is_planning && !ctx.route.is_proposal()) {
                command =
                    Command::Contract(ContractCommand::Checked { verdicts, command: Box::new(command) });
            }

            // Nothing has changed so far. Once `append` has returned a result, the change is durable.
            let proposal = self.proposal(ctx, command).await?;
            let mut changed = self.committer.append(ctx, proposal, bytes).await?;

            if matches!(changed.mode, CommitMode::Replayed) {
                // A lagging node has checked the credential in an old state, and the log does not know which secret
                // was presented. The barrier also lets the answer check the current permissions.
                ctx.check_credential(&self.replica.view(Freshness::LINEARIZABLE).await?, self.replica.now())?;
            }

            // A replayed change met an earlier state.
            if matches!(changed.mode, CommitMode::Committed) {
                changed.warnings.extend(about_documents);
                if let Some(project) = guarded {
                    about_intent.extend(Box::pin(self.untested_warning(&project, &changed)).await);
                }
                if let Some(scope) = aborts {
                    about_intent.extend(Box::pin(scope.warnings(&self.replica, &changed)).await);
                }
            }
            add_warnings(&mut changed.warnings, about_intent);
            self.outcome(ctx, changed).await
        })
    }

    /// Fails if a request on the keys of the command rolls or is queued, as its commit would.
    async fn require_turn(&self, command: &Command) -> Result<(), Error> {
        let state = self.replica.view(Freshness::LINEARIZABLE).await?.state;
        let pending = state.pending_on(&state.layers_near(command.layers()), self.replica.now());
        pending
            .last()
            .map_or(Ok(()), |last| Err(Error::Rejected(ReviewRefusal::Queued(last.id.number).into())))
    }

    pub(super) fn becomes_request(&self, ctx: &RequestContext, command: &Command) -> bool {
        ctx.route.is_proposal() && !self.is_planning && command.is_reviewable()
    }

    /// The outcome of a proposal that needs no new request: it is a retry, or it would change nothing.
    async fn without_new_request(
        &self,
        ctx: &RequestContext,
        command: &Command,
    ) -> Result<Option<WriteOutcome<Receipt>>, Error> {
        let without_key = RequestContext { idempotency: None, ..ctx.clone() };
        let proposal = Arc::new(self.proposal(&without_key, command.clone()).await?);
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        if let Some(earlier) = self.replayed_in(ctx, &view).await? {
            return Ok(Some(earlier));
        }

        let view = ScheduledView::of(ctx, view, &command.layers(), proposal.at).await?.view;
        let (_, applied) = apply_to_copy(ctx, &view, &proposal, Authority::Proposer).await?;
        if applied.committed.is_some_and(|committed| changes_something(&committed.events)) {
            return Ok(None);
        }

        let mut unchanged = ChangeResult::of(&self.replica, ctx, applied.outcome).await?;
        if ctx.route.schedule().is_some() {
            return Err(Error::Invalid { field: "not_before", message: NOTHING_SCHEDULED.to_owned() });
        }
        // A kill that is proposed again still misses the same environments.
        add_warnings(&mut unchanged.warnings, self.write_warnings(ctx, command).await?);
        Ok(Some(WriteOutcome::Changed(ChangeResult { revision: view.state.revision(), ..unchanged })))
    }

    /// As [`Self::check_plan`], for the plan of a proposal.
    pub(super) fn check_proposed_plan(&self, ctx: &RequestContext, command: &Command) -> Result<(), Error> {
        match (&ctx.route, command.properties().project) {
            (ChangeRoute::Propose(terms), Some(project)) => self.check_plan(project, terms.plan.as_ref()),
            _ => Ok(()),
        }
    }

    /// Fails unless the project may query the servers of the plan's checks, and their queries have only known variables.
    pub(crate) fn check_plan(&self, project: &ProjectName, plan: Option<&RolloutPlan>) -> Result<(), Error> {
        let invalid = |message| Error::Invalid { field: "plan", message };
        for MetricCheck { name, server, query, .. } in plan.iter().flat_map(|plan| &plan.checks) {
            if !self.metrics.as_ref().is_some_and(|source| source.serves(server.as_str(), project)) {
                return Err(invalid(format!(
                    "check {name} names the server {server}, which the settings of the nodes do not offer to this project"
                )));
            }
            check_variables(query).map_err(|why| invalid(format!("check {name}: {why}")))?;
        }
        Ok(())
    }

    pub(super) async fn check_contracts(
        &self,
        ctx: &RequestContext,
        command: &Command,
    ) -> Result<Option<ContractVerdicts>, Error> {
        let proposal = Arc::new(self.proposal(ctx, command.clone()).await?);
        self.contracts.verdicts(ctx, &self.replica, &proposal).await
    }

    pub(super) fn routed(
        &self,
        ctx: &RequestContext,
        command: Command,
        exemption: Option<StageExemption>,
    ) -> Command {
        if self.is_planning { exempted(command, exemption) } else { routed(ctx, command, exemption) }
    }

    /// As [`Committer::proposal`]. If the command has secrets, the digest of its request is keyed.
    pub(super) async fn proposal(
        &self,
        ctx: &RequestContext,
        command: Command,
    ) -> Result<Proposal<Command>, Error> {
        let mut proposal = self.committer.proposal(ctx, command).await?;
        // The log would otherwise have a plain digest of the secrets, against which its readers could test guesses.
        if let Some(own) = &mut proposal.idempotency
            && let Some(sealed) =
                proposal.command.writes_mut().into_iter().find(|write| write.content.has_secrets())
        {
            let view = self.replica.view(Freshness::STALE).await?;
            let stored = view.state.answer(&own.key, proposal.at).map(|answer| answer.request);
            own.request =
                Box::pin(self.checks.secrets.keyed(&view, &sealed.id.project, &own.request, stored)).await?;
        }
        Ok(proposal)
    }

    /// Reads the change request if the command became one.
    pub(super) async fn outcome(
        &self,
        ctx: &RequestContext,
        changed: ChangeResult<Receipt>,
    ) -> Result<WriteOutcome<Receipt>, Error> {
        let Receipt::ChangeRequest(id) = &changed.item else { return Ok(WriteOutcome::Changed(changed)) };
        let state = changed.state_after(&self.replica).await?;
        let request =
            state.change(id).ok_or_else(|| Error::not_found(ResourceKind::ChangeRequest, id.number))?;

        let now = self.replica.now();
        let mut proposed = changed.map(|_| Ok(summary(ctx, &state, request, now)))?;
        add_warnings(
            &mut proposed.warnings,
            freeze_warnings(ctx, &state, &proposed.item.impact, Some(request), now),
        );
        proposed.item.warnings.clone_from(&proposed.warnings);
        Ok(WriteOutcome::Proposed(Box::new(proposed)))
    }
}

pub(super) fn changes_something(events: &[Event]) -> bool {
    events.iter().any(|event| !matches!(event, Event::ConfigUnchanged { .. }))
}
