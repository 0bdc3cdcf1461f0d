//! Use cases for change requests, policies and alerts. The rules are the domain's; a change becomes a request on
//! [its route](crate::ChangeRoute).

mod alerts;
mod apply;
mod detail;
mod inbox;
mod make;
mod policies;
mod rebase;
mod retry;
mod schedule;
mod undo;
mod unsealing;
mod visible_alert;

pub use alerts::Alerts;
pub(crate) use apply::is_about_change;
pub use detail::{ChangeDetail, ChangeOffer};
pub use inbox::InboxSelection;
pub use policies::Policies;
pub use retry::IntendedEffects;
pub use visible_alert::{
    RequestRemedy, SuspectRequest, SuspectUndo, VisibleAlert, VisibleHarm, VisibleSuspect,
};

use crate::cohorts::Cohorts;
use crate::commit::{ChangeResult, Committer};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::{Freshness, SchemaEngine, View};
use crate::replica::LocalReplica;
use crate::request::{AtRevision, ChangeRoute, Page, PageRequest, RequestContext};
use crate::schemas::Schemas;
use crate::transactions::{StepKind, Transact, Transactions};
use crate::write::{ChangeSummary, WriteOutcome, Writer, summary};
use domain::{
    ChangeCommand, ChangeRequest, ChangeRequestId, Command, CommentText, Digest, Ending, EnvironmentName,
    ProjectName, RequestTerms, ResourceKind,
};
use std::sync::Arc;

/// Use cases for change requests.
#[derive(Clone)]
pub struct ChangeRequests {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    pub(crate) writer: Arc<Writer>,
    pub(crate) cohorts: Cohorts,
    pub(crate) engine: Arc<dyn SchemaEngine>,

    pub(crate) schemas: Schemas,
    pub(crate) transactions: Transactions,
}
debug_by_name!(ChangeRequests);

/// The states that a list selects.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum ChangeStates {
    #[default]
    All,
    /// Also those that are rolling.
    Open,
    Rolling,
    /// Applied, with a guard that waits for a process to start with the change.
    AwaitingRestart,
    Closed,
    Only(Ending),
}

/// The requests that a list selects.
#[derive(Clone, Debug, Default)]
pub struct ChangeFilter {
    pub states: ChangeStates,
    /// Only requests that reached this environment at their submission.
    pub environment: Option<EnvironmentName>,
}

impl ChangeFilter {
    fn selects(&self, request: &ChangeRequest, ending: Option<Ending>) -> bool {
        let has_state = match self.states {
            ChangeStates::All => true,
            ChangeStates::Open => ending.is_none(),
            ChangeStates::Rolling => request.is_rolling(),
            ChangeStates::AwaitingRestart => request.awaits_start(),
            ChangeStates::Closed => ending.is_some(),
            ChangeStates::Only(wanted) => ending == Some(wanted),
        };
        has_state && self.environment.as_ref().is_none_or(|name| request.environments.contains(name))
    }
}

impl ChangeRequests {
    /// Submits a transaction as a request. Fails if it would change nothing.
    pub async fn submit(
        &self,
        ctx: &RequestContext,
        transaction: Transact,
        terms: RequestTerms,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let mut ctx = ctx.with_write_options(|options| options.turn = None);
        ctx.route = ChangeRoute::Propose(Box::new(terms));
        if let Some(first) = transaction.steps.first() {
            self.writer.settle_terms(&mut ctx, &first.id().project).await?;
        }
        let tried = match self.transactions.transact(&ctx, transaction).await? {
            WriteOutcome::Proposed(request) => return Ok(self.started(&ctx, *request).await),
            // A dry run, or a transaction that changes nothing.
            WriteOutcome::Changed(tried) => tried,
        };

        let changed =
            tried.item.results.iter().find(|result| result.step != StepKind::Check && !result.unchanged);
        let (Some(changed), Some(after)) = (changed, tried.after.clone()) else {
            return Err(Error::Invalid {
                field: "operations",
                message: "the operations change nothing".to_owned(),
            });
        };

        // The dry run has submitted the request to a copy of the state, where it is the newest one.
        let request = after.changes(&changed.id.project).next_back().ok_or_else(Error::unexpected_receipt)?;
        tried.map(|_| Ok(summary(&ctx, &after, request, self.replica.now())))
    }

    pub async fn approve(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        digest: Digest,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.commit(ctx, id, ChangeCommand::Approve { id: id.clone(), digest }).await
    }

    pub async fn comment(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        text: CommentText,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.commit(ctx, id, ChangeCommand::Comment { id: id.clone(), text }).await
    }

    /// Ends a request as an approver. The message of the context is the reason.
    pub async fn reject(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let reason = ctx.origin.message.clone().unwrap_or_default();
        self.commit(ctx, id, ChangeCommand::Reject { id: id.clone(), reason }).await
    }

    /// Ends a request as its author. The message of the context is the reason.
    pub async fn withdraw(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let reason = ctx.origin.message.clone().unwrap_or_default();
        self.commit(ctx, id, ChangeCommand::Withdraw { id: id.clone(), reason }).await
    }

    async fn commit(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        command: ChangeCommand,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.commit_about(ctx, id, Command::Change(command)).await
    }

    /// Commits a command, and returns the request that it is about.
    pub(crate) async fn commit_about(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        command: Command,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.request_after(ctx, id, self.committer.commit(ctx, command).await?.done()).await
    }

    /// The request as a change has left it.
    async fn request_after(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        changed: ChangeResult<()>,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let state = changed.state_after(&self.replica).await?;
        let request =
            state.change(id).ok_or_else(|| Error::not_found(ResourceKind::ChangeRequest, id.number))?;
        let view = View { state: state.clone(), ..self.replica.view(Freshness::STALE).await? };
        let summary = self.with_progress(ctx, &view, request).await?;
        changed.map(|()| Ok(summary))
    }

    /// The summary of a request with the progress of its rollout.
    async fn with_progress(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
    ) -> Result<ChangeSummary, Error> {
        let progress = Box::pin(self.cohorts.progress(ctx, view, request)).await?;
        Ok(ChangeSummary { progress, ..summary(ctx, &view.state, request, self.replica.now()) })
    }

    /// A request without its diffs.
    pub async fn get(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        freshness: Freshness,
    ) -> Result<AtRevision<ChangeSummary>, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        ctx.check_credential(&view, now)?;
        let request = view.state.visible_change(ctx.principal(), id, now).map_err(Error::Rejected)?;
        Ok(AtRevision::new(self.with_progress(ctx, &view, request).await?, &view))
    }

    /// The requests of a project that the caller may read, the newest first.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        filter: &ChangeFilter,
        page: PageRequest<u64>,
        freshness: Freshness,
    ) -> Result<Page<ChangeSummary, u64>, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        ctx.check_credential(&view, now)?;
        view.state.may_list_changes(ctx.principal(), project, now).map_err(Error::Rejected)?;

        let requests = view
            .state
            .changes(project)
            .rev()
            .filter(|request| page.after.is_none_or(|after| request.id.number < after))
            .filter(|request| filter.selects(request, request.ending_at(now)))
            .filter(|request| view.state.may_read_change(ctx.principal(), request, now));
        Ok(Page::take(requests, page.size, &view, |request| request.id.number)
            .map(|request| summary(ctx, &view.state, request, now)))
    }
}
