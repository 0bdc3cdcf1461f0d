//! The code that all services share: their ports, permission checks on views (snapshots of the state), and commits.

use crate::commit::write_queues::WriteQueues;
use crate::layers::MergeCache;
use crate::ports::{Consensus, ConsensusError, Consistency, Freshness, StateReader, View, Violation};
use crate::{ChangeResult, CommitMode, DocumentFault, Env, Error, KeyFilter, RequestContext, ResourceKind};
use domain::limits::COMMAND_CONTENT_BYTES_MAX;
use domain::{
    ApplyResult, Command, ConfigId, EnvironmentId, FORMAT_VERSION_MIN, Outcome, Permission, ProjectName,
    Proposal, Receipt, Rejection, RequestId, Resource, ReviewRefusal, Revision, SchemaId, State,
};
use std::pin::Pin;
use std::sync::Arc;

/// A command with at least this many bytes of documents is tested against the current state before it is proposed.
const LARGE_COMMAND_BYTES: usize = 4096;

/// The ports that every service needs.
#[derive(Clone)]
pub(crate) struct Core {
    pub(crate) consensus: Arc<dyn Consensus>,
    pub(crate) state: Arc<dyn StateReader>,
    pub(crate) env: Env,
    /// The merged documents of layered environments.
    pub(crate) merged: Arc<MergeCache>,
    /// The changes of this node that wait for their turn at a layer.
    pub(crate) write_queues: Arc<WriteQueues>,
    pub(crate) fleet: Arc<crate::fleet::FleetTable>,
    pub(crate) checks: Arc<super::checks::ReaderChecks>,
    pub(crate) secrets: Arc<crate::secrets::NodeSecrets>,
    /// Whether the state is a [trial](super::trial::Trial), on which commands take no route.
    pub(crate) is_trial: bool,
}

impl std::fmt::Debug for Core {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Core").finish_non_exhaustive()
    }
}

/// Checks that the environment and its project exist.
pub(crate) fn require_environment(view: &View, environment: &EnvironmentId) -> Result<(), Error> {
    view.state
        .project(&environment.project)
        .ok_or_else(|| Error::not_found(ResourceKind::Project, &environment.project))?;
    view.state.environment(environment).ok_or_else(|| Error::no_environment(environment))?;
    Ok(())
}

/// Adds the digests of the documents to a large command. Otherwise every test of the command would compute them again,
/// and so would every node when it applies the command, which delays all later commands.
pub(crate) async fn with_digests(ctx: &RequestContext, mut command: Command) -> Result<Command, Error> {
    let bytes = command.properties().content_bytes();
    if bytes < LARGE_COMMAND_BYTES || command.writes_mut().iter().all(|write| write.digest.is_some()) {
        return Ok(command);
    }
    let digested = move || {
        for write in command.writes_mut() {
            write.digest = Some(write.content.digest());
        }
        command
    };
    ctx.work(bytes, digested).await
}

/// Previews a proposal on a copy of the view's state. Returns the copy and the result.
pub(crate) async fn try_out(
    ctx: &RequestContext,
    view: &View,
    proposal: &Arc<Proposal<Command>>,
    authority: domain::Authority,
) -> Result<(State, ApplyResult), Error> {
    let (mut state, proposal) = (State::clone(&view.state), proposal.clone());
    let bytes = proposal.command.properties().operations_bytes();
    ctx.work(bytes, move || {
        let applied = state.preview(&proposal, authority);
        (state, applied)
    })
    .await
}

impl Core {
    /// A view in which the caller has `permission` on `resource`.
    pub(crate) async fn authorized_view(
        &self,
        ctx: &RequestContext,
        freshness: Freshness,
        permission: Permission,
        resource: Resource<'_>,
    ) -> Result<View, Error> {
        let view = self.state.view(freshness).await?;
        ctx.require(&view, permission, resource, self.env.clock.now())?;
        Ok(view)
    }

    /// Whether the caller has `permission` on `resource`. Fails if its credential is no longer valid.
    pub(crate) async fn permits(
        &self,
        ctx: &RequestContext,
        permission: Permission,
        resource: Resource<'_>,
    ) -> Result<bool, Error> {
        match self.authorized_view(ctx, Freshness::LINEARIZABLE, permission, resource).await {
            Err(Error::Forbidden(_)) => Ok(false),
            other => other.map(|_| true),
        }
    }

    /// Checks that the environment exists and that the caller may watch the keys of the filter.
    pub(crate) fn watchable(
        &self,
        ctx: &RequestContext,
        view: &View,
        environment: &EnvironmentId,
        filter: &KeyFilter,
    ) -> Result<(), Error> {
        ctx.require_keys(filter, view, Permission::DocumentRead, environment, self.env.clock.now())?;
        if ctx.reveal == Some(true) {
            ctx.require_keys(filter, view, Permission::SecretRead, environment, self.env.clock.now())?;
        }
        require_environment(view, environment)
    }

    /// Waits while a change to the schema blocks writes to the documents that follow it.
    pub(crate) async fn wait_for_schema_release(&self, id: &SchemaId) -> Result<(), Error> {
        self.wait_while(|state| state.schema(id).is_some_and(|schema| schema.is_held(self.env.clock.now())))
            .await
    }

    /// Waits while another request blocks changes to layers in the project.
    pub(crate) async fn wait_for_layers_release(
        &self,
        project: &ProjectName,
        own: &RequestId,
    ) -> Result<(), Error> {
        let hold = |state: &State| state.project(project).and_then(|project| project.layers_hold.clone());
        self.wait_while(|state| hold(state).is_some_and(|hold| hold.holds(own, self.env.clock.now()))).await
    }

    /// Waits while another request blocks changes to the layers with the key of this config.
    pub(crate) async fn wait_for_key_release(&self, id: &ConfigId, own: &RequestId) -> Result<(), Error> {
        let hold = |state: &State| state.project(&id.project)?.key_holds.get(&id.key).cloned();
        self.wait_while(|state| hold(state).is_some_and(|hold| hold.holds(own, self.env.clock.now()))).await
    }

    async fn wait_while(&self, is_held: impl Fn(&State) -> bool) -> Result<(), Error> {
        let mut view = self.state.view(Freshness::LINEARIZABLE).await?;
        while is_held(&view.state) {
            let next = Some(view.state.revision().next());
            view = match self.state.view(Freshness { min_revision: next, ..Freshness::STALE }).await {
                // No new revision arrived in time: the blocking change was abandoned, and its hold has expired.
                Err(ConsensusError::Behind { .. }) => return Ok(()),
                later => later?,
            };
        }
        Ok(())
    }

    /// Adds the actor and the time to a command and commits it. In a dry run, only evaluates the command. A rejection
    /// becomes an error.
    ///
    /// The future is boxed, so that the futures of the many use cases that commit stay small, and quick to compile.
    pub(crate) fn commit<'a>(
        &'a self,
        ctx: &'a RequestContext,
        command: Command,
    ) -> Pin<Box<dyn Future<Output = Result<ChangeResult<Receipt>, Error>> + Send + 'a>> {
        Box::pin(self.check_and_propose(ctx, command))
    }

    async fn check_and_propose(
        &self,
        ctx: &RequestContext,
        command: Command,
    ) -> Result<ChangeResult<Receipt>, Error> {
        let (bytes, bytes_max) = (command.properties().content_bytes(), COMMAND_CONTENT_BYTES_MAX);
        if bytes > bytes_max {
            return Err(DocumentFault::TooLarge { field: "transaction", bytes, bytes_max }.into());
        }
        let command = with_digests(ctx, command).await?;
        // Boxed, so that the future of a plain write stays small.
        if ctx.dry_run {
            return Box::pin(self.dry_run(ctx, command)).await;
        }
        if ctx.route.is_proposal()
            && let Some(done) = Box::pin(self.needless_proposal(ctx, &command)).await?
        {
            return Ok(done);
        }
        let command = if self.may_reach_contracts(&command).await? {
            Box::pin(self.with_verdicts(ctx, command)).await?
        } else {
            self.routed(ctx, command)
        };
        let proposal = Arc::new(self.proposal(ctx, command).await?);
        if bytes + proposal.command.properties().operations_bytes() >= LARGE_COMMAND_BYTES
            && let Some(rejection) = self.refused(ctx, &proposal).await?
        {
            return Err(self.refusal(ctx, rejection).await);
        }
        self.answered(
            ctx,
            self.consensus.propose(Arc::unwrap_or_clone(proposal)).await?,
            CommitMode::Committed,
            None,
        )
        .await
    }

    /// The proposal of a command, in a form that every member can decode. Fails unless the format version of the
    /// command is active.
    pub(crate) async fn proposal(
        &self,
        ctx: &RequestContext,
        command: Command,
    ) -> Result<Proposal<Command>, Error> {
        let needed = command.properties().format_version;
        self.require_version(needed).await?;
        let mut proposal = if ctx.user_rights.is_none() {
            self.env.proposal(ctx, command)
        } else {
            let active = self.state.view(Freshness::STALE).await?.state.header().active_version;
            self.env.proposal_in(active.max(needed), ctx, command)
        };
        if let Some(own) = &mut proposal.idempotency
            && let Some(sealed) =
                proposal.command.writes_mut().into_iter().find(|write| write.content.has_secrets())
        {
            let view = self.state.view(Freshness::STALE).await?;
            own.request = Box::pin(self.keyed(&view, &sealed.id.project, &own.request)).await?;
        }
        Ok(proposal)
    }

    /// Fails unless the format version is active. If a stale view shows the version as active, no linearizable read is
    /// needed, because activation is permanent.
    pub(crate) async fn require_version(&self, needed: u32) -> Result<(), Error> {
        let mut active = FORMAT_VERSION_MIN;
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            if needed <= active {
                break;
            }
            active = self.state.view(freshness).await?.state.header().active_version;
        }
        if needed <= active { Ok(()) } else { Err(Error::VersionNotActive { needed, active }) }
    }

    /// Why the current state would reject a command; `None` if it would accept the command. This check keeps rejected
    /// documents out of the replicated log. If a stale view rejects the command, a linearizable view must confirm the
    /// rejection.
    async fn refused(
        &self,
        ctx: &RequestContext,
        proposal: &Arc<Proposal<Command>>,
    ) -> Result<Option<Rejection>, Error> {
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            let view = self.state.view(freshness).await?;
            let (bytes, proposal) = (proposal.command.properties().operations_bytes(), proposal.clone());
            let Err(rejection) = ctx.work(bytes, move || view.state.would_accept(&proposal)).await? else {
                return Ok(None);
            };
            if freshness.consistency == Consistency::Linearizable {
                return Ok(Some(rejection));
            }
        }
        Ok(None)
    }

    pub(super) async fn answered(
        &self,
        ctx: &RequestContext,
        outcome: Outcome,
        mode: CommitMode,
        seen: Option<Revision>,
    ) -> Result<ChangeResult<Receipt>, Error> {
        let changed = match outcome {
            Outcome::Accepted { revision, receipt } => {
                ChangeResult::new(receipt, seen.unwrap_or(revision), mode)
            }
            Outcome::Replayed { revision, receipt } => {
                ChangeResult::new(receipt, revision, CommitMode::Replayed)
            }
            Outcome::Rejected { rejection, .. } => return Err(self.refusal(ctx, rejection).await),
        };
        if ctx.route.is_proposal() { Box::pin(self.unless_proposed(ctx, changed)).await } else { Ok(changed) }
    }

    /// Converts a rejection to an error. Stored values in the rejection are withheld if the caller may not read them.
    pub(crate) async fn refusal(&self, ctx: &RequestContext, rejection: Rejection) -> Error {
        let Some((permission, resource)) = quoted(&rejection) else { return Error::Rejected(rejection) };
        // This node may not have applied the change that gives the permission.
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            if self.authorized_view(ctx, freshness, permission, resource).await.is_ok() {
                return Error::Rejected(rejection);
            }
        }
        Error::Withheld(rejection)
    }

    /// Removes schema excerpts from a failed check if the caller may not read the project's schemas.
    pub(crate) fn without_schema(
        &self,
        ctx: &RequestContext,
        view: &View,
        project: &ProjectName,
        error: Error,
    ) -> Error {
        let Error::ValidationFailed { schema, mut violations } = error else { return error };
        let is_withheld = self.withhold_rules(ctx, view, project, &mut violations);
        let schema = if is_withheld { "its schema".to_owned() } else { schema };
        Error::ValidationFailed { schema, violations }
    }

    /// Removes schema excerpts from violations if the caller may not read the project's schemas. Returns whether the
    /// excerpts were removed.
    pub(crate) fn withhold_rules(
        &self,
        ctx: &RequestContext,
        view: &View,
        project: &ProjectName,
        violations: &mut [Violation],
    ) -> bool {
        let (resource, now) = (Resource::Project(project), self.env.clock.now());
        if ctx.require(view, Permission::SchemaRead, resource, now).is_ok() {
            return false;
        }
        for violation in violations {
            violation.schema_pointer = String::new();
            violation.message =
                format!("fails `{}`; reading the rule needs config:schema:read", violation.keyword);
        }
        true
    }

    /// The stored receipt of an earlier request with the same idempotency key. It is returned even if the request would
    /// now be refused.
    pub(crate) async fn replayed(
        &self,
        ctx: &RequestContext,
    ) -> Result<Option<ChangeResult<Receipt>>, Error> {
        let Some(own) = ctx.idempotency.filter(|_| !ctx.dry_run) else { return Ok(None) };
        let view = self.state.view(Freshness::LINEARIZABLE).await?;
        let now = self.env.clock.now();
        ctx.check_credential(&view, now)?;
        let Some(answer) = view.state.answer(&own.key, now) else { return Ok(None) };
        let is_same = answer.request == own.request
            || match answer.project.as_ref().filter(|project| view.state.seed(project).is_some()) {
                Some(project) => answer.request == Box::pin(self.keyed(&view, project, &own.request)).await?,
                None => false,
            };
        if !is_same {
            return Err(Error::Rejected(Rejection::IdempotencyKeyReused));
        }
        let earlier = ChangeResult::new(answer.receipt.clone(), answer.revision, CommitMode::Replayed);
        Box::pin(self.unless_proposed(ctx, earlier)).await.map(Some)
    }
}

/// The permission required to see the details of a rejection; `None` if it quotes no stored values.
fn quoted(rejection: &Rejection) -> Option<(Permission, Resource<'_>)> {
    match rejection {
        Rejection::VersionConflict { id, .. } | Rejection::BaseRequired(id) => {
            Some((Permission::DocumentRead, Resource::Config(id)))
        }
        Rejection::SchemaVersionConflict { id, .. }
        | Rejection::SchemaInUse { id, .. }
        | Rejection::SchemaUsed { id, .. } => Some((Permission::SchemaRead, Resource::Project(&id.project))),
        Rejection::EnvironmentIsBase { id, .. } => {
            Some((Permission::EnvironmentRead, Resource::Project(&id.project)))
        }
        Rejection::Review(refusal) => match &**refusal {
            ReviewRefusal::RequestRequired { environment, .. }
            | ReviewRefusal::ApprovalsMissing { environment, .. }
            | ReviewRefusal::Frozen { environment, .. }
            | ReviewRefusal::RolloutRequired(environment)
            | ReviewRefusal::PlanTooLoose(environment) => {
                Some((Permission::EnvironmentRead, Resource::Environment(environment)))
            }
            _ => None,
        },
        Rejection::Operation { rejection, .. } => quoted(rejection),
        _ => None,
    }
}
