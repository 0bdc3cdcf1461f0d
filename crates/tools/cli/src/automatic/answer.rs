//! The response of a change that was rolled out, in the form of the direct change, so that both print the same.

use guardian_client::api::{ChangeRequestBody, ConfigBody};
use guardian_client::{ApiResponse, Call, Method, ProjectClient};
use serde_json::value::{RawValue, to_raw_value};
use std::collections::BTreeMap;

/// The members that only the response of a dry run has.
const DRY_RUN_MEMBERS: [&str; 3] = ["dry_run", "effects", "impact"];

/// `preview` is the dry run of the request. Its versions and counts still hold, because a rollout locks its configs.
pub async fn of_applied(
    project: &ProjectClient,
    preview: ApiResponse,
    applied: &ChangeRequestBody,
) -> ApiResponse {
    let revision = applied.applied_revision.unwrap_or_default();
    let read = match reading(project, &preview, revision) {
        Some(call) => call.send().await.ok(),
        None => None,
    };

    // The change is made, so the command must succeed even if it cannot read the result.
    let mut answer = read.unwrap_or_else(|| at_revision(preview, revision));
    answer.headers.insert("guardian-revision", revision.into());
    answer
}

/// The call that reads the result, if that has times and authors, which a dry run cannot know.
fn reading(project: &ProjectClient, preview: &ApiResponse, revision: u64) -> Option<Call> {
    if let Ok(ConfigBody { meta, .. }) = preview.json() {
        let call = project.environment(meta.environment).call(Method::GET, &["configs", &meta.key]);
        return Some(call.query("revision", revision));
    }
    let undone: ChangeRequestBody = preview.json().ok()?;
    Some(project.call(Method::GET, &["changes", &undone.id.to_string()]).query("brief", true))
}

fn at_revision(mut preview: ApiResponse, revision: u64) -> ApiResponse {
    // A parsed document would lose its exact numbers.
    let Ok(mut members) = preview.json::<BTreeMap<String, Box<RawValue>>>() else { return preview };

    // A change request has an impact of its own.
    if preview.json::<ChangeRequestBody>().is_err() {
        members.retain(|name, _| !DRY_RUN_MEMBERS.contains(&name.as_str()));
    }
    if let (Some(member), Ok(revision)) = (members.get_mut("revision"), to_raw_value(&revision)) {
        *member = revision;
    }
    if let Ok(body) = serde_json::to_vec(&members) {
        preview.body = body;
    }
    preview
}
