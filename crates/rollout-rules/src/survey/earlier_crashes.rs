//! Whether an instance has crashed shortly before it got the candidate.

use crate::observations::{EndKind, InstanceHistory, RolloutMoment};
use crate::thresholds::instances::OWN_CRASH_LEAD;
use crate::time::SteadyTime;

/// Whether a process has crashed lately without any candidate, and was replaced before the instance was admitted.
pub(super) fn has_crashed_before(
    instance: &InstanceHistory,
    admitted: Option<SteadyTime>,
    moment: &RolloutMoment<'_>,
) -> bool {
    // A minimal client does not name the candidate that makes it crash.
    if instance.report().is_minimal_client() || !moment.rules.excuses_own_crashes() {
        return false;
    }

    instance.processes.iter().zip(&instance.processes[1..]).any(|(process, successor)| {
        process.end.is_some_and(|end| is_crash(end.kind) && end.at + OWN_CRASH_LEAD >= moment.rollout_began())
            && !process.holds_a_candidate()
            && admitted.is_none_or(|at| successor.began <= at)
    })
}

pub(super) fn is_crash(kind: EndKind) -> bool {
    matches!(kind, EndKind::CrashAndRestart | EndKind::Silence)
}
