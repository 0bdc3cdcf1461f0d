//! `guardian change list`, and the table that `guardian change inbox` shares with it.

use super::text::{state, targets};
use crate::invocation::Invocation;
use crate::noun::first;
use crate::output::{ListTable, actor_name, ago, inert};
use clap::Args;
use guardian_client::api::{ChangeRequestBody, operations};
use guardian_toolkit::failure::Result;

/// `guardian change list`.
#[derive(Args, Debug)]
pub struct ListArgs {
    /// Only requests in this state. open includes rolling
    #[arg(long, default_value = "open", value_parser = ["open", "rolling", "awaiting_restart", "closed", "applied", "aborted", "rejected", "withdrawn", "expired", "all"])]
    state: String,
    /// Maximum number of requests
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: usize,
}

pub(super) async fn list(invocation: &Invocation, ListArgs { state, limit }: ListArgs) -> Result {
    let call = invocation.project()?.request(operations::list_changes());
    let call = call.query_if("environment", invocation.target.explicit_environment());
    let what = if state == "open" { "open change requests" } else { "change requests" };
    let requests = first(call.another().query_if("state", (state != "all").then_some(&state)), limit).await?;
    invocation.out.list(&requests, &table(what, false))?;

    // These are not open, but nothing has tested them yet.
    if state == "open" && invocation.out.is_text() {
        let waiting = call.query("state", "awaiting_restart").pages::<ChangeRequestBody>().all().await;
        if let Some(waiting) = waiting.ok().filter(|waiting| !waiting.is_empty()) {
            let count = waiting.len();
            invocation.hint(&format!("Applied, and waiting for a restart: {count}. To list them: guardian change list --state awaiting_restart"));
        }
    }
    Ok(())
}

pub(super) fn table(what: &'static str, has_project: bool) -> ListTable<ChangeRequestBody> {
    let table = ListTable::new(what, "ID", |request: &ChangeRequestBody| request.id.to_string());
    let table = if has_project { table.column("PROJECT", |request| request.project.clone()) } else { table };
    table
        .column("STATE", state)
        .column("CHANGES", targets)
        .minor_column("BY", |request| actor_name(&request.names, &request.created_by))
        .minor_column("WHEN", |request| ago(&request.created_at))
        .column("MESSAGE", |request| inert(&request.message))
}
