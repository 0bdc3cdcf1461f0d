//! Makes a change in the way that the policies demand: directly if they allow it and its keys are free, and otherwise as a
//! request that starts by itself.

use super::ChangeRequests;
use crate::commit::ChangeResult;
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::RequestContext;
use crate::write::{ChangeSummary, WriteOutcome};
use domain::{ChangeCommand, ChangeRequestId, Command, Limit, ProjectName, Rejection, ReviewRefusal};

impl ChangeRequests {
    /// Runs a write on the route of the context. With a [turn](crate::WriteTurn), runs it again as a request if that is what it
    /// lacks. A request that may start now is started.
    pub async fn make<T, F: Future<Output = Result<WriteOutcome<T>, Error>>>(
        &self,
        mut ctx: RequestContext,
        project: &ProjectName,
        write: impl Fn(RequestContext) -> F,
    ) -> Result<WriteOutcome<T>, Error> {
        if ctx.route.is_proposal() {
            Box::pin(self.writer.settle_terms(&mut ctx, project)).await?;
        }
        loop {
            let error = match write(ctx.clone()).await {
                Ok(WriteOutcome::Proposed(request)) => {
                    return Ok(WriteOutcome::Proposed(Box::new(
                        Box::pin(self.started(&ctx, *request)).await,
                    )));
                }
                Err(error) if ctx.write_options().turn.is_some() => error,
                done => return done,
            };
            ctx = Box::pin(self.writer.next_route(&ctx, project, &error)).await?.ok_or(error)?;
        }
    }

    /// Applies an open request if it may start now. If it must wait, it starts by itself as soon as it may. One that is
    /// refused for its documents stays as it is, and the caller learns the cause.
    pub async fn apply_when_ready(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        match Box::pin(self.apply(ctx, id)).await {
            Err(Error::Rejected(rejection))
                if passes_with_time(&rejection, id)
                    && self.replica.view(Freshness::STALE).await?.state.has_edits() =>
            {
                self.enqueue(ctx, id).await
            }
            done => done,
        }
    }

    /// Lets an open request start by itself as soon as it is ready, and starts it if that is now.
    pub(super) async fn enqueue(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let queued =
            self.commit_about(ctx, id, Command::Change(ChangeCommand::Enqueue { id: id.clone() })).await?;
        Ok(self.started(ctx, queued).await)
    }

    /// Starts a new request if it is its turn, so that the response can say so. Otherwise the leader will, and it also
    /// records why a request cannot start.
    pub async fn started(
        &self,
        ctx: &RequestContext,
        mut submitted: ChangeResult<ChangeSummary>,
    ) -> ChangeResult<ChangeSummary> {
        let summary = &submitted.item;
        let is_due = summary.request.window.not_before.is_none() || summary.request.ends().is_some();
        if ctx.dry_run
            || !(summary.request.starts_by_itself()
                && is_due
                && summary.is_ready
                && summary.waits_for.is_none())
        {
            return submitted;
        }

        let id = summary.request.id.clone();
        let own =
            RequestContext { idempotency: None, direction: domain::ChangeDirection::Forward, ..ctx.clone() };
        if let Ok(applied) = self.apply(&own, &id).await {
            crate::commit::add_warnings(&mut submitted.warnings, applied.warnings);
            submitted.revision = applied.revision;
            submitted.item = ChangeSummary { warnings: submitted.warnings.clone(), ..applied.item };
        } else if let Ok(now) = self.get(&own, &id, Freshness::LINEARIZABLE).await {
            // The leader may have been quicker to start it.
            submitted.revision = now.revision;
            submitted.item = ChangeSummary { warnings: submitted.item.warnings, ..now.item };
        }
        submitted
    }
}

/// Whether the request lacks only approvals, its time or its turn.
pub(super) fn passes_with_time(rejection: &Rejection, id: &ChangeRequestId) -> bool {
    use ReviewRefusal as R;
    match rejection {
        Rejection::LimitReached { limit, .. } => *limit == Limit::Rollouts,
        Rejection::Review(refusal) => match **refusal {
            R::RolloutInProgress(number) => number != id.number,
            R::ApprovalsMissing { .. }
            | R::WriterMissing
            | R::Frozen { .. }
            | R::NotDue(_)
            | R::AwaitsStep(_)
            | R::Queued(_) => true,
            _ => false,
        },
        _ => false,
    }
}
