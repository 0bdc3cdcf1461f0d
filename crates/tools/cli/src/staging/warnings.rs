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
    let Some(readers) = readers_of(project, request).await else { return };
    if let Some(line) = untested_line(&readers.untested) {
        note(&line);
    }
    warn_of_cohorts(hints, request, &readers);
}

/// Only the whole request has the readers. The rollout does not depend on this read.
pub async fn readers_of(project: &ProjectClient, request: &ChangeRequestBody) -> Option<ReadersBody> {
    project.change_request(request.id).await.ok()?.impact.readers
}

/// Names the readers that cannot take part, and a first stage without instances.
pub fn warn_of_cohorts(hints: &HintOptions, request: &ChangeRequestBody, readers: &ReadersBody) {
    for line in unstaged_lines(readers) {
        note(&line);
    }
    if let Some(warning) = empty_cohort(request, readers) {
        note(&hints.complete(&warning));
    }
}

/// The warning about a first stage that waits for an instance in vain.
fn empty_cohort(request: &ChangeRequestBody, readers: &ReadersBody) -> Option<String> {
    let is_unread = readers.instances == 0;
    let plan = request.plan.as_ref()?;
    let ends_without_readers = plan.untested.is_some() || request.impact.automatic && plan.checks.is_empty();
    if readers.stages.first() != Some(&0) || request.stage > Some(1) || is_unread && ends_without_readers {
        return None;
    }
    let verb = if request.state == "open" { "withdraw" } else { "undo" };
    let end = format!("`guardian change {verb} {}`", request.id);
    let next = match request.impact.policies.iter().find(|policy| policy.min_plan.is_some()) {
        _ if !is_unread => format!("compare its labels with `guardian instance list`, or give up with {end}"),
        None => format!("start one, or run {end} and repeat the change with --allow-untested"),
        Some(policy) => format!(
            "start one, or run {end} and let the policy allow the change: `guardian policy set {0} --allow-untested \
             --propose --wait`, or `guardian policy exception set {0} --key {1} --no-min-plan --propose --wait`",
            policy.environment,
            readers.untested.first().map_or("KEY", |config| &config.key)
        ),
    };
    Some(format!("warning: no instance is in the first stage, which cannot pass without one; {next}"))
}
