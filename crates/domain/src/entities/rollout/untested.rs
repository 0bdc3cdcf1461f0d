//! Rollouts and guards that have nothing to test. Only the leader can tell, so its findings say so.

use super::findings::UntestedGuard;
use crate::{ChangeRequest, ReviewRefusal, Revision, RolloutPlan, State, Timestamp, UntestedRule};

impl RolloutPlan {
    /// Metric checks and people can judge a change that no instance reads.
    pub fn may_skip_bakes(&self) -> bool {
        self.checks.is_empty()
            && self.stages.iter().all(|stage| !stage.manual)
            && self.untested != Some(UntestedRule::Refuse)
    }
}

impl ChangeRequest {
    /// Whether it was applied without stages, because no instance read it.
    pub fn has_skipped_bakes(&self) -> bool {
        self.rollout.as_ref().is_some_and(|rollout| {
            // The end of a guard replaces the findings.
            rollout.findings.as_ref().is_some_and(|findings| findings.skipped_bakes)
                || (rollout.guard.is_some() && rollout.stages.is_empty())
        })
    }

    pub fn untested_guard(&self) -> Option<UntestedGuard> {
        self.rollout.as_ref()?.findings.as_ref()?.untested_guard
    }
}

impl State {
    /// Whether the request has the rules of automatic policies, and only such policies demand its stages now.
    pub fn is_automatic(&self, request: &ChangeRequest, at: Timestamp) -> bool {
        request.era().may_be_automatic() && self.impact_of_change(request, at).is_automatic
    }

    /// Checks what the state knows about skipping the bakes. `after` is the revision of the last step.
    pub(crate) fn require_skippable(
        &self,
        request: &ChangeRequest,
        after: Revision,
        at: Timestamp,
    ) -> Result<(), ReviewRefusal> {
        let (plan, rollout) = request.require_rolling(at)?;

        // Once a stage has begun, the change itself may be the reason why its readers are gone.
        if after != rollout.stepped || !rollout.stages.is_empty() {
            return Err(ReviewRefusal::StepOutdated);
        }
        let is_allowed = !rollout.is_paused && plan.may_skip_bakes() && self.is_automatic(request, at);
        if is_allowed { Ok(()) } else { Err(ReviewRefusal::StageHeld) }
    }
}
