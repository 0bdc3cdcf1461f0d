//! Finds out whether the replicated state would refuse the next step of a rollout, so that none is proposed in vain.

use domain::State;
use rollout_rules::{Blocker, RolloutMoment};

pub(super) fn blocker(state: &State, moment: &RolloutMoment<'_>) -> Option<Blocker> {
    if moment.is_guard() {
        return None;
    }

    let impact = state.impact_of_change(moment.request, moment.wall_time);
    if state.header().read_only {
        Some(Blocker::ReadOnly)
    } else if state.is_suspended(&moment.request.id.project) {
        Some(Blocker::Suspended)
    } else if impact.demands.iter().any(|demand| demand.freeze.is_some()) {
        Some(Blocker::Frozen)
    } else if impact.approvals_needed > 0 {
        Some(Blocker::ApprovalsMissing)
    } else {
        impact.refusal(true).map(|_| Blocker::PlanTooLoose)
    }
}
