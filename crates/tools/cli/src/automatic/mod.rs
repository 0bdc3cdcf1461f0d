//! Changes under automatic policies: the command submits its request by itself, starts the rollout, and follows it.

mod answer;
mod rollout;

pub use rollout::AutomaticRollout;

use crate::change::ReviewArgs;
use crate::change_call::{ChangeCall, impact_of};
use crate::invocation::Invocation;
use guardian_client::api::{Code, ImpactBody};
use guardian_client::{ApiResponse, Error};
use guardian_toolkit::failure::{Failure, Result};

/// How often a change is proposed, if other changes make its request stale before it starts.
const ATTEMPTS_MAX: usize = 5;

const PERMISSION_ADVICE: &str = "this environment rolls changes out as change requests, so writing to it also needs \
    the permission change:request:propose; see what you may do: guardian whoami";

/// Whether a direct change was refused only because the command should roll it out.
pub fn is_demanded(refusal: &Error) -> bool {
    refusal.code() == Some(Code::ApprovalRequired)
        && refusal
            .problem()
            .is_some_and(|problem| problem.other.get("automatic").is_some_and(|value| value == true))
}

/// Whether a request with this impact may start now, and the command follows it unasked.
pub fn is_due(impact: &ImpactBody) -> bool {
    impact.automatic
        && impact.approvals_needed == 0
        && impact.policies.iter().all(|policy| policy.freeze.is_none())
}

/// Rolls a change out until it is applied. Returns the response that the direct change would have had.
pub async fn roll_out(
    invocation: &Invocation,
    call: &ChangeCall,
    review: &ReviewArgs,
    explain: &dyn Fn(Error) -> Failure,
) -> Result<ApiResponse> {
    for _ in 1..ATTEMPTS_MAX {
        match Box::pin(attempt(invocation, call, review, explain)).await {
            Err(failure) if failure.code == Some(Code::ChangeStale) => {}
            done => return done,
        }
    }
    Box::pin(attempt(invocation, call, review, explain)).await
}

async fn attempt(
    invocation: &Invocation,
    call: &ChangeCall,
    review: &ReviewArgs,
    explain: &dyn Fn(Error) -> Failure,
) -> Result<ApiResponse> {
    let explain = |error: Error| match error.code() {
        Some(Code::Forbidden) => explain(error).advise(PERMISSION_ADVICE),
        _ => explain(error),
    };
    let rollout = AutomaticRollout::new(invocation, review)?;
    let preview = call.probe(review).await.map_err(explain)?;

    // A request that waited for a lock would be stale afterwards, so none is made until the lock has ended.
    let applied = if let Some(lock) = call.lock().await {
        rollout.join(explain(lock), impact_of(&preview).as_ref()).await?
    } else {
        match call.send(&review.as_request()).await {
            Err(Error::Proposed(request)) => rollout.run(*request).await?,
            // Another client has made the same change meanwhile.
            sent => return sent.map_err(explain),
        }
    };
    Ok(answer::of_applied(rollout.project(), preview, &applied).await)
}
