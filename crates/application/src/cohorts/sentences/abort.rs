//! Why a rollout was aborted. The request, its alert and the audit keep this text.

use super::calls::{intent_option, located, stopped};
use super::measure::{harm, values};
use super::obstacle::awaited;
use super::route::ignore_option;
use super::words::{instances, listed};
use rollout_rules::{AbortReason, CHECK_FAILURES_MAX, FailedInstances, RolloutMoment, SharedCause};

/// A clause that can follow a colon.
pub(crate) fn abort_reason(reason: &AbortReason, moment: &RolloutMoment<'_>) -> String {
    let failure = failure(reason, moment);
    if moment.request.start_wait().is_none() {
        return failure;
    }
    format!(
        "at the first start with the change, {failure}; if new code or an outage came with that start, either may be the \
         cause; a process that has started with the change keeps it until it restarts"
    )
}

fn failure(reason: &AbortReason, moment: &RolloutMoment<'_>) -> String {
    match reason {
        AbortReason::FailedInstances(failed) => failed_instances(failed),
        AbortReason::WorseCalls(calls) => {
            format!("{}; if that is intended, use {}", located(calls), intent_option(calls))
        }
        AbortReason::SharedFailure { calls, cause } => {
            let cause = match cause {
                SharedCause::Returned => {
                    "the trouble ended during a switch back, and returned with the change"
                }
                SharedCause::BeganWithChange => {
                    "the stable instances began to fail too when the cohort took the change"
                }
                SharedCause::Lasting => {
                    "the trouble did not end, and its cause is unknown, so the change may be innocent"
                }
            };
            format!("{cause}; {}", located(calls))
        }
        AbortReason::StoppedJob(job) => {
            format!("{}; if that is intended, use {}", stopped(job), ignore_option(&job.route))
        }
        AbortReason::WorseMeasure { group, result, cohort } => format!(
            "{} in group {group}; {}; if that is intended, use --ignore {}; the cohort was {}",
            harm(result.measure),
            values(result),
            result.measure.name(),
            listed(cohort)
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
