//! The controller's decision about one stage: a pure function of the plan, the cohort, the checks and the time.

use crate::cohorts::{CohortStatus, RolloutPhase};
use domain::{CohortStanding, MetricResult, MetricVerdict, Rollout, RolloutPlan};
use std::time::Duration;

/// A check aborts the rollout when it fails this often in a row.
const FAILURES_IN_A_ROW: u32 = 3;
/// Maximum number of instances that a sentence names.
const NAMED_MAX: usize = 3;

/// What this leader has seen of the present stage, as uptimes. A new leader starts without any of it.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(super) struct StageClocks {
    /// When the bake ends. It begins when the whole cohort runs the candidate.
    pub(super) bake_end: Option<Duration>,
    /// When the rollout aborts, unless the stage stops waiting.
    pub(super) deadline: Option<Duration>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Judgement {
    /// With the reason.
    Abort(String),
    /// With a sentence for users.
    Hold(RolloutPhase, String),
    Pass,
}

/// What this leader has measured for one check in the present stage.
#[derive(Clone, Debug)]
pub(super) struct Measurements {
    pub(super) last: MetricResult,
    /// The uptime at which the query of `last` began.
    pub(super) began: Duration,
    /// The results within the bounds, and outside them. One without data is neither.
    pub(super) passed: u32,
    pub(super) failed: u32,
}

pub(super) fn judge(
    plan: &RolloutPlan,
    rollout: &Rollout,
    status: &CohortStatus,
    checks: &[Measurements],
    now: Duration,
    clocks: &mut StageClocks,
) -> Judgement {
    if let Some(reason) = failure(plan, status, checks) {
        return Judgement::Abort(reason);
    }
    let present = rollout.stages.iter().zip(&plan.stages).next_back();
    let missing = missing_instances(status, present.map_or(0, |(begun, _)| begun.expected));
    let bake = Duration::from_secs(present.map_or(0, |(_, stage)| stage.bake_seconds.into()));
    if status.counts.applied == 0 {
        clocks.bake_end = None;
    } else if missing.is_none() {
        clocks.bake_end.get_or_insert(now + bake);
    }
    let baked = clocks.bake_end.filter(|end| *end <= now);
    let awaited = missing.or_else(|| checks.iter().find_map(|check| missing_result(check, baked)));
    let is_idle = rollout.is_paused && status.counts.applied + status.counts.pending == 0;
    let timeout = Duration::from_secs(plan.timeout_seconds.into());
    clocks.deadline = (awaited.is_some() && !is_idle).then(|| clocks.deadline.unwrap_or(now + timeout));
    let hold = |phase, text: &str| Judgement::Hold(phase, text.to_owned());
    match awaited {
        Some(awaited) if clocks.deadline.is_some_and(|deadline| deadline <= now) => {
            Judgement::Abort(format!("the stage waited {} s for {awaited}", plan.timeout_seconds))
        }
        _ if rollout.is_paused => hold(RolloutPhase::Paused, "It is paused. A failure still aborts it."),
        Some(awaited) => hold(RolloutPhase::Waiting, &format!("It waits for {awaited}.")),
        None if baked.is_none() => {
            hold(RolloutPhase::Baking, "The cohort runs the change, and the stage bakes.")
        }
        None if present.is_some_and(|(_, stage)| stage.manual) && !rollout.is_released => {
            hold(RolloutPhase::Manual, "The stage is healthy, and waits for somebody to advance it.")
        }
        None => Judgement::Pass,
    }
}

/// The number of instances with this standing, and the first few.
fn named(status: &CohortStatus, standing: CohortStanding) -> Option<(String, String)> {
    let all = || status.members.iter().filter(|one| one.standing == standing);
    let names: Vec<&str> = all().take(NAMED_MAX).map(|one| one.name.as_str()).collect();
    let more = if all().count() > NAMED_MAX { ", …" } else { "" };
    (!names.is_empty()).then(|| (instances(all().count()), format!("{}{more}", names.join(", "))))
}

fn instances(count: usize) -> String {
    format!("{count} instance{}", if count == 1 { "" } else { "s" })
}

fn failure(plan: &RolloutPlan, status: &CohortStatus, checks: &[Measurements]) -> Option<String> {
    let excused = if status.is_outage { status.counts.lost } else { 0 };
    if status.counts.failed() - excused >= plan.abort_after_failures {
        let kinds = [
            (CohortStanding::Rejected, "rejected the change"),
            (CohortStanding::Restarted, "restarted without a goodbye"),
            (CohortStanding::Lost, "went silent"),
        ];
        let sentence = |(standing, did): (_, &str)| {
            named(status, standing).map(|(count, names)| format!("{count} {did}: {names}"))
        };
        return Some(kinds.into_iter().filter_map(sentence).collect::<Vec<_>>().join("; "));
    }
    let failed =
        checks.iter().map(|check| &check.last).find(|result| result.failures >= FAILURES_IN_A_ROW)?;
    let value = failed.value.map_or_else(|| "infinite".to_owned(), |value| format!("{:?}", value.get()));
    Some(format!(
        "check {} failed {FAILURES_IN_A_ROW} times in a row; its last value was {value}",
        failed.name
    ))
}

/// The instances that the stage waits for. Silence is never success, and an empty cohort never passes.
fn missing_instances(status: &CohortStatus, expected: u32) -> Option<String> {
    let counts = status.counts;
    let unaccounted = expected.saturating_sub(counts.applied + counts.failed() + status.gone);
    if status.is_outage && counts.lost > 0 {
        Some("lost instances to return; instances outside the cohort are silent too".to_owned())
    } else if let Some((count, names)) = named(status, CohortStanding::Pending) {
        Some(format!("{count} to report the change as applied: {names}"))
    } else if counts.failed() >= counts.applied.max(1) {
        Some(format!(
            "most of the cohort to run the change; {} of {} failed",
            counts.failed(),
            counts.failed() + counts.applied
        ))
    } else if counts.applied == 0 || expected == 0 {
        Some(
            "an instance: the cohort is empty, because none with the labels of the stage reports and reads a changed key"
                .to_owned(),
        )
    } else {
        (unaccounted > 0)
            .then(|| format!("{} of the cohort to report again", instances(unaccounted as usize)))
    }
}

/// What the stage waits for from a check. Once it has baked, only a query from after the bake lets it pass.
fn missing_result(check: &Measurements, baked: Option<Duration>) -> Option<String> {
    let Measurements { last, began, passed, failed } = check;
    let name = &last.name;
    let total = passed + failed;
    match &last.verdict {
        MetricVerdict::Passing | MetricVerdict::Failing if *passed > 0 && failed * 3 >= total => {
            Some(format!(
                "check {name} to fail less than a third of the time; it failed {failed} of {total} times"
            ))
        }
        MetricVerdict::Passing if baked.is_none_or(|end| end <= *began) => None,
        MetricVerdict::Passing | MetricVerdict::Pending => Some(format!("a result of check {name}")),
        MetricVerdict::Failing => Some(format!("check {name} to pass")),
        MetricVerdict::NoData(cause) => Some(format!("data from check {name}: {cause}")),
    }
}
