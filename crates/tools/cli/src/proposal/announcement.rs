//! Prints a new change request, and warns of freezes and scheduled requests that conflict with its times.

use super::wait::{RequestWait, WaitGoal};
use crate::change::ReviewArgs;
use crate::invocation::Invocation;
use crate::output::{note, parse_time, request_status};
use crate::staging::warn_of_gaps;
use guardian_client::ProjectClient;
use guardian_client::api::{ChangeRequestBody, operations};
use guardian_toolkit::failure::Result;

/// Prints a new request with its link. With `--wait`, follows it to its end.
pub async fn announce(invocation: &Invocation, request: ChangeRequestBody, review: &ReviewArgs) -> Result {
    let Invocation { target, out, .. } = invocation;
    let id = request.id;
    let link = target.console_url(&request.console_path)?;
    let project = target.client()?.project(&request.project);
    let mut wait = RequestWait::new(invocation, project, request, review.rollout.wait_timeout);
    let request = &wait.request;

    let text = match request.state.as_str() {
        "open" => format!("Proposed change request {id}. It {}.\n{link}", request_status(request)),
        _ if request.rollout.is_some() => format!("Started the rollout of change request {id}.\n{link}"),
        _ => return wait.print_end(review.wait).await,
    };

    warn_of_expiry(request);
    if !review.wait && request.state != "aborted" {
        warn_of_gaps(&invocation.hints, &wait.project, request).await;
        return out.value(request, &id.to_string(), || text);
    }

    // Whoever has read the text may interrupt the command at once, and must then get advice.
    wait.defer_signals();
    let request = &wait.request;
    // A closed output ends other commands with success, which here would claim that the request was applied.
    if out.remark(&text).is_err() {
        note(&text);
    }

    // The advice of the warnings depends on whether the rollout has started.
    if request.ready {
        wait.until(WaitGoal::Started).await?;
    }
    warn_of_gaps(&invocation.hints, &wait.project, &wait.request).await;
    wait.run().await
}

/// For a command that sends only what differs from the present documents: warns of requests that are due before `--at`.
pub async fn warn_of_earlier_steps(project: &ProjectClient, review: &ReviewArgs) {
    let Some(time) = &review.at else { return };
    let open =
        project.request(operations::list_changes()).query("state", "open").pages::<ChangeRequestBody>();
    let is_earlier = |request: &&ChangeRequestBody| {
        let start = request.not_before.as_deref().and_then(parse_time);
        !request.stale
            && request.ends.is_none()
            && review.replaces != Some(request.id)
            && start.is_some_and(|start| start <= time.instant())
    };
    if let Some(earlier) = open.all().await.unwrap_or_default().iter().find(is_earlier) {
        note(&format!(
            "warning: change request {} is scheduled before that time, but the files are compared with the present \
             documents; to return a config to its present document, use `guardian set --at`",
            earlier.id
        ));
    }
}

/// Warns if a freeze holds the request for as long as it is open.
fn warn_of_expiry(request: &ChangeRequestBody) {
    let ChangeRequestBody { id, expires_at, .. } = request;
    let freezes = request.impact.policies.iter().filter_map(|policy| policy.freeze.as_ref());
    if request.state == "open"
        && let Some(until) = freezes.map(|freeze| &freeze.until).max_by_key(|until| parse_time(until))
        && parse_time(expires_at) <= parse_time(until)
    {
        note(&format!(
            "warning: change request {id} expires at {expires_at}, before the freeze ends; to outlast the freeze, \
             propose it again with --replaces {id} and a --not-after later than {until}"
        ));
    }
}
