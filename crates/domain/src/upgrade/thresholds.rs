//! The rollouts of format 3, whose cohort is every instance with a [rank](Rollout::rank) below a threshold.
//!
//! No leader drives such a rollout any more. It keeps its cohort until format 7 is activated, and then starts again with
//! its approvals and a cohort of named members.

use crate::{
    ChangeRequest, Event, InstanceName, Labels, ReviewRefusal, Revision, Rollout, RolloutPlan, RolloutStep,
    StageStart, State, Timestamp,
};
use serde::{Deserialize, Serialize};

/// Begins the next stage, or widens the cohort of the present one.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct CohortPlacement {
    /// The revision of the step before.
    pub after: Revision,
    /// The index of the stage.
    pub stage: usize,
    pub threshold: u64,
    pub expected: u32,
}

impl CohortPlacement {
    pub(crate) fn step(self, request: &ChangeRequest, at: Timestamp) -> Result<RolloutStep, ReviewRefusal> {
        let Self { after, stage, threshold, expected } = self;
        let (plan, rollout) = request.require_rolling(at)?;
        let is_wider = rollout.stages.get(stage).is_some_and(|begun| begun.threshold <= threshold);
        let is_in_order = stage == rollout.stages.len() || (stage + 1 == rollout.stages.len() && is_wider);
        if after != rollout.stepped || !is_in_order || stage >= plan.stages.len() || rollout.cohort.is_some()
        {
            return Err(ReviewRefusal::StepOutdated);
        }

        if rollout.is_paused {
            return Err(ReviewRefusal::StageHeld);
        }
        if stage > 0 && stage == rollout.stages.len() {
            request.require_stage_ended(after, at, false)?;
        }

        let threshold = if plan.stages[stage].percent == 100 { u64::MAX } else { threshold };
        Ok(RolloutStep::Placed { stage, start: StageStart { threshold, expected, at } })
    }
}

impl Rollout {
    /// Whether the threshold of a stage covers the instance.
    pub(crate) fn has_by_threshold(&self, plan: &RolloutPlan, name: &InstanceName, labels: &Labels) -> bool {
        let rank = Self::rank(self.revision, name);
        self.stages
            .iter()
            .zip(&plan.stages)
            .any(|(begun, stage)| rank < begun.threshold && stage.selects(labels))
    }
}

impl ChangeRequest {
    /// Whether its rollout cannot go on before the newest format version is active. It can still be aborted.
    pub fn awaits_upgrade(&self) -> bool {
        let has_thresholds = |rollout: &Rollout| rollout.cohort.is_none() && !rollout.stages.is_empty();
        self.is_rolling() && self.rollout.as_deref().is_some_and(has_thresholds)
    }
}

impl State {
    /// The events that take every rollout with thresholds back to its start.
    pub(crate) fn threshold_restarts(&self) -> impl Iterator<Item = Event> + '_ {
        let waiting = self.rollouts().filter(|request| request.awaits_upgrade());
        waiting.map(|request| request.stepped(RolloutStep::Restarted))
    }
}
