//! Says at once what a rollout cannot test, instead of leaving that to its timeout.

use crate::hints::HintOptions;
use crate::output::{note, unstaged_lines, untested_line};
use guardian_client::ProjectClient;
use guardian_client::api::{ChangeRequestBody, ReadersBody};

/// Names the untested configs of an open or rolling request with a plan, and the readers that cannot take part.
pub async fn warn_of_gaps(hints: &HintOptions, project: &ProjectClient, request: &ChangeRequestBody) {
    if request.plan.is_none() || !matches!(request.state.as_str(), "open" | "rolling") {
        return;
    }
    // Only the whole request has the readers. The rollout does not depend on this read.
    let Ok(whole) = project.change_request(request.id).await else { return };
    let Some(readers) = &whole.impact.readers else { return };
    for line in untested_line(&readers.untested).into_iter().chain(unstaged_lines(readers)) {
        note(&line);
    }
    if let Some(warning) = empty_cohort(request, readers) {
        note(&hints.complete(&warning));
    }
}

/// The warning about a first stage that waits for an instance in vain.
fn empty_cohort(request: &ChangeRequestBody, readers: &ReadersBody) -> Option<String> {
    let is_unread = readers.instances == 0;
    if readers.stages.first() != Some(&0)
        || request.stage > Some(1)
        || is_unread && request.plan.as_ref()?.untested.is_some()
    {
        return None;
    }
    let verb = if request.state == "open" { "withdraw" } else { "abort" };
    let end = format!("`guardian change {verb} {}`", request.id);
    let next = match request.impact.policies.iter().find(|policy| policy.min_plan.is_some()) {
        _ if !is_unread => format!("compare its labels with `guardian instance list`, or give up with {end}"),
        None => format!("start one, or run {end} and repeat the change with --allow-untested"),
        Some(policy) => format!(
            "start one, or run {end} and let the policy allow the change: `guardian policy set {0} --allow-untested \
             --propose --wait`, or `guardian policy exception set {0} --key {1} --propose --wait`",
            policy.environment,
            readers.untested.first().map_or("KEY", |config| &config.key)
        ),
    };
    Some(format!("warning: no instance is in the first stage, which cannot pass without one; {next}"))
}
