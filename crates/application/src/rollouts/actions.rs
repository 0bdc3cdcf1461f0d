//! Turns a decision into a command, and commits it.

use super::service::Rollouts;
use crate::cohorts::sentences::{abort_reason, as_message, compared};
use crate::cohorts::{Comparisons, findings_of, retained};
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::{ChangeRoute, RequestContext};
use crate::review::is_about_change;
use domain::{
    AlertCommand, CallComparison, ChangeRequest, ChangeRequestId, Command, Message, Rejection, Revision,
    RolloutAction, RolloutCommand, StageFindings, State, StopCode, SwitchStep, Timestamp,
};
use rollout_rules::{NextStep, RolloutDecision, RolloutMoment, StageVerdict, WorkingControl};

pub(super) enum ControllerAction {
    /// Aborts the rollout, or undoes the change during its guard.
    Stop(Message, StageFindings),
    /// Undoes the change, and may restore the secrets with which these processes still work.
    UndoStart(Message, StageFindings, WorkingControl),
    Step(RolloutAction),
    Alert(AlertCommand),
    PassGuard(StageFindings),
    /// With the revision of the last step, and the findings.
    Apply(Revision, Box<StageFindings>),
}

impl ControllerAction {
    pub(super) fn of(
        decision: &RolloutDecision,
        comparisons: &Comparisons,
        moment: &RolloutMoment<'_>,
        now: Timestamp,
    ) -> Option<Self> {
        let found = || {
            let mut findings = evidence(decision, moment);
            for group in &mut findings.groups {
                group.comparison = comparisons.get(&group.tag).cloned();
            }
            findings
        };

        if let StageVerdict::Abort(reason) = &decision.verdict {
            let mut findings = StageFindings { stop_code: Some(reason.code()), ..found() };
            if let Some((name, failed)) = reason.route()
                && (!failed.route.name.is_all_requests() || failed.route.variant.is_some())
            {
                for group in findings.groups.iter_mut().filter(|group| group.name == name) {
                    group.failed_route = Some(failed.route.name.clone());
                }
            }
            let (reason, findings) = (as_message(&abort_reason(reason, moment)), retained(findings));
            let control = decision.working_control(moment);
            return Some(if control.is_empty() {
                Self::Stop(reason, findings)
            } else {
                Self::UndoStart(reason, findings, control)
            });
        }

        // The change has done no harm, so its findings get no code.
        if let Some(end) = moment.request.window.not_after.filter(|end| *end <= now && !moment.is_guard()) {
            let reason =
                as_message(&format!("the request expired at {end}, before its rollout had finished"));
            return Some(Self::Stop(reason, retained(found())));
        }

        if let Some(step) = decision.switch.clone() {
            return Some(Self::Step(RolloutAction::Switch { after: moment.rollout.stepped, step }));
        }
        Some(match decision.step.clone()? {
            NextStep::Admit(wave) => Self::Step(RolloutAction::Admit(wave)),
            NextStep::Apply => {
                let findings = retained(found());
                Self::Apply(moment.rollout.stepped, Box::new(findings))
            }
            NextStep::SkipBakes => {
                let findings = StageFindings { skipped_bakes: true, ..found() };
                Self::Apply(moment.rollout.stepped, Box::new(retained(findings)))
            }
            NextStep::AwaitStart(step) => {
                Self::Step(RolloutAction::AwaitStart { after: moment.rollout.stepped, step })
            }
            NextStep::PassGuard => {
                let findings = StageFindings { untested_guard: decision.untested_guard, ..found() };
                Self::PassGuard(retained(findings))
            }
        })
    }

    /// Aborts come first, and the validation before an apply holds up nothing else.
    pub(super) fn order(&self) -> u8 {
        match self {
            Self::Stop(..) | Self::UndoStart(..) => 0,
            Self::Step(_) | Self::Alert(_) | Self::PassGuard(_) => 1,
            Self::Apply(..) => 2,
        }
    }

    pub(super) fn is_stop(&self) -> bool {
        matches!(self, Self::Stop(..) | Self::UndoStart(..))
    }

    pub(super) fn begins_switch_back(&self) -> bool {
        matches!(self, Self::Step(RolloutAction::Switch { step: SwitchStep::Begin { .. }, .. }))
    }

    pub(super) fn is_wave(&self) -> bool {
        matches!(self, Self::Step(RolloutAction::Admit(_))) || self.begins_switch_back()
    }
}

impl Rollouts {
    pub(super) async fn carry_out(
        &self,
        action: ControllerAction,
        request: &ChangeRequest,
    ) -> Result<(), Error> {
        let id = &request.id;
        match action {
            ControllerAction::Stop(reason, findings) if request.is_guarded() => {
                Box::pin(self.undo_guarded(id, reason, findings)).await
            }
            ControllerAction::UndoStart(reason, findings, control) => {
                Box::pin(self.undo_or_fail(id, reason, findings, &control)).await
            }
            ControllerAction::Stop(reason, findings) => {
                self.commit_step(id, RolloutAction::Abort { reason, findings }).await
            }
            ControllerAction::Step(step) => self.commit_step(id, step).await,
            ControllerAction::Alert(command) => {
                self.committer.commit(&self.replica.system_context(), Command::Alert(command)).await.map(drop)
            }
            ControllerAction::PassGuard(findings) => self.pass_guard(id, findings).await,
            ControllerAction::Apply(after, mut findings) => {
                findings.has_other_readers =
                    findings.skipped_bakes && self.has_other_readers(request).await?;
                self.apply_or_abort(id, after, findings).await
            }
        }
    }

    async fn has_other_readers(&self, request: &ChangeRequest) -> Result<bool, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        let (uses, ctx) = (&self.requests.writer.uses, self.replica.system_context());
        let changed = self.cohorts.affected(&ctx, &view, request).await?;
        Ok(view.state.has_edits()
            && Box::pin(uses.were_read_lately(&ctx, &view.state, &request.id.project, &changed)).await)
    }

    /// The change is checked once more, like any write.
    async fn apply_or_abort(
        &self,
        id: &ChangeRequestId,
        after: Revision,
        findings: Box<StageFindings>,
    ) -> Result<(), Error> {
        let ctx = RequestContext {
            route: ChangeRoute::Finish(id.clone(), after, findings),
            ..self.replica.system_context()
        };
        let cause = match self.requests.check_and_commit(&ctx, id).await {
            Err(Error::Rejected(Rejection::QuotaExceeded { .. })) => "it would exceed a quota of the project",
            Err(error @ Error::Rejected(Rejection::Review(_))) => return Err(error),
            Err(error) if is_about_change(&error) => {
                "a precondition or a check of the change no longer holds"
            }
            done => return done.map(drop),
        };

        let reason = as_message(&format!("the change could not be applied after its last stage: {cause}"));
        let findings = StageFindings { stop_code: Some(StopCode::ApplyRefused), ..StageFindings::default() };
        tracing::warn!(
            project = %id.project,
            change = id.number,
            reason_code = StopCode::ApplyRefused.name(),
            detail = reason.as_str(),
            "a rollout has failed"
        );
        self.commit_step(id, RolloutAction::Abort { reason, findings: retained(findings) }).await
    }

    async fn commit_step(&self, id: &ChangeRequestId, action: RolloutAction) -> Result<(), Error> {
        let command = Command::Rollout(RolloutCommand { id: id.clone(), action });
        self.committer.commit(&self.replica.system_context(), command).await.map(drop)
    }
}

/// The instances, signals and checks on which a decision rests.
pub(super) fn evidence(decision: &RolloutDecision, moment: &RolloutMoment<'_>) -> StageFindings {
    let mut findings = findings_of(&decision.survey, moment);
    findings.checks = decision.memory.check_results();

    let mut signals = decision.memory.signal_results();
    let mut measures = decision.memory.measure_results();
    for group in &mut findings.groups {
        group.signals = signals.remove(&group.tag).unwrap_or_default();
        group.measures = measures.remove(&group.tag).unwrap_or_default();
    }
    findings
}

/// Empty while members of the previous release, which would not store them, are in the cluster.
pub(super) fn comparisons(decision: &RolloutDecision, state: &State) -> Comparisons {
    let known = decision.memory.comparisons().filter(|_| state.has_edits());
    known
        .map(|(group, calls, history)| {
            (group, CallComparison { sentence: compared(calls), history: history.to_vec() })
        })
        .collect()
}
