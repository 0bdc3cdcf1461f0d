//! Starts the rollout of a command's own request, and follows it. All its messages go to standard error.

use crate::change::ReviewArgs;
use crate::interruption::interruptible;
use crate::invocation::Invocation;
use crate::output::{RolloutView, guard_state, note, request_status, span};
use crate::proposal::{RequestWait, brief_request};
use crate::readers::ChangedConfigs;
use crate::staging::{readers_of, warn_of_cohorts};
use crate::verdict::ending;
use guardian_client::api::{ChangeRequestBody, Code, ImpactBody, ReadersBody, RolloutPlanBody};
use guardian_client::{Error, Method, ProjectClient};
use guardian_toolkit::advice::locking_request;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use operating_system::signals::SignalDeferral;
use std::time::Duration;
use tokio::time::Instant;

/// The pause between two attempts to get a place. The cluster logs each of them.
const PAUSE_FOR_PLACE: Duration = Duration::from_secs(2);

/// The rollout of one change under automatic policies.
#[derive(Debug)]
pub struct AutomaticRollout<'a> {
    invocation: &'a Invocation,
    project: ProjectClient,
    review: &'a ReviewArgs,
}

impl<'a> AutomaticRollout<'a> {
    pub fn new(invocation: &'a Invocation, review: &'a ReviewArgs) -> Result<Self> {
        Ok(Self { invocation, project: invocation.changed_project()?, review })
    }

    pub fn project(&self) -> &ProjectClient {
        &self.project
    }

    /// Starts a new request, and returns it once it is applied. If it cannot start, it is withdrawn: the user has not
    /// asked for a request, and would not expect one.
    pub async fn run(&self, request: ChangeRequestBody) -> Result<ChangeRequestBody> {
        let id = request.id;
        let deferral = SignalDeferral::begin();
        let failure = match self.start(id, &deferral).await {
            Ok(started) => {
                Box::pin(self.announce(&started)).await;
                return Box::pin(self.follow(started, deferral)).await;
            }
            Err(failure) => failure,
        };
        drop(deferral);

        // After an outage, the rollout may have started.
        let may_roll = matches!(failure.status, exit::UNAVAILABLE | exit::UNKNOWN);
        let withdrawal = self.project.call(Method::POST, &["changes", &id.to_string(), "withdraw"]);
        if may_roll || withdrawal.query("message", "its rollout did not start").send().await.is_err() {
            let advice = format!("change request {id} remains; to go on with it: guardian change wait {id}");
            return Err(Failure::new(failure.status, failure.message()).advise(advice));
        }
        self.join(failure.or_advise("this change was not made"), Some(&request.impact)).await
    }

    /// Follows the rollout that has caused a failure, if it has the same change. `impact` is that of the proposal.
    pub async fn join(&self, mut failure: Failure, impact: Option<&ImpactBody>) -> Result<ChangeRequestBody> {
        let Some(id) = failure.locked_by.filter(|id| impact.and_then(duplicate) == Some(*id)) else {
            failure.awaits_lock = true;
            return Err(failure);
        };

        let request = brief_request(&self.project, id).await?;
        let deferral = SignalDeferral::begin();
        let plan = if self.review.rollout.plan.is_some() { ", with its own plan" } else { "" };
        note(&format!(
            "Following change request {id}, which already rolls this change out{}{plan}.{}",
            destination(&request),
            self.review.emergency_offer()
        ));
        if let Some((own, running)) = self.review.rollout.plan.as_ref().zip(request.plan.as_ref())
            && ignores_more(own, running)
        {
            self.invocation.hint(&format!(
                "warning: that plan does not ignore all that this command does. To change that, run `guardian rollout \
                 abort {id}`, and repeat this command"
            ));
        }
        Box::pin(self.follow(request, deferral)).await
    }

    /// Applies the request as soon as its environments have a place for another rollout.
    async fn start(&self, id: u64, deferral: &SignalDeferral) -> Result<ChangeRequestBody> {
        let deadline = Instant::now() + self.review.start_timeout();
        let mut is_announced = false;
        loop {
            let error = match self.project.apply_change(id).await {
                Ok(started) => return Ok(started),
                // Another user has started it.
                Err(error) if locking_request(&error) == Some(id) => {
                    return Ok(brief_request(&self.project, id).await?);
                }
                Err(error) => error,
            };
            let Some(max) = rollouts_max(&error) else { return Err(error.into()) };

            if !std::mem::replace(&mut is_announced, true) {
                self.invocation.hint(&format!(
                    "waiting for the end of one of the {max} rollouts that an environment may have; see `guardian \
                     rollout list`.{}",
                    self.review.emergency_offer()
                ));
            }
            if Instant::now() >= deadline {
                let mut failure = Failure::from(error).during("the wait has timed out");
                failure.status = exit::TIMED_OUT;
                return Err(failure);
            }
            interruptible(deferral, tokio::time::sleep(PAUSE_FOR_PLACE)).await?;
        }
    }

    /// Says how long the rollout should take, and which readers it cannot protect.
    async fn announce(&self, request: &ChangeRequestBody) {
        let Some(plan) = request.plan.as_ref().filter(|_| request.state == "rolling") else { return };
        let readers = readers_of(&self.project, request).await;

        note(&format!(
            "Rolling out change request {}{}, which takes {}.{}",
            request.id,
            destination(request),
            duration(plan, readers.as_ref(), self.review.wait),
            self.review.emergency_offer()
        ));
        if let Some(readers) = &readers {
            warn_of_cohorts(&self.invocation.hints, request, readers);
        }
    }

    async fn follow(
        &self,
        request: ChangeRequestBody,
        deferral: SignalDeferral,
    ) -> Result<ChangeRequestBody> {
        let Self { invocation, project, review } = self;
        let mut wait = RequestWait::new(invocation, project.clone(), request, review.rollout.wait_timeout);
        wait.awaits_guard = review.wait;
        let request = wait.outcome(deferral).await?;
        if let Some(failure) = ending(&request, &invocation.hints) {
            return Err(failure);
        }

        invocation.hint(&success(&request));
        for line in RolloutView::of(&request, &invocation.hints).iter().flat_map(|view| view.summary()) {
            note(&line);
        }
        // With --wait, the command goes on to wait for the readers, as after a direct change.
        if let Some(changed) = ChangedConfigs::of_request(&request).filter(|_| !review.wait) {
            changed.note_missing_readers(project).await;
        }
        Ok(request)
    }
}

/// The request that already has the same change. The server compares them, because only it can compare secrets.
fn duplicate(impact: &ImpactBody) -> Option<u64> {
    let warning = impact.warning_details.iter().find(|warning| warning.code == "duplicate_request")?;
    warning.message.split(' ').find_map(|word| word.parse().ok())
}

fn ignores_more(own: &RolloutPlanBody, running: &RolloutPlanBody) -> bool {
    [(&own.ignore, &running.ignore), (&own.ignore_routes, &running.ignore_routes)].iter().any(
        |(own, running)| {
            own.iter().flatten().any(|name| !running.as_ref().is_some_and(|names| names.contains(name)))
        },
    )
}

/// The number of rollouts that an environment may have, if that limit has caused the refusal.
fn rollouts_max(error: &Error) -> Option<u64> {
    let problem = error.problem().filter(|_| error.code() == Some(Code::QuotaExceeded))?;
    problem.max.filter(|_| problem.limit.as_ref().is_some_and(|limit| limit == "rollouts"))
}

/// Such as ` to prod`; empty if the caller may not read the environments.
fn destination(request: &ChangeRequestBody) -> String {
    match request.impact.environments.join(", ") {
        names if names.is_empty() => names,
        names => format!(" to {names}"),
    }
}

/// How long the wait should be. The text follows "which takes".
fn duration(plan: &RolloutPlanBody, readers: Option<&ReadersBody>, awaits_guard: bool) -> String {
    let bakes: u64 = plan.stages.iter().map(|stage| u64::from(stage.bake_seconds)).sum();
    if plan.stages.iter().any(|stage| stage.manual == Some(true)) {
        return format!("at least {}, and has a manual stage", span(bakes));
    }
    if plan.checks.is_empty() && readers.is_some_and(|readers| readers.instances == 0) {
        return "at most 1m, because no live instance reads it".to_owned();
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
    match guard.filter(|_| guard_state(request) == Some("watching")) {
        Some(seconds) => format!(
            "Change request {id} was applied. For {}, its guard undoes it if instances fail; to follow that: guardian \
             rollout wait {id}",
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
            duration(&plan, Some(&readers.expect("readers")), awaits_guard)
        };

        assert_eq!(estimate(false, 4, false), "about 2m30s");
        assert_eq!(estimate(false, 4, true), "about 2m30s, and 5m for its guard");
        assert_eq!(estimate(false, 0, true), "at most 1m, because no live instance reads it");
        assert_eq!(estimate(true, 0, false), "at least 2m30s, and has a manual stage");
    }
}
