//! Which kind of step comes next.

use super::wave::next_wave;
use crate::judging::StageEvidence;
use crate::observations::{RefusedStep, RolloutMoment};
use crate::thresholds::stages::RETRY_PAUSE;
use crate::time::SteadyTime;
use crate::verdict::Blocker;
use domain::{CohortWave, StartStep};

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum NextStep {
    /// Changes the cohort, begins the next stage, or both.
    Admit(Box<CohortWave>),
    /// Makes the change the stable config, after the last stage.
    Apply,
    /// The same before the first stage.
    SkipBakes,
    /// Lets the guard wait for a process that starts with the change, or watch one.
    AwaitStart(StartStep),
    PassGuard,
}

/// What the leader remembers about the steps of the present stage.
#[derive(Debug, Default)]
pub(crate) struct StepMemory {
    last_wave: SteadyTime,
    refused: Option<RefusedStep>,
}

impl StepMemory {
    pub(crate) fn new(now: SteadyTime) -> Self {
        Self { last_wave: now, ..Self::default() }
    }

    pub(crate) fn observe(&mut self, refused: Option<RefusedStep>) {
        self.refused = refused.or(self.refused);
    }

    pub(crate) fn record_wave(&mut self, now: SteadyTime) {
        self.last_wave = now;
    }

    pub(crate) fn recent_refusal(&self, now: SteadyTime) -> Option<Blocker> {
        self.refused.filter(|refused| now.since(refused.at) < RETRY_PAUSE).map(|refused| refused.cause)
    }

    pub(crate) fn choose(&self, evidence: &StageEvidence<'_>, has_passed: bool) -> Option<NextStep> {
        let moment = evidence.moment;
        let RolloutMoment { request, plan, rollout, wall_time, .. } = *moment;
        if let Some(guard) = request.guard() {
            return (has_passed && guard.ends_at <= wall_time).then_some(NextStep::PassGuard);
        }

        let skips_bake = evidence.skips_bake();
        let has_ended =
            has_passed && request.require_stage_ended(rollout.stepped, wall_time, skips_bake).is_ok();
        let is_last = rollout.stages.len() == plan.stages.len();
        let next_stage = (has_ended && !is_last).then_some(rollout.stages.len());

        // Until the cohort is open, the change would reach the remaining instances all at once.
        if has_ended && is_last && (moment.is_cohort_open() || evidence.is_untested()) {
            return Some(NextStep::Apply);
        }

        let wave = next_wave(evidence, next_stage.unwrap_or(moment.stage_index()), self.last_wave)?;
        Some(NextStep::Admit(Box::new(CohortWave { skips_bake: skips_bake && next_stage.is_some(), ..wave })))
    }
}
