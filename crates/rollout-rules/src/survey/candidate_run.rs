//! What the processes of an instance did with the change: when they took it, for how long they were healthy, and whether
//! they rejected it.

use super::membership::CohortMembership;
use crate::observations::{CandidateVerdict, InstanceHistory, ProcessSpan, RolloutMoment};
use crate::time::SteadyTime;
use std::time::Duration;

/// The time of one process with the change.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CandidateRun {
    pub(crate) began: SteadyTime,
    /// For how long it is known to have run well; `None` if it has not reported the candidate as applied.
    pub(crate) healthy_for: Option<Duration>,
    /// Whether the process was last heard before the rollout, and so may have ended without the candidate.
    pub(crate) is_uncertain: bool,
}

impl CandidateRun {
    /// `None` if the process ran only the earlier configs.
    pub(super) fn of(
        process: &ProcessSpan,
        instance: &InstanceHistory,
        membership: &CohortMembership,
        moment: &RolloutMoment<'_>,
    ) -> Option<Self> {
        // A process that reads the change at its start has only checked the candidate.
        if membership.start_role.is_some() {
            let began = process.began.max(moment.stage_began);
            let has_change =
                membership.admitted.is_some_and(|first| process.began >= first || process.end.is_none());
            return has_change.then_some(Self { began, healthy_for: None, is_uncertain: false });
        }

        if let Some(attempt) = process.attempts.get(&moment.candidate())
            && (attempt.is_held || moment.is_guard())
        {
            let healthy_for = attempt.applied.and_then(|applied| {
                attempt.proven_ms.map(Duration::from_millis).or(process.alive_until.checked_since(applied))
            });
            return Some(Self { began: attempt.took, healthy_for, is_uncertain: false });
        }

        // During a guard, the change is the stable config of every process.
        if moment.is_guard() && process.last_report >= moment.stage_began {
            let began = process.began.max(moment.stage_began);
            return Some(Self { began, healthy_for: None, is_uncertain: false });
        }

        // A minimal client names a candidate only after it has survived it. So its place in the cohort must do.
        let admitted = match membership.former {
            Some(place) if process.last_report <= place.removed => place.admitted,
            _ => membership.admitted.filter(|_| membership.unhealthy.is_none())?,
        };
        let may_have_taken =
            instance.report().is_minimal_client() && process.end.is_none_or(|end| end.at >= admitted);
        may_have_taken.then(|| Self {
            began: admitted.max(process.began),
            healthy_for: (!moment.rules.needs_proof_of_health()).then_some(Duration::MAX),
            is_uncertain: process.alive_until < moment.rollout_began(),
        })
    }
}

/// The time up to which the instance is known to have been healthy with the change. `None` unless its latest report says
/// that it runs the change, and is ready.
pub(super) fn healthy_until(instance: &InstanceHistory, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
    let report = instance.report();
    let runs_change = report.changes.get(&moment.candidate()) == Some(&CandidateVerdict::Applied)
        || moment.request.end.as_ref().is_some_and(|end| report.applied >= end.revision);
    let runs_well = (runs_change && report.is_ready()) || !moment.rules.needs_proof_of_health();
    if !runs_well {
        return None;
    }

    // A process whose health check hangs keeps reporting, so the last successful check counts.
    let process = instance.process();
    let attempt = process.attempts.get(&moment.candidate()).filter(|attempt| attempt.is_held);
    let last_check =
        attempt.and_then(|attempt| Some(attempt.took + Duration::from_millis(attempt.proven_ms?)));
    Some(last_check.map_or(process.last_report, |checked| checked.min(process.last_report)))
}

/// The words of an instance of the cohort that has rejected the change, or has failed its health check with it. They may
/// be empty.
pub(super) fn rejection<'a>(
    instance: &'a InstanceHistory,
    membership: &CohortMembership,
    moment: &RolloutMoment<'_>,
) -> Option<&'a str> {
    let admitted = membership.admitted?;
    if membership.start_role.is_some() {
        // Earlier processes have failed with the earlier value. A start that fails is a crash, whatever it blames.
        let is_stuck =
            instance.process().starting_since.is_some_and(|at| moment.now.since(at) >= moment.timeout());
        let counts = membership.unhealthy.is_none() && instance.report().vitals.crash.is_none();
        return present_failure(instance, moment)
            .or(is_stuck.then_some("it did not finish its start"))
            .filter(|_| counts);
    }
    if moment.has_given_inverse_to(instance.tag) {
        // What it says about the candidate concerns the earlier documents.
        let holds_inverse = instance.report().candidates().any(|number| number == moment.candidate());
        return present_failure(instance, moment)
            .filter(|_| !holds_inverse && membership.unhealthy.is_none());
    }
    if let Some(CandidateVerdict::Rejected(words)) = instance.report().changes.get(&moment.candidate()) {
        return Some(words);
    }

    let was_healthy = membership.unhealthy.is_none();
    if was_healthy
        && instance.process().last_report >= admitted
        && let Some(words) = present_failure(instance, moment)
    {
        return Some(words);
    }

    // A later report or a restart does not erase a failure.
    let mut attempts = instance.attempts_of(moment.candidate());
    attempts.any(|attempt| attempt.has_rejected || (was_healthy && attempt.was_failing)).then_some("")
}

fn present_failure<'a>(instance: &'a InstanceHistory, moment: &RolloutMoment<'_>) -> Option<&'a str> {
    let report = instance.report();
    if !moment.is_guard() {
        return report.unexplained_failure();
    }

    let is_changed = |key| moment.request.changed_layers().any(|layer| &layer.key == key);
    if let Some((_, words)) = report.rejected.iter().find(|(key, _)| is_changed(key)) {
        return Some(words);
    }

    report.unexplained_failure().filter(|_| !is_left_to_newer_rollout(instance, instance.process(), moment))
}

/// Rule `newer_candidate`: a guard leaves a process to a rollout whose candidate the instance took after the guarded
/// change. An older one, such as that of a paused rollout, has run well before.
pub(crate) fn is_left_to_newer_rollout(
    instance: &InstanceHistory,
    process: &ProcessSpan,
    moment: &RolloutMoment<'_>,
) -> bool {
    if !moment.is_guard() {
        return false;
    }

    let first_took = |number| instance.attempts_of(number).map(|attempt| attempt.took).min();
    let mut held = process.attempts.iter().filter(|(_, attempt)| attempt.is_held).map(|(number, _)| *number);
    // An instance that started with both has only their numbers to go by.
    let own = first_took(moment.candidate());
    held.any(|number| match own {
        Some(own) if first_took(number) != Some(own) => first_took(number) > Some(own),
        Some(_) | None => number > moment.candidate(),
    })
}
