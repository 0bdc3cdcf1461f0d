//! `guardian log`: the changes of an environment or of a project.

use super::base_changes::origin;
use super::history_text::{author, kind, name_approvers, review};
use crate::invocation::Invocation;
use crate::output::{ListTable, ago};
use clap::Args;
use futures_util::{StreamExt as _, TryStreamExt as _};
use guardian_client::api::{ActivityItem, Authored};
use guardian_client::{Method, PAGE_SIZE_MAX};
use guardian_toolkit::failure::Result;

/// `guardian log`.
#[derive(Args, Debug)]
pub struct LogArgs {
    /// Only keys with this prefix
    prefix: Option<String>,
    /// The changes of all environments of the project
    #[arg(long)]
    all_envs: bool,
    /// Maximum number of changes, newest first
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: usize,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: LogArgs) -> Result {
    if args.all_envs {
        invocation.target.refuse_environment("--all-envs")?;
    }
    let call = invocation.project()?.call(Method::GET, &["activity"]).query_if("prefix", args.prefix);
    let call = call.query_if("environment", (!args.all_envs).then(|| invocation.target.environment_name()));
    let pages =
        call.query("page_size", args.limit.clamp(1, PAGE_SIZE_MAX.into())).pages::<Authored<ActivityItem>>();
    let mut changes: Vec<Authored<ActivityItem>> = pages.take(args.limit).try_collect().await?;
    name_approvers(invocation, changes.iter_mut().filter_map(|one| one.review.as_mut())).await;
    let table = ListTable::new("changes", "REVISION", |Authored { item, .. }: &Authored<ActivityItem>| {
        item.change.revision.to_string()
    })
    .column("ENVIRONMENT", |Authored { item, .. }| origin(&item.change).to_owned())
    .column("KEY", |Authored { item, .. }| item.key.clone().unwrap_or_default())
    .column("CHANGE", |Authored { item, .. }| {
        item.base.as_ref().map_or_else(|| kind(&item.change), |base| format!("base is {base}"))
    })
    .column("WHEN", |Authored { item, .. }| ago(&item.change.created_at))
    .column("BY", |one| author(&one.item.change, one.created_by_name.as_ref()))
    .column("MESSAGE", |Authored { item, .. }| item.change.message.clone());
    let is_reviewed = changes.iter().any(|one| one.review.is_some());
    let table = if is_reviewed { table.column("REVIEW", |one| review(one.review.as_ref())) } else { table };
    invocation.out.list(&changes, &table)
}
