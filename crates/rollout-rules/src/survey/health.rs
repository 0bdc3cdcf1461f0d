//! What the reports of an instance show to be wrong with it, apart from any rollout.

use crate::observations::{EndKind, InstanceHistory, ProcessSpan};
use crate::thresholds::instances::{LOOP_LIFE_OF_ONE_CRASH, LOOP_LIFE_OF_TWO_CRASHES, OVERDUE, STUCK_AFTER};
use crate::time::SteadyTime;
use domain::Sickness;

/// Why the instance is unhealthy now.
pub(super) fn symptom(instance: &InstanceHistory, now: SteadyTime) -> Option<Sickness> {
    let latest = &instance.latest;
    if is_in_crash_loop(instance)
        || (latest.report.vitals.crash.is_some() && !instance.process().holds_a_candidate())
    {
        Some(Sickness::Restarting)
    } else if latest.report.is_failing() || !latest.report.rejected.is_empty() {
        Some(Sickness::Failing)
    } else if latest.has_left {
        None
    } else if latest.silent >= OVERDUE {
        Some(Sickness::Silent)
    } else if latest.is_duplicate {
        Some(Sickness::Duplicate)
    } else if instance.process().starting_since.is_some_and(|start| now.since(start) >= STUCK_AFTER) {
        Some(Sickness::Stuck)
    } else {
        None
    }
}

/// Whether it works with the config before one that it rejects or that has harmed it. It is unhealthy, yet a restart takes
/// it away.
pub(crate) fn serves_earlier_configs(instance: &InstanceHistory) -> bool {
    is_serving(instance) && (instance.is_victim() || !instance.report().rejected.is_empty())
}

/// Whether it still counts as restarting, but serves now.
pub(crate) fn has_recovered(instance: &InstanceHistory) -> bool {
    is_serving(instance) && is_in_crash_loop(instance)
}

fn is_serving(instance: &InstanceHistory) -> bool {
    instance.is_present() && instance.report().is_ready()
}

/// Whether its processes crash young, and the present one has not lived twice as long as the last.
fn is_in_crash_loop(instance: &InstanceHistory) -> bool {
    let life = |process: &ProcessSpan| process.last_report.since(process.began);
    // A crash with a candidate counts against that rollout instead.
    let has_crashed = |process: &&ProcessSpan| {
        process.end.is_some_and(|end| end.kind != EndKind::Shutdown) && !process.holds_a_candidate()
    };

    let mut lives = instance.processes.iter().rev().skip(1).take_while(has_crashed).map(life);
    let Some(last_life) = lives.next() else { return false };

    let is_loop = last_life < LOOP_LIFE_OF_ONE_CRASH
        || lives.next().is_some_and(|life_before| life_before.max(last_life) < LOOP_LIFE_OF_TWO_CRASHES);
    is_loop && life(instance.process()) < 2 * last_life + OVERDUE
}
