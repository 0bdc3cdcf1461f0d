//! The service for rollouts, with what users do to one in progress.

use super::replaced_secrets::restores_unproven_secret;
use crate::cohorts::Cohorts;
use crate::commit::{ChangeResult, Committer};
use crate::debug::debug_by_name;
use crate::error::{Error, SecretError};
use crate::ports::{Freshness, MetricSource};
use crate::replica::LocalReplica;
use crate::request::{ChangeRoute, RequestContext};
use crate::review::{ChangeRequests, is_about_change};
use crate::write::ChangeSummary;
use domain::limits::MESSAGE_BYTES_MAX;
use domain::{
    ChangeRequestId, Command, GuardUndo, Message, Rejection, ReviewRefusal, RolloutAction, RolloutCommand,
    StageFindings,
};
use rollout_rules::WorkingControl;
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
        self.stop(ctx, id, |reason, findings| RolloutAction::Abort { reason, findings }).await
    }

    /// As [`Self::abort`], and the instances return all at once. After an abort or an undo, it only does the latter.
    pub async fn abort_at_once(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        self.stop(ctx, id, |reason, findings| RolloutAction::AbortAtOnce { reason, findings }).await
    }

    /// Ends a guard as passed. Refused before its time is over.
    pub async fn pass_guard(&self, id: &ChangeRequestId, findings: StageFindings) -> Result<(), Error> {
        self.end_guard(id, RolloutAction::PassGuard { findings }).await
    }

    /// Undoes a request whose guard has found a failure. If the earlier documents are refused, the guard has failed.
    /// After an error, the guard still watches, and the call can be repeated.
    pub async fn undo_guarded(
        &self,
        id: &ChangeRequestId,
        reason: Message,
        findings: StageFindings,
    ) -> Result<(), Error> {
        self.undo_or_fail(id, reason, findings, &WorkingControl::new()).await
    }

    pub(super) async fn undo_or_fail(
        &self,
        id: &ChangeRequestId,
        reason: Message,
        findings: StageFindings,
        control: &WorkingControl,
    ) -> Result<(), Error> {
        let undo = GuardUndo { id: id.clone(), reason: reason.clone(), findings: findings.clone() };
        let ctx =
            RequestContext { route: ChangeRoute::Undo(Box::new(undo)), ..self.replica.system_context() };
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        let request = view.state.change(id);
        let cause =
            if request.map_or(Ok(false), |request| restores_unproven_secret(&view, request, control))? {
                // No process uses the earlier secret any more, so nothing shows that it is still valid.
                "it would restore a secret that may have been revoked"
            } else {
                let Err(error) = self.requests.write_earlier(&ctx, &view, id).await else { return Ok(()) };
                lasting_cause(&error).ok_or(error)?
            };
        let refusal = format!("; the undo was refused, because {cause}");
        let failure =
            &reason.as_str()[..reason.as_str().floor_char_boundary(MESSAGE_BYTES_MAX - refusal.len())];
        let reason = Message::parse(&format!("{failure}{refusal}")).unwrap_or_default();
        self.end_guard(id, RolloutAction::FailGuard { reason, findings }).await
    }

    /// Whether a guard can give instances the earlier documents, because its undo would be accepted.
    pub(super) async fn has_inverse(
        &self,
        view: &crate::ports::View,
        request: &domain::ChangeRequest,
    ) -> Result<bool, Error> {
        if restores_unproven_secret(view, request, &WorkingControl::new())? {
            return Ok(false);
        }

        let undo = GuardUndo {
            id: request.id.clone(),
            reason: Message::default(),
            findings: StageFindings::default(),
        };
        let route = ChangeRoute::Undo(Box::new(undo));
        let ctx = RequestContext { route, dry_run: true, ..self.replica.system_context() };
        match self.requests.write_earlier(&ctx, view, &request.id).await {
            Err(error) => lasting_cause(&error).map(|_| false).ok_or(error),
            Ok(_) => Ok(self
                .cohorts
                .candidates
                .candidate(&self.replica.system_context(), view, request)
                .await
                .is_ok()),
        }
    }

    async fn stop(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        action: fn(Message, StageFindings) -> RolloutAction,
    ) -> Result<ChangeResult<ChangeSummary>, Error> {
        // Otherwise the right to propose would be enough to make a temporary value permanent.
        let request = self.requests.get(ctx, id, Freshness::LINEARIZABLE).await?.item.request;
        if request.ends().is_some() && request.is_rolling() {
            return Err(Error::Rejected(ReviewRefusal::TemporaryEnd(id.number).into()));
        }
        let reason = ctx.origin.message.clone().unwrap_or_default();
        let findings = self.present_findings(ctx, id).await?;
        self.steer(ctx, id, action(reason, findings)).await
    }

    /// Does nothing if something else has ended the guard meanwhile.
    async fn end_guard(&self, id: &ChangeRequestId, action: RolloutAction) -> Result<(), Error> {
        let command = Command::Rollout(RolloutCommand { id: id.clone(), action });
        match self.committer.commit(&self.replica.system_context(), command).await {
            Err(Error::Rejected(rejection)) if rejection == ReviewRefusal::NotGuarded(id.number).into() => {
                Ok(())
            }
            done => done.map(drop),
        }
    }

    /// Empty if they cannot be had: an abort never depends on the reports.
    async fn present_findings(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
    ) -> Result<StageFindings, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        Ok(match view.state.visible_change(ctx.principal(), id, self.replica.now()) {
            Ok(request) if request.is_rolling() => {
                self.cohorts.findings(ctx, &view, request).await.unwrap_or_default()
            }
            _ => StageFindings::default(),
        })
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

/// Why an undo cannot succeed; `None` for temporary trouble. Whoever reads the alert reads this, so it quotes nothing.
fn lasting_cause(error: &Error) -> Option<&'static str> {
    Some(match error {
        Error::Step { error, .. } => return lasting_cause(error),
        Error::Secret(SecretError::KeyUnavailable(_)) | Error::Rejected(Rejection::ReadOnly) => return None,
        Error::Secret(_) => "the secret values of an earlier document cannot be sealed",
        Error::HistoryPruned { .. } => "an earlier version was pruned",
        Error::ContractViolated(_) => "a consumer could not read an earlier document",
        Error::Document(_) => "the earlier documents are too large for one transaction",
        Error::Rejected(Rejection::QuotaExceeded { .. }) => "it would exceed a quota of the project",
        Error::Rejected(_) | Error::NotFound { .. } | Error::Invalid { .. } => {
            "the present state does not allow it"
        }
        other if is_about_change(other) => "an earlier document no longer passes validation",
        _ => return None,
    })
}
