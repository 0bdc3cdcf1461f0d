//! Why a rollout was aborted. The request, its alert and the audit keep this text.

use super::measure::{compared, harm, values};
use super::obstacle::awaited;
use super::route::{broken_route, ignore_option, intent_option};
use super::words::{instances, listed};
use domain::{Measure, SignalResult};
use rollout_rules::{AbortReason, CHECK_FAILURES_MAX, FailedInstances, RolloutMoment};

/// A clause that can follow a colon.
pub(crate) fn abort_reason(reason: &AbortReason, moment: &RolloutMoment<'_>) -> String {
    match reason {
        AbortReason::FailedInstances(failed) => failed_instances(failed),
        AbortReason::ErrorRate { group, signal } if Measure::of_signal(&signal.name) == Measure::Duration => {
            format!("{}; if slower responses are intended, use --ignore duration", error_rates(group, signal))
        }
        AbortReason::ErrorRate { group, signal } => error_rates(group, signal),
        AbortReason::SharedFailure { group, signal } => {
            format!(
                "the stable instances began to fail too when the cohort took the change; {}",
                error_rates(group, signal)
            )
        }
        AbortReason::SimultaneousFailure { group, signal } => {
            format!(
                "most instances began to fail at one moment, and did not recover; {}",
                error_rates(group, signal)
            )
        }
        AbortReason::WorseMeasure { group, result, cohort } => format!(
            "{} in group {group}; {}; if that is intended, use --ignore {}; the cohort was {}",
            harm(result.measure),
            values(result),
            result.measure.name(),
            listed(cohort)
        ),
        AbortReason::WorseThanControl(calls) => format!(
            "in group {}, {}; if that is intended, use --ignore {}",
            calls.group,
            compared(calls),
            calls.measure.name()
        ),
        AbortReason::FailedRoute { group, route } => {
            let option = intent_option(route);
            format!("{}. That was in group {group}; if it is intended, use {option}", broken_route(route))
        }
        AbortReason::ExplainedByRoute { reason, route, .. } => format!(
            "{}. If that is intended, use {} and --ignore {}, because {}",
            broken_route(route),
            ignore_option(&route.route.name),
            route.kind.measure().name(),
            abort_reason(reason, moment)
        ),
        AbortReason::RepeatedExits(names) => {
            instances(names, "shut down with the change, and so did a replacement")
        }
        AbortReason::RestartLoop(names) => instances(
            names,
            "kept stopping and restarting with the change, as under a failing liveness probe",
        ),
        AbortReason::RepeatedBakes(names) => {
            instances(names, "kept stopping and restarting with the change, so that the bake never ended")
        }
        AbortReason::TooManyReplacements { group, replacements } => {
            format!(
                "instances of group {group} kept stopping with the change, and {replacements} had to be replaced"
            )
        }
        AbortReason::FailedCheck { check, value } => {
            let value = value.map_or_else(|| "infinite".to_owned(), String::from);
            format!("check {check} failed {CHECK_FAILURES_MAX} times in a row; its last value was {value}")
        }
        AbortReason::UntestedKeys(keys) => {
            let verb = if moment.rollout.stages.is_empty() { "reads" } else { "has used" };
            format!("no instance {verb} {}, and the plan refuses untested keys", listed(keys))
        }
        AbortReason::Timeout(wait) => {
            let subject = if moment.is_guard() { "guard" } else { "stage" };
            format!("the {subject} waited {} s for {}", moment.plan.timeout_seconds, awaited(wait))
        }
    }
}

fn failed_instances(failed: &FailedInstances) -> String {
    let kinds = [
        (&failed.rejected, "rejected the change"),
        (&failed.crashed, "crashed and restarted, or reported a crash"),
        (&failed.lost, "went silent"),
        (&failed.duplicate, "shared an id with another process"),
    ];

    let occurred = kinds.into_iter().filter(|(names, _)| names.count > 0);
    let mut clauses: Vec<_> = occurred.map(|(names, predicate)| instances(names, predicate)).collect();
    if failed.tolerated > 0 {
        clauses.push(format!("{} more had not answered within the timeout", failed.tolerated));
    }
    clauses.join("; ")
}

fn error_rates(group: &str, signal: &SignalResult) -> String {
    let rates = [
        (signal.rate, "with the change"),
        (signal.earlier_rate, "before"),
        (signal.stable_rate, "on stable instances"),
    ];

    let known: Vec<_> = rates
        .into_iter()
        .filter_map(|(rate, whose)| Some(format!("{:.1} % {whose}", rate?.get() * 100.0)))
        .collect();
    format!("the error rate of signal {} in group {group} is {}", signal.name, known.join(", "))
}
