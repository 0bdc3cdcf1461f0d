//! The steps of a rollout. Its start and its end as an applied change are commands of its request.
//!
//! The leader judges the instances, whose reports are not in the state. The state enforces the order of the steps, the
//! minimum bake and the pauses. A step that changes the cohort names the revision of the step before, so it is refused
//! if it arrives twice, or after a pause that its proposer had not seen.

use super::events::{RolloutEvent, RolloutStep};
use super::switch_back::SwitchStep;
use crate::entities::rules::{Decision, EntityCommand, within};
use crate::limits::{ROLLOUTS_PER_ENVIRONMENT_MAX, SWITCHED_INSTANCES_MAX};
use crate::upgrade::era::Era;
use crate::{
    AlertCause, AlertKind, ChangeRequest, ChangeRequestId, CohortPlacement, CohortWave, CommandProperties,
    CommandWeight, Ending, EnvironmentId, Event, Limit, Message, PlanStage, Rejection, ReviewRefusal,
    Revision, Rollout, RolloutPlan, StageFindings, Timestamp,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RolloutCommand {
    pub id: ChangeRequestId,
    pub action: RolloutAction,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RolloutAction {
    /// Only older releases propose it. System actor only.
    Place(CohortPlacement),
    /// Begins the next stage, or changes the members of the present one. System actor only.
    Admit(Box<CohortWave>),
    Pause,
    Resume,
    /// Lets a manual stage end.
    Release,
    Abort {
        reason: Message,
        findings: StageFindings,
    },
    /// As `Abort`, and all instances return at one time. After an abort or an undo, it only does the latter.
    AbortAtOnce {
        reason: Message,
        findings: StageFindings,
    },
    /// Ends a guard whose time is over. System actor only.
    PassGuard {
        findings: StageFindings,
    },
    /// Ends a guard whose undo was refused. System actor only.
    FailGuard {
        reason: Message,
        findings: StageFindings,
    },
    /// Opens the alert about a forgotten pause. System actor only.
    ReportPause,
    /// Begins or ends a switch back. `after` is the revision of the step before. System actor only.
    Switch {
        after: Revision,
        step: SwitchStep,
    },
    /// Lets a guard wait for a start, or watch one. `after` is the revision of the step before. System actor only.
    AwaitStart {
        after: Revision,
        step: crate::StartStep,
    },
}

impl<'a> EntityCommand<'a> for &'a RolloutCommand {
    fn properties(&self) -> CommandProperties<'a> {
        // Whatever stops a rollout is upkeep, so that it works on full disks and in a read-only cluster.
        let weight = match self.action {
            RolloutAction::Place(_)
            | RolloutAction::Admit(_)
            | RolloutAction::Resume
            | RolloutAction::Release => CommandWeight::Steady,
            RolloutAction::Pause
            | RolloutAction::Abort { .. }
            | RolloutAction::AbortAtOnce { .. }
            | RolloutAction::PassGuard { .. }
            | RolloutAction::FailGuard { .. }
            | RolloutAction::ReportPause
            | RolloutAction::AwaitStart { .. }
            | RolloutAction::Switch { .. } => CommandWeight::Upkeep,
        };

        let properties = CommandProperties::new(Some(&self.id.project), weight);
        if matches!(self.action, RolloutAction::Switch { .. } | RolloutAction::AwaitStart { .. }) {
            return CommandProperties { format_version: Era::EDITS_VERSION, ..properties };
        }
        properties
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let state = decision.state;
        let who = decision.proposal.principal();
        let at = decision.proposal.at;
        let request = state.visible_change(who, &self.id, at)?;

        match self.action {
            RolloutAction::Place(_)
            | RolloutAction::Admit(_)
            | RolloutAction::PassGuard { .. }
            | RolloutAction::FailGuard { .. }
            | RolloutAction::ReportPause
            | RolloutAction::AwaitStart { .. }
            | RolloutAction::Switch { .. } => decision.require_system()?,
            RolloutAction::Resume => state.may_resume(who, request, at)?,
            RolloutAction::Release => state.may_advance(who, request, at)?,
            RolloutAction::Pause | RolloutAction::Abort { .. } | RolloutAction::AbortAtOnce { .. } => {
                state.may_stop(who, request, at)?;
            }
        }

        let is_stopped = request.ending_at(at) == Some(Ending::Aborted) || request.is_undone();
        let step = match &self.action {
            RolloutAction::Place(placement) => placement.step(request, at)?,
            RolloutAction::Admit(wave) => admitted(request, wave, at)?,
            RolloutAction::Switch { after, step } => request.switched(*after, step, at)?,
            RolloutAction::Pause => request.require_rolling(at).and(Ok(RolloutStep::Paused))?,
            RolloutAction::Resume => request.require_rolling(at).and(Ok(RolloutStep::Resumed))?,
            RolloutAction::Release => {
                let (plan, rollout) = request.require_rolling(at)?;
                if !baked(plan, rollout, at)?.manual {
                    return Err(ReviewRefusal::NotManual.into());
                }
                RolloutStep::Released
            }
            RolloutAction::PassGuard { findings } => return decision.pass_guard(request, findings),
            RolloutAction::FailGuard { reason, findings } => {
                return decision.fail_guard(request, reason, findings);
            }
            RolloutAction::AwaitStart { after, step } => return decision.await_start(request, *after, step),
            RolloutAction::ReportPause => return decision.report_pause(request),
            RolloutAction::AbortAtOnce { .. } if is_stopped => RolloutStep::Recalled,
            RolloutAction::Abort { reason, findings } | RolloutAction::AbortAtOnce { reason, findings } => {
                if request.is_guarded() {
                    return Err(ReviewRefusal::Guarded(self.id.number).into());
                }
                request.require_rolling(at)?;
                let mut events = vec![request.stepped(RolloutStep::Found(findings.clone()))];
                decision.abort(request, reason.clone(), &mut events);
                if matches!(self.action, RolloutAction::AbortAtOnce { .. }) {
                    events.push(request.stepped(RolloutStep::Recalled));
                }
                return Ok(events);
            }
        };
        Ok(vec![request.stepped(step)])
    }
}

/// The present stage, if it has lasted as long as its bake.
fn baked<'a>(
    plan: &'a RolloutPlan,
    rollout: &Rollout,
    at: Timestamp,
) -> Result<&'a PlanStage, ReviewRefusal> {
    let present = rollout.stages.iter().zip(&plan.stages).next_back();
    // With named members, only the leader knows whether a stage has anything to test.
    let (begun, stage) = present
        .filter(|(begun, _)| begun.expected > 0 || rollout.cohort.is_some())
        .ok_or(ReviewRefusal::EmptyCohort)?;
    let end = Timestamp(begun.at.0.saturating_add(i64::from(stage.bake_seconds) * 1000));
    if at < end { Err(ReviewRefusal::Baking(end)) } else { Ok(stage) }
}

/// The step that admits instances by name, to the present stage or to the next one.
fn admitted(request: &ChangeRequest, wave: &CohortWave, at: Timestamp) -> Result<RolloutStep, ReviewRefusal> {
    let (plan, rollout) = request.require_rolling(at)?;
    let begins = wave.stage == rollout.stages.len();
    let is_in_order = wave.stage < plan.stages.len()
        && (begins || wave.stage + 1 == rollout.stages.len())
        && (!wave.opens || wave.stage + 1 == plan.stages.len());
    if wave.after != rollout.stepped || !is_in_order || request.awaits_upgrade() {
        return Err(ReviewRefusal::StepOutdated);
    }

    if rollout.is_paused {
        return Err(ReviewRefusal::StageHeld);
    }
    if begins && wave.stage > 0 {
        request.require_stage_ended(wave.after, at, wave.skips_bake)?;
    }

    Ok(RolloutStep::Admitted { wave: Box::new(wave.clone()), begins, at })
}

impl ChangeRequest {
    pub fn require_rolling(&self, at: Timestamp) -> Result<(&RolloutPlan, &Rollout), ReviewRefusal> {
        self.require_open(at)?;
        self.plan.as_deref().zip(self.rollout.as_deref()).ok_or(ReviewRefusal::NotRolling(self.id.number))
    }

    /// Whether the present stage is manual, and somebody may release it now.
    pub fn is_releasable(&self, at: Timestamp) -> bool {
        let waits = |(plan, rollout): (_, &Rollout)| {
            !rollout.is_released && baked(plan, rollout, at).is_ok_and(|stage| stage.manual)
        };
        self.require_rolling(at).is_ok_and(waits)
    }

    /// Checks what the state knows about the end of the present stage. The leader judges the instances and the metrics,
    /// and only it knows whether the stage needs no bake.
    pub fn require_stage_ended(
        &self,
        after: Revision,
        at: Timestamp,
        skips_bake: bool,
    ) -> Result<(), ReviewRefusal> {
        let (plan, rollout) = self.require_rolling(at)?;
        if after != rollout.stepped {
            return Err(ReviewRefusal::StepOutdated);
        }
        let judged_at = if skips_bake && plan.checks.is_empty() { Timestamp(i64::MAX) } else { at };
        let is_held = (baked(plan, rollout, judged_at)?.manual && !rollout.is_released)
            || rollout.is_paused
            || self.has_open_switch_back();
        if is_held { Err(ReviewRefusal::StageHeld) } else { Ok(()) }
    }

    pub(super) fn alert_cause(&self, kind: AlertKind, message: String) -> AlertCause {
        let environment = self.environments.first().filter(|_| self.environments.len() == 1).cloned();
        AlertCause { change: Some(self.id.number), ..AlertCause::new(kind, environment, message) }
    }

    pub(crate) fn stepped(&self, step: RolloutStep) -> Event {
        Event::Rollout(Box::new(RolloutEvent { label: self.label(), step }))
    }
}

impl Decision<'_> {
    /// The start of a rollout. `planned` are the events that applying the request would have.
    pub(crate) fn start_rollout(
        &self,
        request: &ChangeRequest,
        planned: &[Event],
    ) -> Result<Vec<Event>, Rejection> {
        for name in &request.environments {
            let environment = EnvironmentId { project: request.id.project.clone(), name: name.clone() };
            within(
                Limit::Rollouts,
                self.state.rollouts_in(&environment).count(),
                ROLLOUTS_PER_ENVIRONMENT_MAX,
            )?;
        }

        // These schemas are locked until the rollout ends, so that the candidates stay valid.
        let mut schemas = BTreeSet::new();
        for event in planned {
            match event {
                Event::ConfigPut(new) => {
                    schemas
                        .extend(new.near.iter().chain(new.schema.iter().map(|schema| &schema.name)).cloned());
                }
                Event::ConfigDeleted(gone) => schemas.extend(gone.near.iter().cloned()),
                _ => {}
            }
        }
        Ok(vec![request.stepped(RolloutStep::Started { schemas })])
    }

    /// Adds the events that abort a rollout and open its alert.
    pub(crate) fn abort(&self, request: &ChangeRequest, reason: Message, events: &mut Vec<Event>) {
        let message = format!("the rollout of change request {} was aborted", request.id.number);
        let message = with_reason(message, &reason);
        events.push(request.closed(Ending::Aborted, reason));
        self.alert_about(request, AlertKind::RolloutAborted, message, events);
    }

    pub(super) fn alert_about(
        &self,
        request: &ChangeRequest,
        kind: AlertKind,
        message: String,
        events: &mut Vec<Event>,
    ) {
        let cause = request.alert_cause(kind, message);
        self.state.add_alerts(events, &request.id.project, &self.proposal.actor, vec![cause]);
    }
}

pub(super) fn with_reason(message: String, reason: &Message) -> String {
    if reason.is_empty() { message } else { format!("{message}: {}", reason.as_str()) }
}

impl ChangeRequest {
    /// `after` is the revision of the step before. A pause does not prevent a switch, because a failure still aborts.
    fn switched(
        &self,
        after: Revision,
        step: &SwitchStep,
        at: Timestamp,
    ) -> Result<RolloutStep, ReviewRefusal> {
        let rollout = self.rollout.as_deref().filter(|_| self.is_rolling() || self.is_guarded());
        let rollout = rollout.ok_or(ReviewRefusal::NotRolling(self.id.number))?;

        let is_open = |group| rollout.open_switch_backs().any(|switch| switch.group == group);
        let is_in_order = match step {
            SwitchStep::Begin { group, instances } => {
                !is_open(*group) && (1..=SWITCHED_INSTANCES_MAX).contains(&instances.len())
            }
            SwitchStep::End { group, .. } => is_open(*group),
        };
        if after != rollout.stepped || !is_in_order {
            return Err(ReviewRefusal::StepOutdated);
        }
        Ok(RolloutStep::Switched { step: step.clone(), at })
    }

    pub fn has_open_switch_back(&self) -> bool {
        self.rollout.as_ref().is_some_and(|rollout| rollout.open_switch_backs().next().is_some())
    }
}
