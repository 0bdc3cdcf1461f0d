//! Combines the verdicts on the service groups, the metric checks and the timeout into the verdict on a stage or a guard.

use super::empty_cohort::empty_cohort;
use super::evidence::StageEvidence;
use super::failed_instances::GroupFailures;
use super::group_verdict::GroupVerdict;
use super::metric_checks::CheckMemory;
use super::timeout::WaitMemory;
use crate::time::{SteadyTime, seconds};
use crate::verdict::{AbortReason, HoldReason, Obstacle, StageVerdict, StageWait};
use domain::{CohortTag, StopCode};

#[derive(Debug)]
pub(crate) struct StageJudgement {
    pub(crate) verdict: StageVerdict,
    pub(crate) times: StageTimes,
    /// The instances that the stage goes on without from now on.
    pub(crate) tolerated: Vec<CohortTag>,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct StageTimes {
    /// The end of the bake or the guard; `None` until every service group bakes.
    pub bake_end: Option<SteadyTime>,
    /// When the present wait times out.
    pub deadline: Option<SteadyTime>,
    /// If something looks like a failure: the earliest time at which that can abort the rollout. It may be in the past,
    /// and it decides nothing.
    pub earliest_abort: Option<SteadyTime>,
}

/// `watched_since` is when this leader first saw the stage.
pub(crate) fn judge_stage(
    evidence: &StageEvidence<'_>,
    watched_since: SteadyTime,
    checks: &[CheckMemory],
    waits: &mut WaitMemory,
) -> StageJudgement {
    let moment = evidence.moment;
    let bake_end = bake_end(evidence, watched_since);
    let is_bake_over = bake_end.is_some_and(|end| end <= moment.now);
    let abort = |reason| StageJudgement {
        verdict: StageVerdict::Abort(reason),
        times: StageTimes { bake_end, ..StageTimes::default() },
        tolerated: Vec::new(),
    };

    let failures =
        evidence.groups.iter().fold(GroupFailures::default(), |sum, group| sum.plus(&group.failures));
    let failure = failures
        .abort_at(moment.plan.abort_after_failures, waits.tolerated())
        .or_else(|| failed_group(evidence))
        .or_else(|| checks.iter().find_map(CheckMemory::failure));
    if let Some(reason) = failure {
        return abort(hang_behind(&reason, evidence).unwrap_or(reason));
    }

    let wait = wait_for_groups(evidence).or_else(|| wait_of_stage(evidence, checks, bake_end));
    waits.update_deadline(wait.as_ref().map(|wait| &wait.obstacle), is_bake_over, evidence);

    let mut tolerated = Vec::new();
    if let Some(wait) = &wait
        && waits.deadline().is_some_and(|deadline| deadline <= moment.now)
    {
        match waits.tolerate(&wait.obstacle, failures.count, moment) {
            Some(instances) => tolerated = instances,
            None => return abort(AbortReason::Timeout(wait.clone())),
        }
    }

    let group_aborts = evidence.groups.iter().filter_map(|group| group.earliest_abort);
    let check_aborts = checks.iter().filter_map(|check| check.earliest_abort(bake_end));
    StageJudgement {
        verdict: hold_reason(evidence, wait, is_bake_over).map_or(StageVerdict::Pass, StageVerdict::Hold),
        times: StageTimes {
            bake_end,
            deadline: waits.deadline(),
            earliest_abort: group_aborts.chain(check_aborts).min(),
        },
        tolerated,
    }
}

/// The end of the last bake of a service group. A stage without any still bakes, for its metric checks.
fn bake_end(evidence: &StageEvidence<'_>, watched_since: SteadyTime) -> Option<SteadyTime> {
    let moment = evidence.moment;
    if moment.is_before_first_stage() || empty_cohort(evidence).is_some() {
        return None;
    }
    if moment.is_guard() {
        return Some(moment.guard_end());
    }

    let earliest = watched_since + seconds(moment.stage().bake_seconds);
    let mut tested = evidence.groups.iter().filter(|group| group.verdict != GroupVerdict::Untested);
    tested.try_fold(earliest, |latest, group| Some(latest.max(group.bake_end?)))
}

/// Rule `hang_explains`: hung requests also count as slow, and a probe ends a hung process. If such a rule aborts the
/// rollout first, the hang is still the reason.
fn hang_behind(reason: &AbortReason, evidence: &StageEvidence<'_>) -> Option<AbortReason> {
    const CONSEQUENCES: [StopCode; 7] = [
        StopCode::Slowdown,
        StopCode::Crashed,
        StopCode::Lost,
        StopCode::RestartLoop,
        StopCode::RepeatedBakes,
        StopCode::RepeatedExits,
        StopCode::TooManyReplacements,
    ];

    let mut failed = evidence
        .groups
        .iter()
        .filter(|group| matches!(group.verdict, GroupVerdict::Failed(_)) || group.failures.count > 0);
    failed.find_map(|group| group.hang.clone()).filter(|_| CONSEQUENCES.contains(&reason.code()))
}

fn failed_group(evidence: &StageEvidence<'_>) -> Option<AbortReason> {
    evidence.verdicts().find_map(|verdict| {
        if let GroupVerdict::Failed(reason) = verdict { Some(reason.clone()) } else { None }
    })
}

/// A suspicion is the most serious obstacle, and the need for another instance the least.
fn wait_for_groups(evidence: &StageEvidence<'_>) -> Option<StageWait> {
    let mut suspicions = Vec::new();
    let mut others = Vec::new();
    for verdict in evidence.verdicts() {
        if let GroupVerdict::Suspicious(obstacle) = verdict {
            suspicions.push(obstacle);
        } else if let GroupVerdict::Waiting(obstacle) = verdict {
            others.push(obstacle);
        }
    }
    suspicions.sort_by_key(|obstacle| {
        (!matches!(obstacle, Obstacle::SharedFailure { .. }), obstacle.has_own_limit())
    });
    others.sort_by_key(|obstacle| (obstacle.has_own_limit(), obstacle.needs_admission()));

    let mut obstacles = suspicions.into_iter().chain(others);
    Some(StageWait { obstacle: obstacles.next()?.clone(), has_other_groups: obstacles.next().is_some() })
}

fn wait_of_stage(
    evidence: &StageEvidence<'_>,
    checks: &[CheckMemory],
    bake_end: Option<SteadyTime>,
) -> Option<StageWait> {
    let now = evidence.moment.now;
    let obstacle = match bake_end {
        None => Obstacle::EmptyCohort(empty_cohort(evidence)?),
        Some(end) if end <= now && lacks_signals(evidence) => Obstacle::NoSignals,
        Some(end) => checks.iter().find_map(|check| check.obstacle(end, now))?,
    };
    Some(StageWait { obstacle, has_other_groups: false })
}

/// Rule `events_need_signals`: if the plan demands events, some instance must have a signal.
fn lacks_signals(evidence: &StageEvidence<'_>) -> bool {
    let moment = evidence.moment;
    let demands_events =
        moment.plan.judges_signals() && moment.plan.min_events.is_some_and(|events| events > 0);

    demands_events
        && !moment.is_guard()
        && !evidence.is_untested()
        && !evidence.groups.iter().any(|group| group.has_signals)
}

/// Rule `held_stage`: a stage passes when nothing holds it. Failures are judged before this, so they also abort a paused
/// or a manual stage.
fn hold_reason(
    evidence: &StageEvidence<'_>,
    wait: Option<StageWait>,
    is_bake_over: bool,
) -> Option<HoldReason> {
    let moment = evidence.moment;
    let is_baking = !is_bake_over || evidence.any_group_is(&GroupVerdict::Baking);

    if moment.rollout.is_paused {
        Some(HoldReason::Paused)
    } else if let Some(wait) = wait {
        Some(HoldReason::Waiting(wait))
    } else if evidence.leader.may_lack_instances {
        Some(HoldReason::NewLeader)
    } else if moment.is_before_first_stage() || evidence.any_group_is(&GroupVerdict::Admitting) {
        Some(HoldReason::Admitting)
    } else if moment.is_guard() {
        is_baking.then_some(HoldReason::Guarding)
    } else if !is_bake_over {
        Some(if evidence.is_untested() { HoldReason::BakingUntested } else { HoldReason::Baking })
    } else if is_baking {
        Some(HoldReason::ConfirmingBake)
    } else {
        (moment.stage().manual && !moment.rollout.is_released).then_some(HoldReason::Manual)
    }
}
