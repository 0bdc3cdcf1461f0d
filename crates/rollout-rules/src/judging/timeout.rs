//! Ends every wait: with an abort, or by going on without the instances that did not answer.

use super::evidence::StageEvidence;
use super::group_verdict::GroupVerdict;
use crate::observations::RolloutMoment;
use crate::time::{SteadyTime, seconds};
use crate::verdict::Obstacle;
use domain::CohortTag;

#[derive(Debug, Default)]
pub(crate) struct WaitMemory {
    deadline: Option<SteadyTime>,
    /// The largest size of the cohort in this stage.
    largest_cohort: usize,
    /// The instances that the rollout has gone on without, in all its stages.
    tolerated: usize,
    /// Those that the present decision has added.
    newly_tolerated: Vec<CohortTag>,
}

impl WaitMemory {
    pub(crate) fn begin_stage(&mut self) {
        *self = Self { tolerated: self.tolerated, ..Self::default() };
    }

    pub(super) fn deadline(&self) -> Option<SteadyTime> {
        self.deadline
    }

    pub(super) fn tolerated(&self) -> usize {
        self.tolerated
    }

    pub(super) fn take_newly_tolerated(&mut self) -> Vec<CohortTag> {
        std::mem::take(&mut self.newly_tolerated)
    }

    /// Rule `timeout`: a stage may wait for `timeout_seconds` without a break, even if the obstacle changes meanwhile.
    /// The time starts again with each wave that enlarges the cohort. It also runs during a pause, unless the pause itself
    /// prolongs the wait.
    pub(super) fn update_deadline(
        &mut self,
        obstacle: Option<&Obstacle>,
        is_bake_over: bool,
        evidence: &StageEvidence<'_>,
    ) {
        let moment = evidence.moment;
        let cohort_size = moment.cohort().map_or(0, |cohort| cohort.members.len());
        if cohort_size > self.largest_cohort {
            self.largest_cohort = cohort_size;
            self.deadline = None;
        }

        let is_paused = moment.rollout.is_paused;
        // A bake never begins if each instance leaves before it has applied the change.
        let is_overdue =
            moment.now.since(moment.stage_began) > seconds(moment.stage().bake_seconds) + moment.timeout();
        let is_replacing =
            (is_bake_over || is_overdue) && !is_paused && evidence.any_group_is(&GroupVerdict::Admitting);
        self.deadline = match obstacle {
            // These two waits are not the fault of the change.
            Some(_) if evidence.leader.may_lack_instances => None,
            Some(obstacle) if is_paused && obstacle.needs_admission() => None,
            Some(obstacle) if obstacle.has_own_limit() => None,
            Some(_) => self.deadline.or(Some(moment.now + moment.timeout())),
            // After the bake, a replacement is no break, or instances that keep leaving would hold the stage for ever.
            None if is_replacing => self.deadline,
            None => None,
        };
    }

    /// Rule `tolerated_instances`: at the timeout, each healthy instance that has not answered is one failed instance. If
    /// the plan tolerates so many, the stage goes on without them. They count as stuck from then on, and as failed in all
    /// later stages under this leader.
    ///
    /// Returns false if the rollout must abort.
    pub(super) fn tolerate(
        &mut self,
        obstacle: &Obstacle,
        other_failures: usize,
        moment: &RolloutMoment<'_>,
    ) -> bool {
        let (Obstacle::NotApplied(awaited) | Obstacle::NoHealthReport(awaited)) = obstacle else {
            return false;
        };
        let failures = other_failures + self.tolerated + awaited.healthy.len();
        if awaited.healthy.is_empty() || failures >= moment.plan.abort_after_failures as usize {
            return false;
        }

        self.tolerated += awaited.healthy.len();
        self.deadline = None;
        self.newly_tolerated.clone_from(&awaited.healthy);
        true
    }
}
