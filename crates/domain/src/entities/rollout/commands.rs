//! The steps of a rollout. Its start and its end as an applied change are commands of its request.

use super::events::{RolloutEvent, RolloutStep};
use crate::entities::rules::{Decision, EntityCommand, within};
use crate::limits::{COHORT_FORMAT_VERSION, REVIEW_FORMAT_VERSION, ROLLOUTS_PER_ENVIRONMENT_MAX};
use crate::{
    AlertCause, AlertKind, ChangeRequest, ChangeRequestId, CohortWave, CommandProperties, CommandWeight,
    Ending, EnvironmentId, Event, Limit, Message, Permission, PlanStage, Rejection, Resource, ReviewRefusal,
    Revision, Rollout, RolloutPlan, StageFindings, StageStart, Timestamp,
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
    /// Begins the next stage, or widens the cohort of the present one. System actor only.
    Place(CohortPlacement),
    /// As `Place`, for a cohort with named members.
    Admit(Box<CohortWave>),
    Pause,
    Resume,
    /// Lets a manual stage end.
    Release,
    Abort {
        reason: Message,
        findings: StageFindings,
    },
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct CohortPlacement {
    /// The revision of the step before.
    pub after: Revision,
    /// The index of the stage.
    pub stage: usize,
    pub threshold: u64,
    pub expected: u32,
}

impl<'a> EntityCommand<'a> for &'a RolloutCommand {
    fn properties(&self) -> CommandProperties<'a> {
        let weight = match self.action {
            RolloutAction::Place(_)
            | RolloutAction::Admit(_)
            | RolloutAction::Resume
            | RolloutAction::Release => CommandWeight::Steady,
            RolloutAction::Pause | RolloutAction::Abort { .. } => CommandWeight::Upkeep,
        };
        let is_released = match &self.action {
            RolloutAction::Admit(_) => false,
            RolloutAction::Abort { findings, .. } => {
                findings.clone().in_format(REVIEW_FORMAT_VERSION) == *findings
            }
            RolloutAction::Place(_)
            | RolloutAction::Pause
            | RolloutAction::Resume
            | RolloutAction::Release => true,
        };
        let version = if is_released { REVIEW_FORMAT_VERSION } else { COHORT_FORMAT_VERSION };
        CommandProperties::new(Some(&self.id.project), weight, version)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let (state, who, at) = (decision.state, decision.proposal.principal(), decision.proposal.at);
        let request = state.visible_change(who, &self.id, at)?;
        match self.action {
            RolloutAction::Place(_) | RolloutAction::Admit(_) => decision.require_system()?,
            RolloutAction::Resume | RolloutAction::Release => state.may_steer(who, request, at)?,
            RolloutAction::Pause | RolloutAction::Abort { .. } => {
                state.may_steer(who, request, at).or_else(|denied| {
                    decision
                        .require(Permission::EmergencyWrite, Resource::Project(&self.id.project))
                        .or(Err(denied))
                })?;
            }
        }
        let (plan, rollout) = request.require_rolling(at)?;
        let step = match &self.action {
            RolloutAction::Place(placement) => placed(request, *placement, at)?,
            RolloutAction::Admit(wave) => admitted(request, wave, at)?,
            RolloutAction::Pause => RolloutStep::Paused,
            RolloutAction::Resume => RolloutStep::Resumed,
            RolloutAction::Release => {
                if !baked(plan, rollout, at)?.manual {
                    return Err(ReviewRefusal::NotManual.into());
                }
                RolloutStep::Released
            }
            RolloutAction::Abort { reason, findings } => {
                let mut events = vec![request.stepped(RolloutStep::Found(findings.clone()))];
                decision.abort(request, reason.clone(), &mut events);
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

fn placed(
    request: &ChangeRequest,
    placement: CohortPlacement,
    at: Timestamp,
) -> Result<RolloutStep, ReviewRefusal> {
    let CohortPlacement { after, stage, threshold, expected } = placement;
    let (plan, rollout) = request.require_rolling(at)?;
    let is_wider = rollout.stages.get(stage).is_some_and(|begun| begun.threshold <= threshold);
    let is_in_order = stage == rollout.stages.len() || (stage + 1 == rollout.stages.len() && is_wider);
    if after != rollout.stepped || !is_in_order || stage >= plan.stages.len() || rollout.cohort.is_some() {
        return Err(ReviewRefusal::StepOutdated);
    }
    if rollout.is_paused {
        return Err(ReviewRefusal::StageHeld);
    }
    if stage > 0 && stage == rollout.stages.len() {
        request.require_stage_ended(after, at)?;
    }
    let threshold = if plan.stages[stage].percent == 100 { u64::MAX } else { threshold };
    Ok(RolloutStep::Placed { stage, start: StageStart { threshold, expected, at } })
}

fn admitted(request: &ChangeRequest, wave: &CohortWave, at: Timestamp) -> Result<RolloutStep, ReviewRefusal> {
    let (plan, rollout) = request.require_rolling(at)?;
    let begins = wave.stage == rollout.stages.len();
    let is_in_order = wave.stage < plan.stages.len()
        && (begins || wave.stage + 1 == rollout.stages.len())
        && (!wave.opens || wave.stage + 1 == plan.stages.len());
    let has_thresholds = rollout.cohort.is_none() && !rollout.stages.is_empty();
    if wave.after != rollout.stepped || !is_in_order || has_thresholds {
        return Err(ReviewRefusal::StepOutdated);
    }
    if rollout.is_paused {
        return Err(ReviewRefusal::StageHeld);
    }
    if begins && wave.stage > 0 {
        request.require_stage_ended(wave.after, at)?;
    }
    Ok(RolloutStep::Admitted { wave: Box::new(wave.clone()), begins })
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

    /// Checks what the state knows about the end of the present stage. The leader judges the instances and the metrics.
    pub fn require_stage_ended(&self, after: Revision, at: Timestamp) -> Result<(), ReviewRefusal> {
        let (plan, rollout) = self.require_rolling(at)?;
        if after != rollout.stepped {
            return Err(ReviewRefusal::StepOutdated);
        }
        let is_held = (baked(plan, rollout, at)?.manual && !rollout.is_released) || rollout.is_paused;
        if is_held { Err(ReviewRefusal::StageHeld) } else { Ok(()) }
    }

    fn stepped(&self, step: RolloutStep) -> Event {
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
        let mut schemas = BTreeSet::new();
        for event in planned {
            match event {
                Event::ConfigPut(new) => {
                    schemas.extend(new.near.iter().chain(new.schema.iter().map(|one| &one.name)).cloned());
                }
                Event::ConfigDeleted(gone) => schemas.extend(gone.near.iter().cloned()),
                _ => {}
            }
        }
        Ok(vec![request.stepped(RolloutStep::Started { schemas })])
    }

    /// Adds the events that abort a rollout and open its alert.
    pub(crate) fn abort(&self, request: &ChangeRequest, reason: Message, events: &mut Vec<Event>) {
        let cause = if reason.is_empty() { String::new() } else { format!(": {}", reason.as_str()) };
        let message = format!("the rollout of change request {} was aborted{cause}", request.id.number);
        let environment = request.environments.first().filter(|_| request.environments.len() == 1).cloned();
        let cause = AlertCause {
            change: Some(request.id.number),
            ..AlertCause::new(AlertKind::RolloutAborted, environment, message)
        };
        events.push(request.closed(Ending::Aborted, reason));
        self.state.add_alerts(events, &request.id.project, &self.proposal.actor, vec![cause]);
    }
}
