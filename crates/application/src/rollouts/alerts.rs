//! Keeps the alerts about a held rollout up to date. The end of the rollout or its guard also resolves them.

use domain::{AlertCommand, AlertKind, State};
use rollout_rules::{HoldReason, Obstacle, RolloutMoment, StageVerdict, SteadyTime};
use std::time::Duration;

/// Another obstacle may hide the failure for a moment, and a new leader must first count events.
const RESOLVED_AFTER: Duration = Duration::from_mins(1);

#[derive(Default)]
pub(super) struct SharedFailureAlert {
    /// The time of the last such verdict, or else of this leader's first verdict.
    seen_at: Option<SteadyTime>,
}

impl SharedFailureAlert {
    /// The command that brings the alert up to date.
    pub(super) fn follow(
        &mut self,
        verdict: &StageVerdict,
        state: &State,
        moment: &RolloutMoment<'_>,
    ) -> Option<AlertCommand> {
        let obstacle = match verdict {
            StageVerdict::Hold(HoldReason::Waiting(wait)) => Some(&wait.obstacle),
            _ => None,
        };
        let is_present = obstacle.is_some_and(Obstacle::needs_attention);
        if is_present {
            self.seen_at = Some(moment.now);
        }
        let absent_for = moment.now.since(*self.seen_at.get_or_insert(moment.now));

        let cause = match state.rollout_alert(&moment.request.id, AlertKind::SharedFailure) {
            None if matches!(obstacle, Some(Obstacle::SharedFailure(_))) => {
                moment.request.shared_failure_cause()
            }
            None if is_present => moment
                .request
                .unexplained_failure_cause(moment.unstaged_changes.last().map(|change| change.revision)),
            Some(alert) if absent_for >= RESOLVED_AFTER => alert.cause.clone(),
            _ => return None,
        };
        Some(AlertCommand::Warn { project: moment.request.id.project.clone(), cause, is_present })
    }
}

/// The command that opens the alert about a crash during the guard, unless it is open.
pub(super) fn guard_crash_alert(
    verdict: &StageVerdict,
    state: &State,
    moment: &RolloutMoment<'_>,
) -> Option<AlertCommand> {
    let StageVerdict::Hold(HoldReason::GuardingAfterCrash(instance)) = verdict else { return None };
    let request = moment.request;

    // Members of the previous release cannot read this kind of alert.
    (state.has_edits() && state.rollout_alert(&request.id, AlertKind::GuardCrash).is_none()).then(|| {
        AlertCommand::Warn {
            project: request.id.project.clone(),
            cause: request.guard_crash_cause(instance),
            is_present: true,
        }
    })
}
