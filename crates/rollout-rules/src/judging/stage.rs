//! Combines the verdicts on the service groups, the metric checks and the timeout into the verdict on a stage or a guard,
//! in the order of [`STAGE_RULES`].

use super::empty_cohort::empty_cohort;
use super::evidence::StageEvidence;
use super::failed_instances::GroupFailures;
use super::group_verdict::GroupVerdict;
use super::metric_checks::CheckMemory;
use super::newer_guards::{awaits_newer_rollout, judges_afresh};
use super::single_crash::{CrashMemory, ToleratedCrash};
use super::timeout::WaitMemory;
use crate::observations::RolloutMoment;
use crate::time::{SteadyTime, seconds};
use crate::verdict::StageVerdict::{Abort, Hold};
use crate::verdict::{AbortReason, CheckObstacle, HoldReason, Obstacle, StageVerdict, StageWait};
use domain::{CohortTag, StopCode};

/// The rules run from top to bottom, and the first finding is the verdict.
///
/// Rule `held_stage`: a stage passes when no rule finds anything. Failures and the timeout come first, so they also abort
/// a paused or a manual stage.
const STAGE_RULES: &[StageRule] = &[
    |facts, waits| failed_instances(facts, waits).map(Abort),
    |facts, _| failed_group(facts.evidence).map(Abort),
    |facts, _| facts.checks.iter().find_map(CheckMemory::failure).map(Abort),
    // Only this rule changes the memory, so the deadline stays as it is after a failure.
    |facts, waits| timeout(facts, waits).map(Abort),
    |facts, _| facts.evidence.moment.rollout.is_paused.then_some(Hold(HoldReason::Paused)),
    |facts, _| facts.wait.clone().map(HoldReason::Waiting).map(Hold),
    |facts, _| facts.evidence.leader.may_lack_instances.then_some(Hold(HoldReason::NewLeader)),
    |facts, _| is_admitting(facts.evidence).then_some(Hold(HoldReason::Admitting)),
    |facts, _| guards_after_crash(facts).map(Hold),
    |facts, _| unfinished_bake(facts).map(Hold),
    |facts, _| judges_afresh(facts.evidence).then_some(Hold(HoldReason::GuardingAfresh)),
    |facts, _| awaits_newer_rollout(facts.evidence).then_some(Hold(HoldReason::GuardingBesideRollout)),
    |facts, _| awaits_person(facts.evidence.moment).then_some(Hold(HoldReason::Manual)),
];

type StageRule = fn(&StageFacts<'_>, &mut WaitMemory) -> Option<StageVerdict>;

struct StageFacts<'a> {
    evidence: &'a StageEvidence<'a>,
    checks: &'a [CheckMemory],
    /// Of all service groups.
    failures: GroupFailures<'a>,
    /// The most serious obstacle of a service group, or else of the stage.
    wait: Option<StageWait>,
    is_bake_over: bool,
    crash: Option<ToleratedCrash>,
}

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
    crashes: &mut CrashMemory,
    waits: &mut WaitMemory,
) -> StageJudgement {
    let crash = crashes.tolerate(evidence);
    let bake_end = bake_end(evidence, watched_since).max(crash.as_ref().map(|crash| crash.guard_end));
    let failures =
        evidence.groups.iter().fold(GroupFailures::default(), |sum, group| sum.plus(&group.failures));
    let facts = StageFacts {
        evidence,
        checks,
        failures: if crash.is_some() { failures.without_crashes() } else { failures },
        wait: wait_for_groups(evidence).or_else(|| wait_of_stage(evidence, checks, bake_end)),
        is_bake_over: bake_end.is_some_and(|end| end <= evidence.moment.now),
        crash,
    };

    let verdict = STAGE_RULES.iter().find_map(|rule| rule(&facts, waits)).unwrap_or(StageVerdict::Pass);
    if let Abort(reason) = verdict {
        return StageJudgement {
            verdict: Abort(hang_behind(&reason, evidence).unwrap_or(reason)),
            times: StageTimes { bake_end, ..StageTimes::default() },
            tolerated: Vec::new(),
        };
    }

    let group_aborts = evidence.groups.iter().filter_map(|group| group.earliest_abort);
    let check_aborts = checks.iter().filter_map(|check| check.earliest_abort(bake_end));
    let earliest_abort = group_aborts.chain(check_aborts).min();
    StageJudgement {
        verdict,
        times: StageTimes { bake_end, deadline: waits.deadline(), earliest_abort },
        tolerated: waits.take_newly_tolerated(),
    }
}

fn failed_instances(facts: &StageFacts<'_>, waits: &WaitMemory) -> Option<AbortReason> {
    facts.failures.abort_at(facts.evidence.moment.plan.abort_after_failures, waits.tolerated())
}

fn failed_group(evidence: &StageEvidence<'_>) -> Option<AbortReason> {
    evidence.verdicts().find_map(|verdict| {
        if let GroupVerdict::Failed(reason) = verdict { Some(reason.clone()) } else { None }
    })
}

fn timeout(facts: &StageFacts<'_>, waits: &mut WaitMemory) -> Option<AbortReason> {
    let moment = facts.evidence.moment;
    waits.update_deadline(facts.wait.as_ref().map(|wait| &wait.obstacle), facts.is_bake_over, facts.evidence);

    let has_timed_out = waits.deadline().is_some_and(|deadline| deadline <= moment.now);
    let wait = facts.wait.as_ref().filter(|_| has_timed_out)?;
    let goes_on = waits.tolerate(&wait.obstacle, facts.failures.count, moment);
    (!goes_on).then(|| AbortReason::Timeout(wait.clone()))
}

fn is_admitting(evidence: &StageEvidence<'_>) -> bool {
    evidence.moment.is_before_first_stage() || evidence.any_group_is(&GroupVerdict::Admitting)
}

fn guards_after_crash(facts: &StageFacts<'_>) -> Option<HoldReason> {
    let crash = facts.crash.as_ref().filter(|_| !facts.is_bake_over)?;
    Some(HoldReason::GuardingAfterCrash(crash.instance.clone()))
}

fn unfinished_bake(facts: &StageFacts<'_>) -> Option<HoldReason> {
    let evidence = facts.evidence;
    if facts.is_bake_over && !evidence.any_group_is(&GroupVerdict::Baking) {
        None
    } else if evidence.moment.is_guard() && !facts.is_bake_over {
        Some(HoldReason::Guarding)
    } else if evidence.moment.is_guard() {
        Some(if judges_afresh(evidence) { HoldReason::GuardingAfresh } else { HoldReason::ConfirmingGuard })
    } else if facts.is_bake_over {
        Some(HoldReason::ConfirmingBake)
    } else if evidence.is_untested() {
        Some(HoldReason::BakingUntested)
    } else {
        Some(HoldReason::Baking)
    }
}

fn awaits_person(moment: &RolloutMoment<'_>) -> bool {
    !moment.is_guard() && moment.stage().manual && !moment.rollout.is_released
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

    let earliest =
        watched_since + seconds(if evidence.skips_bake() { 0 } else { moment.stage().bake_seconds });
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
    let is_consequence = CONSEQUENCES.contains(&reason.code())
        || matches!(reason, AbortReason::SharedFailure { .. } | AbortReason::StoppedJob(_));
    failed.find_map(|group| group.hang.clone()).filter(|_| is_consequence)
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
    suspicions.sort_by_key(|obstacle| (!obstacle.needs_attention(), obstacle.has_own_limit()));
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
        Some(end) => checks.iter().filter_map(|check| check.obstacle(end, now)).find(|obstacle| {
            !(matches!(obstacle, Obstacle::Check(_, CheckObstacle::NoData(_)))
                && evidence.moment.is_before_production())
        })?,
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
        && !moment.is_before_production()
        && !evidence.is_untested()
        && !evidence.groups.iter().any(|group| group.has_signals)
}
