//! The items of a history as text for users.

use crate::invocation::Invocation;
use crate::output::{actor_name, ago, inert};
use guardian_client::api::{ChangeRequestBody, HistoryItem, ReviewBody, operations};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of change requests that are read for the names of their approvers.
const NAMED_REQUESTS_MAX: usize = 10;

pub fn kind(item: &HistoryItem) -> String {
    match (item.from_version, &item.from_environment) {
        _ if !item.refreshed_segments.is_empty() => {
            format!("segment {}", inert(&item.refreshed_segments.join(", ")))
        }
        (None, _) => item.kind.clone(),
        (Some(from), None) => format!("{} to {from}", item.kind),
        (Some(from), Some(environment)) => format!("{} from {environment} {from}", item.kind),
    }
}

/// The e-mail address if the actor is a user, otherwise the id of the actor.
pub fn actor(item: &HistoryItem) -> String {
    item.created_by_email.clone().unwrap_or_else(|| item.created_by.clone())
}

/// Like [`actor`], but the name of a user or an API key takes the place of the id.
pub fn author(item: &HistoryItem, name: Option<&String>) -> String {
    inert(item.created_by_email.as_ref().or(name).unwrap_or(&item.created_by))
}

/// When, by whom and why the change was made.
pub fn circumstances(item: &HistoryItem) -> String {
    let message = if item.message.is_empty() { String::new() } else { format!(": {}", item.message) };
    format!("{} by {}{message}", ago(&item.created_at), actor(item))
}

/// The change request with its approvers and its assistant, the reason of the emergency change, or why the change took no stages.
pub fn review(review: Option<&ReviewBody>) -> String {
    let assistant = review.and_then(|review| review.assistant.as_ref());
    let origin = assistant.map(|assistant| format!(", proposed by the assistant {}", inert(&assistant.name)));
    let outcome = match review {
        Some(ReviewBody { emergency: Some(reason), .. }) => format!("emergency: {}", inert(reason)),
        Some(ReviewBody { without_stages: Some(kind), .. }) => format!("{}, without stages", inert(kind)),
        Some(ReviewBody { change_request: Some(id), approved_by, .. }) if approved_by.is_empty() => {
            format!("request {id}")
        }
        Some(ReviewBody { change_request: Some(id), approved_by, .. }) => {
            format!("request {id}, approved by {}", approved_by.join(", "))
        }
        _ => String::new(),
    };
    outcome + &origin.unwrap_or_default()
}

/// For text output, replaces the ids of approvers with their names, as far as the caller may see them.
pub async fn name_approvers(invocation: &Invocation, reviews: impl Iterator<Item = &mut ReviewBody>) {
    name_approvers_in_projects(invocation, reviews.map(|review| (None, review))).await;
}

/// As [`name_approvers`], with the project of each review. `None` is the project of the command.
pub async fn name_approvers_in_projects<'a>(
    invocation: &Invocation,
    reviews: impl Iterator<Item = (Option<&'a str>, &'a mut ReviewBody)>,
) {
    let mut names = BTreeMap::new();
    let mut read = BTreeSet::new();
    for (project, review) in reviews.filter(|_| invocation.out.is_text()) {
        if let Some(id) = review.change_request
            && review.approved_by.iter().any(|user| !names.contains_key(user))
            && read.len() < NAMED_REQUESTS_MAX
            && read.insert((project, id))
            && let Ok(project) = invocation.project_or_own(project)
        {
            let call = project.request(operations::get_change(id)).query("brief", true);
            // The request may have been removed since.
            names.extend(call.json::<ChangeRequestBody>().await.map_or_default(|request| request.names));
        }
        for user in &mut review.approved_by {
            *user = actor_name(&names, user);
        }
    }
}
