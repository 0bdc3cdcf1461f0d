//! `guardian history`: the versions of a config.

use super::list::schema;
use super::suggest;
use crate::complete;
use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use crate::output::{ListTable, ago};
use clap::Args;
use futures_util::StreamExt as _;
use guardian_client::Method;
use guardian_client::api::{HistoryItem, HistoryVersion};

/// `guardian history`.
#[derive(Args, Debug)]
pub struct HistoryArgs {
    /// Key of the config, which may be deleted
    #[arg(add = complete::keys())]
    key: String,
    /// Show only this version, with its document
    version: Option<u64>,
    /// List all changes to the effective document, including those in base environments
    #[arg(long, conflicts_with = "version")]
    effective: bool,
    /// Maximum number of versions to list, newest first
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: usize,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: HistoryArgs) -> Result {
    let HistoryArgs { key, version, effective, limit } = args;
    let environment = invocation.environment()?;
    if let Some(version) = version {
        let call = environment.call(Method::GET, &["configs", &key, "history", &version.to_string()]);
        let version: HistoryVersion = call.json().await?;
        let text = || format!("{}\n\n{}", headline(&version.item), content(&version));
        return invocation.out.value(&version, &version.item.version.to_string(), text);
    }
    let call = environment.call(Method::GET, &["configs", &key, "history"]);
    let pages = call.query_if("layer", effective.then_some("effective")).pages::<HistoryItem>();
    let (mut versions, mut pages) = (Vec::new(), pages.take(limit));
    while let Some(item) = pages.next().await {
        versions.push(suggest(&environment, &key, item.map_err(Failure::from)).await?);
    }
    let table = ListTable::new("versions", "VERSION", |item: &HistoryItem| item.version.to_string())
        .column("CHANGE", kind);
    let table = if effective {
        table.column("ENVIRONMENT", |item| item.environment.clone().unwrap_or_default())
    } else {
        table
    };
    let table = table
        .column("WHEN", |item| ago(&item.created_at))
        .column("BY", actor)
        .column("SCHEMA", |item| schema(item.schema.as_ref()))
        .column("REVISION", |item| item.revision.to_string())
        .column("MESSAGE", |item| item.message.clone());
    invocation.out.list(&versions, &table)
}

fn kind(item: &HistoryItem) -> String {
    match (item.from_version, &item.from_environment) {
        (None, _) => item.kind.clone(),
        (Some(from), None) => format!("{} to {from}", item.kind),
        (Some(from), Some(environment)) => format!("{} from {environment} {from}", item.kind),
    }
}

/// The e-mail address if the actor is a user, otherwise the id of the actor.
fn actor(item: &HistoryItem) -> String {
    item.created_by_email.clone().unwrap_or_else(|| item.created_by.clone())
}

fn headline(item: &HistoryItem) -> String {
    let message = if item.message.is_empty() { String::new() } else { format!(": {}", item.message) };
    format!("Version {}, {} {} by {}{message}", item.version, kind(item), ago(&item.created_at), actor(item))
}

fn content(version: &HistoryVersion) -> String {
    let document = version.content.as_ref().map_or("null", |content| content.as_str());
    crate::output::pretty(document, console::colors_enabled())
}
