//! What people do to a rollout in progress.

use super::readers::findings;
use crate::ports::Freshness;
use crate::{ChangeRequests, ChangeResult, ChangeSummary, Error, RequestContext};
use domain::{Command, NumberedId, RolloutAction, RolloutCommand, StageFindings};

impl ChangeRequests {
    /// Keeps the rollout in its stage. A failure still aborts it.
    pub async fn pause(
        &self,
        ctx: &RequestContext,
        id: &NumberedId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.steer(ctx, id, RolloutAction::Pause).await
    }

    pub async fn resume(
        &self,
        ctx: &RequestContext,
        id: &NumberedId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.steer(ctx, id, RolloutAction::Resume).await
    }

    /// Releases a manual stage. The leader ends it once it is healthy.
    pub async fn advance(
        &self,
        ctx: &RequestContext,
        id: &NumberedId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.steer(ctx, id, RolloutAction::Release).await
    }

    /// Ends the rollout, so that every instance gets the stable configs. The message of the context is the reason.
    pub async fn abort(
        &self,
        ctx: &RequestContext,
        id: &NumberedId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        let view = self.core.state.view(Freshness::STALE).await?;
        let mut found = StageFindings::default();
        // An abort never depends on the survey.
        if let Ok(request) = view.state.visible_change(ctx.principal(), id, self.core.env.clock.now())
            && let Ok((survey, note, _)) = self.core.surveyed(ctx, &view, request).await
        {
            found = findings(&survey, note.map(|note| note.checks).unwrap_or_default());
        }
        let reason = ctx.origin.message.clone().unwrap_or_default();
        self.steer(ctx, id, RolloutAction::Abort { reason, findings: found }).await
    }

    async fn steer(
        &self,
        ctx: &RequestContext,
        id: &NumberedId,
        action: RolloutAction,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.commit_about(ctx, id, Command::Rollout(RolloutCommand { id: id.clone(), action })).await
    }
}
