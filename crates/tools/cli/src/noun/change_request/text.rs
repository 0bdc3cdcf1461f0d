//! A change request as text: the cells of a table, its page and its status line.

use crate::invocation::Invocation;
use crate::output::{ago, guard_state, needs_confirmation, request_page, request_status, stage_text};
use guardian_client::api::ChangeRequestBody;
use guardian_toolkit::failure::Result;

/// The state, and for an open request what it waits for.
pub fn state(request: &ChangeRequestBody) -> String {
    let given = request.approvals.len();
    let needed = request.impact.approvals_needed;
    match &request.not_before {
        _ if request.state == "rolling" => stage_text(request),
        _ if request.confirmed_as.is_some() => "confirmed".to_owned(),
        _ if request.state != "open" => match guard_state(request) {
            Some("watching") => "guarded".to_owned(),
            Some("waiting") => "awaits restart".to_owned(),
            Some("undone") => "undone".to_owned(),
            Some("failed") => "undo failed".to_owned(),
            _ => request.state.clone(),
        },
        _ if request.stale => "stale".to_owned(),
        _ if needs_confirmation(request) => "unconfirmed".to_owned(),
        _ if needed > 0 => format!("needs {needed}{}", if given > 0 { " more" } else { "" }),
        _ if request.waits_for.is_some() => "queued".to_owned(),
        _ if request.locked_by.is_some() => "locked".to_owned(),
        _ if request.ready => "ready".to_owned(),
        Some(time) => format!("due {}", ago(time)),
        None => "frozen".to_owned(),
    }
}

/// The first thing that a request changes, and the number of the others.
pub fn targets(request: &ChangeRequestBody) -> String {
    let Some(target) = request.targets.first() else { return String::new() };
    let name = match (target.kind.as_str(), &target.environment) {
        ("config", Some(environment)) => format!("{environment}/{}", target.name),
        (kind, _) => format!("{kind} {}", target.name),
    };
    if request.target_count > 1 { format!("{name} and {} more", request.target_count - 1) } else { name }
}

pub fn page(invocation: &Invocation, request: &ChangeRequestBody) -> Result<String> {
    Ok(request_page(request, &invocation.target.console_url(&request.console_path)?, &invocation.hints))
}

pub fn print_status(invocation: &Invocation, request: &ChangeRequestBody, prefix: &str) -> Result {
    let id = request.id.to_string();
    invocation.out.value(request, &id, || format!("{prefix}Change request {id} {}.", request_status(request)))
}
