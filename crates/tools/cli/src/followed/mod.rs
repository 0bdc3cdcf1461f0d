//! A change that the server has made a request, because it needs stages or must wait for its turn. The command follows it
//! until it is applied. All messages go to standard error.

mod answer;

pub use answer::direct_answer;

use crate::change::ReviewArgs;
use crate::invocation::Invocation;
use crate::output::{RolloutView, guard_state, note, request_status, span};
use crate::proposal::{RequestWait, WaitGoal};
use crate::readers::ChangedConfigs;
use crate::staging::{readers_of, warn_of_cohorts};
use crate::verdict::ending;
use guardian_client::ProjectClient;
use guardian_client::api::{ChangeRequestBody, ImpactBody, ReadersBody, RolloutPlanBody};
use guardian_toolkit::exit;
use guardian_toolkit::failure::Result;

/// Whether a request with this impact may start now, and the command follows it unasked.
pub fn is_due(impact: &ImpactBody) -> bool {
    impact.automatic
        && impact.approvals_needed == 0
        && impact.policies.iter().all(|policy| policy.freeze.is_none())
}

/// Returns the request once it is applied, and fails if it never will be.
pub async fn follow(
    invocation: &Invocation,
    request: ChangeRequestBody,
    review: &ReviewArgs,
) -> Result<ChangeRequestBody> {
    let project = invocation.client()?.project(&request.project);
    let mut wait = RequestWait::new(invocation, project.clone(), request, review.rollout.wait_timeout);
    wait.start_timeout = Some(review.start_timeout());
    wait.defer_signals();
    if let Some(other) = wait.request.waits_for {
        let id = wait.request.id;
        invocation.hint(&format!(
            "Queued change request {id}, which waits for change request {other}; see `guardian change show {other}`.{}",
            review.emergency_offer()
        ));
    }

    wait.until(WaitGoal::Started).await?;
    Box::pin(announce(invocation, &project, &wait.request, review)).await;
    wait.until(if review.wait { WaitGoal::Guarded } else { WaitGoal::Applied }).await?;

    let request = wait.request;
    if let Some(mut failure) = ending(&request, &invocation.hints) {
        // The user has asked for a change and not for a request, so this is a conflict.
        if failure.status == exit::STALE {
            failure.status = exit::CONFLICT;
            let id = request.id;
            failure = failure.advise(format!(
                "this change was not made; `guardian change show {id}` has it. Look at the other change before you repeat the command"
            ));
        }
        return Err(failure);
    }

    invocation.hint(&success(&request));
    for line in RolloutView::of(&request, &invocation.hints).iter().flat_map(|view| view.summary()) {
        note(&line);
    }
    // With --wait, the command goes on to wait for the readers, as after a direct change.
    if let Some(changed) = ChangedConfigs::of_request(&request).filter(|_| !review.wait) {
        changed.note_missing_readers(&project).await;
    }
    Ok(request)
}

/// Says how long the rollout should take, and which readers it cannot protect.
async fn announce(
    invocation: &Invocation,
    project: &ProjectClient,
    request: &ChangeRequestBody,
    review: &ReviewArgs,
) {
    let Some(plan) = request.plan.as_ref().filter(|_| request.state == "rolling") else { return };
    let readers = readers_of(project, request).await;

    note(&format!(
        "Rolling out change request {}{}, which takes {}.{}",
        request.id,
        destination(request),
        duration(plan, readers.as_ref(), request.impact.automatic, review.wait),
        review.emergency_offer()
    ));
    if let Some(readers) = &readers {
        warn_of_cohorts(&invocation.hints, request, readers);
    }
}

/// Such as ` to prod`; empty if the caller may not read the environments.
fn destination(request: &ChangeRequestBody) -> String {
    match request.impact.environments.join(", ") {
        names if names.is_empty() => names,
        names => format!(" to {names}"),
    }
}

/// How long the wait should be. The text follows "which takes".
fn duration(
    plan: &RolloutPlanBody,
    readers: Option<&ReadersBody>,
    is_automatic: bool,
    awaits_guard: bool,
) -> String {
    let bakes: u64 = plan.stages.iter().map(|stage| u64::from(stage.bake_seconds)).sum();
    if plan.stages.iter().any(|stage| stage.manual == Some(true)) {
        return format!("at least {}, and has a manual stage", span(bakes));
    }
    if plan.checks.is_empty() && readers.is_some_and(|readers| readers.instances == 0) {
        return "at most 1m, because no live instance reads it".to_owned();
    }

    if plan.checks.is_empty() && readers.is_some_and(|readers| readers.only_at_start) && is_automatic {
        return "a few seconds, because its readers only check it, and use it after their next start"
            .to_owned();
    }

    let stages = if bakes == 0 { "a few seconds".to_owned() } else { format!("about {}", span(bakes)) };
    match plan.guard_seconds.filter(|seconds| awaits_guard && *seconds > 0) {
        Some(guard) => format!("{stages}, and {} for its guard", span(guard.into())),
        None => stages,
    }
}

fn success(request: &ChangeRequestBody) -> String {
    let id = request.id;
    let guard = request.plan.as_ref().and_then(|plan| plan.guard_seconds);
    let has_instances = request.rollout.as_ref().is_none_or(|rollout| !rollout.skipped_bakes);
    match guard.filter(|_| has_instances && guard_state(request) == Some("watching")) {
        Some(seconds) => format!(
            "Change request {id} was applied. For {}, its guard undoes it if instances fail; to follow that: guardian \
             change follow {id}",
            span(seconds.into())
        ),
        None => format!("Change request {id} {}.", request_status(request)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_estimate_counts_what_the_command_waits_for() {
        let estimate = |is_manual: bool, instances: u32, awaits_guard| {
            let stages =
                json!([{"percent": 5, "bake_seconds": 60, "manual": is_manual}, {"bake_seconds": 90}]);
            let plan =
                serde_json::from_value(json!({"stages": stages, "guard_seconds": 300})).expect("a plan");
            let readers = serde_json::from_value(json!({"instances": instances, "silent_watchers": 0}));
            duration(&plan, Some(&readers.expect("readers")), true, awaits_guard)
        };

        assert_eq!(estimate(false, 4, false), "about 2m30s");
        assert_eq!(estimate(false, 4, true), "about 2m30s, and 5m for its guard");
        assert_eq!(estimate(false, 0, true), "at most 1m, because no live instance reads it");
        assert_eq!(estimate(true, 0, false), "at least 2m30s, and has a manual stage");
    }
}
