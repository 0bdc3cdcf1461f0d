//! `guardian alert`.

use super::first;
use crate::all_projects::WithProject;
use crate::invocation::Invocation;
use crate::output::{ListTable, actor_name, ago, inert, note};
use clap::{Args, Subcommand};
use guardian_client::api::{AlertBody, HarmBody, SuspectChangeBody, SuspectRequestBody, operations};
use guardian_toolkit::failure::Result;

/// `guardian alert`.
#[derive(Debug, Subcommand)]
pub enum AlertVerb {
    /// List the alerts of the project, newest first
    #[command(after_help = "Example: guardian alert list --state all")]
    List(ListArgs),
    /// Acknowledge an alert. That of an emergency change needs another user than its actor
    #[command(after_help = "Example: guardian alert acknowledge 3")]
    Acknowledge {
        /// Id of the alert, as `guardian alert list` shows it
        id: u64,
    },
}

/// `guardian alert list`.
#[derive(Args, Debug)]
pub struct ListArgs {
    /// Only alerts in this state
    #[arg(long, default_value = "open", value_parser = ["open", "acknowledged", "resolved", "all"])]
    state: String,
    /// Maximum number of alerts
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: usize,
    /// The alerts of all projects that you may read, sorted by project
    #[arg(long)]
    all_projects: bool,
}

type ListedAlert = WithProject<AlertBody>;

pub async fn run(invocation: &Invocation, command: AlertVerb) -> Result {
    match command {
        AlertVerb::List(args) => list(invocation, args).await,
        AlertVerb::Acknowledge { id } => {
            let call = invocation.project()?.request(operations::acknowledge_alert(id));
            let id = id.to_string();
            let alert: AlertBody = call.json().await?;
            invocation
                .out
                .value(&alert, &id, || format!("Alert {id} is {}: {}.", alert.state, subject(&alert)))
        }
    }
}

async fn list(invocation: &Invocation, ListArgs { state, limit, all_projects }: ListArgs) -> Result {
    let call = if all_projects {
        invocation.target.refuse_project("--all-projects")?;
        invocation.request(operations::list_all_alerts())?.untyped()
    } else {
        invocation.project()?.request(operations::list_alerts()).untyped()
    };

    let what = if state == "open" { "open alerts" } else { "alerts" };
    // One more alert shows whether the list is complete.
    let mut alerts: Vec<ListedAlert> =
        first(call.query_if("state", (state != "all").then_some(state)), limit.saturating_add(1)).await?;
    let is_cut = alerts.len() > limit;
    alerts.truncate(limit);

    let table = ListTable::new(what, "ID", |alert: &ListedAlert| alert.item.id.to_string())
        .column_if_used(&alerts, "PROJECT", |alert| alert.project.clone().unwrap_or_default())
        .column("STATE", |alert| alert.item.state.clone())
        .column("WHAT", |alert| subject(&alert.item))
        .column("WHEN", |alert| ago(&alert.item.updated_at))
        .minor_column("BY", |alert| actor_name(&alert.item.names, &alert.item.actor))
        .minor_column("COUNT", |alert| alert.item.count.to_string())
        .column("MESSAGE", |alert| inert(&alert.item.message));
    invocation.out.list(&alerts, &table)?;
    if is_cut {
        note(&format!("There are more {what} than are shown. Raise --limit for more."));
    }

    if invocation.out.is_text() {
        for WithProject { project, item } in &alerts {
            let Some(text) = harm_text(invocation, item) else { continue };
            // The commands in that text would address the project of the context.
            let elsewhere = |name| {
                format!("\nTo take back the cause of alert {}: guardian alert list -p {name}", item.id)
            };
            invocation.out.remark(&project.as_ref().map_or(text, elsewhere))?;
        }
    }
    Ok(())
}

fn subject(alert: &AlertBody) -> String {
    let kind = alert.kind.replace('_', " ");
    let place = alert.environment.as_ref().map(|name| format!(" in {name}"));
    let webhook = alert.webhook.map(|id| format!(" (id {id})"));
    let request = alert.change_request.map(|id| format!(" (change request {id})"));
    [Some(kind), place, webhook, request].into_iter().flatten().collect()
}

/// The changes that may have caused a harm which still lasts, and how to take them back.
fn harm_text(invocation: &Invocation, alert: &AlertBody) -> Option<String> {
    let harm = alert.harm.as_ref().filter(|_| alert.state != "resolved")?;
    let mut lines = vec![format!("\nAlert {}: {}.", alert.id, inert(&alert.message))];
    lines.extend(harm.change_requests.iter().filter_map(|request| request_text(invocation, request, harm)));
    let others = harm.changes.iter().filter(|change| !is_undone_with_its_request(change, harm));
    lines.extend(others.map(|change| suspect_text(invocation, change)));

    if harm.changes_total > harm.changes.len() as u64 {
        lines.push("  Configs that you may not read were changed.".to_owned());
    }
    if harm.truncated {
        let log = invocation.suggestion(&["log"], alert.environment.as_deref()?);
        lines.push(format!("  More configs were changed: {log}"));
    }
    Some(lines.join("\n"))
}

/// A request is taken back as a whole, because a rollback of only some of its keys can need stages.
fn is_undone_with_its_request(change: &SuspectChangeBody, harm: &HarmBody) -> bool {
    let mut requests = harm.change_requests.iter();
    requests.any(|request| Some(request.id) == change.change_request && request.command.is_some())
}

fn request_text(invocation: &Invocation, request: &SuspectRequestBody, harm: &HarmBody) -> Option<String> {
    let command = invocation.hints.complete(&inert(request.command.as_ref()?));
    let own = harm.changes.iter().filter(|change| change.change_request == Some(request.id));
    let configs: Vec<_> =
        own.map(|change| format!("{} in {}", inert(&change.key), inert(&change.environment))).collect();

    let what = if request.action.as_deref() == Some("abort") {
        "is still rolling out".to_owned()
    } else if configs.is_empty() {
        "was applied".to_owned()
    } else {
        format!("changed {}", configs.join(", "))
    };
    Some(format!("  Change request {} {what}. To take that back:\n    {command}", request.id))
}

fn suspect_text(invocation: &Invocation, change: &SuspectChangeBody) -> String {
    let SuspectChangeBody { environment, key, revision, .. } = change;
    let history = invocation.suggestion(&["history", key], environment);
    let advice = match &change.undo {
        Some(undo) => format!("To take that back:\n    {}", invocation.hints.complete(&inert(&undo.command))),
        None if change.changed_again => format!("It was changed again since:\n    {history}"),
        None => format!("Its earlier version was pruned:\n    {history}"),
    };
    format!("  Revision {revision} changed {} in {}. {advice}", inert(key), inert(environment))
}
