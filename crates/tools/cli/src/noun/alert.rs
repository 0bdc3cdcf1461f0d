//! `guardian alert`.

use super::first;
use crate::invocation::Invocation;
use crate::output::{ListTable, actor_name, ago, inert};
use clap::{Args, Subcommand};
use guardian_client::Method;
use guardian_client::api::AlertBody;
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
}

pub async fn run(invocation: &Invocation, command: AlertVerb) -> Result {
    let project = invocation.project()?;
    match command {
        AlertVerb::List(ListArgs { state, limit }) => {
            let what = if state == "open" { "open alerts" } else { "alerts" };
            let call =
                project.call(Method::GET, &["alerts"]).query_if("state", (state != "all").then_some(state));
            let table = ListTable::new(what, "ID", |alert: &AlertBody| alert.id.to_string())
                .column("STATE", |alert| alert.state.clone())
                .column("WHAT", subject)
                .column("WHEN", |alert| ago(&alert.updated_at))
                .minor_column("BY", |alert| actor_name(&alert.names, &alert.actor))
                .minor_column("COUNT", |alert| alert.count.to_string())
                .column("MESSAGE", |alert| inert(&alert.message));
            invocation.out.list(&first(call, limit).await?, &table)
        }
        AlertVerb::Acknowledge { id } => {
            let id = id.to_string();
            let alert: AlertBody = project.call(Method::POST, &["alerts", &id, "acknowledge"]).json().await?;
            invocation
                .out
                .value(&alert, &id, || format!("Alert {id} is {}: {}.", alert.state, subject(&alert)))
        }
    }
}

fn subject(alert: &AlertBody) -> String {
    let kind = alert.kind.replace('_', " ");
    let place = alert.environment.as_ref().map(|name| format!(" in {name}"));
    let webhook = alert.webhook.map(|id| format!(" (id {id})"));
    let request = alert.change_request.map(|id| format!(" (change request {id})"));
    [Some(kind), place, webhook, request].into_iter().flatten().collect()
}
