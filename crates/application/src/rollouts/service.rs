//! The service for rollouts, with what users do to one in progress.

use crate::cohorts::{Cohorts, PresentStage, findings};
use crate::commit::{ChangeResult, Committer};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::{Freshness, MetricSource};
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use crate::review::ChangeRequests;
use crate::write::ChangeSummary;
use domain::{ChangeRequestId, Command, RolloutAction, RolloutCommand, StageFindings};
use std::sync::Arc;

/// Use cases for rollouts in progress. [`ChangeRequests::apply`] starts one.
#[derive(Clone)]
pub struct Rollouts {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    pub(crate) requests: ChangeRequests,
    pub(crate) cohorts: Cohorts,
    pub(crate) metrics: Option<Arc<dyn MetricSource>>,
}

debug_by_name!(Rollouts);

impl Rollouts {
    /// Keeps the rollout in its stage. A failure still aborts it.
    pub async fn pause(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.steer(ctx, id, RolloutAction::Pause).await
    }

    pub async fn resume(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.steer(ctx, id, RolloutAction::Resume).await
    }

    /// Releases a manual stage. The leader ends it once it is healthy.
    pub async fn advance(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.steer(ctx, id, RolloutAction::Release).await
    }

    /// Ends the rollout, so that every instance gets the stable configs. The message of the context is the reason.
    pub async fn abort(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        let mut found = StageFindings::default();
        // An abort never depends on the reports.
        if let Ok(request) = view.state.visible_change(ctx.principal(), id, self.replica.now())
            && let Ok(PresentStage { status, note, .. }) =
                self.cohorts.present_stage(ctx, &view, request).await
        {
            found = findings(&status, note.map(|note| note.checks).unwrap_or_default());
        }
        let reason = ctx.origin.message.clone().unwrap_or_default();
        self.steer(ctx, id, RolloutAction::Abort { reason, findings: found }).await
    }

    async fn steer(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        action: RolloutAction,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.requests.commit_about(ctx, id, Command::Rollout(RolloutCommand { id: id.clone(), action })).await
    }
}
