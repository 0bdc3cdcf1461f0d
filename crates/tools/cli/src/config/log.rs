//! `guardian log`: the changes of an environment or of a project.

use super::base_changes::origin;
use super::history_text::{author, kind, name_approvers, review};
use super::moment::{EarlierState, document};
use crate::invocation::Invocation;
use crate::output::{ListTable, ago, coloured, inert, unified};
use clap::Args;
use futures_util::{StreamExt as _, TryStreamExt as _};
use guardian_client::api::{ActivityItem, Authored};
use guardian_client::{EnvironmentClient, Method, PAGE_SIZE_MAX};
use guardian_toolkit::exit;
use guardian_toolkit::failure::Result;
use serde::Serialize;
use std::future::ready;

const DEFAULT_LIMIT: usize = 50;

/// `guardian log`.
#[derive(Args, Debug)]
pub struct LogArgs {
    /// Only keys with this prefix
    prefix: Option<String>,
    /// The changes of all environments of the project
    #[arg(long)]
    all_envs: bool,
    /// Only the changes after a time or a revision, such as 1h or 2026-11-21T08:00:00Z
    #[arg(long, visible_alias = "from", value_name = "TIME", value_parser = EarlierState::parse)]
    since: Option<EarlierState>,
    /// Show how each change has altered the document
    #[arg(long)]
    diff: bool,
    /// Maximum number of changes, newest first. Default: 50, or all with --since
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: LogArgs) -> Result {
    if args.all_envs {
        invocation.target.refuse_environment("--all-envs")?;
    }
    let call = invocation.project()?.call(Method::GET, &["activity"]).query_if("prefix", args.prefix);
    let call = call.query_if("environment", (!args.all_envs).then(|| invocation.target.environment_name()));
    let limit = args.limit.unwrap_or(if args.since.is_some() { usize::MAX } else { DEFAULT_LIMIT });
    if let Some(EarlierState::Time(time)) = &args.since {
        time.announce();
    }
    let is_recent =
        |item: &ActivityItem| args.since.as_ref().is_none_or(|since| !since.includes(&item.change));
    let pages =
        call.query("page_size", limit.clamp(1, PAGE_SIZE_MAX.into())).pages::<Authored<ActivityItem>>();
    let mut changes: Vec<Authored<ActivityItem>> =
        pages.take(limit).try_take_while(|change| ready(Ok(is_recent(&change.item)))).try_collect().await?;
    name_approvers(invocation, changes.iter_mut().filter_map(|change| change.review.as_mut())).await;
    if args.diff && !changes.is_empty() {
        return print_diffs(invocation, changes, args.all_envs).await;
    }
    let table = ListTable::new("changes", "REVISION", |Authored { item, .. }: &Authored<ActivityItem>| {
        item.change.revision.to_string()
    })
    .column("ENVIRONMENT", |Authored { item, .. }| origin(&item.change).to_owned())
    .column("KEY", |Authored { item, .. }| item.key.clone().unwrap_or_default())
    .column("CHANGE", |Authored { item, .. }| what(item))
    .column("WHEN", |Authored { item, .. }| ago(&item.change.created_at))
    .column("BY", |change| author(&change.item.change, change.created_by_name.as_ref()))
    .column("MESSAGE", |Authored { item, .. }| item.change.message.clone());
    let is_reviewed = changes.iter().any(|change| change.review.is_some());
    let table =
        if is_reviewed { table.column("REVIEW", |change| review(change.review.as_ref())) } else { table };
    invocation.out.list(&changes, &table)
}

fn what(item: &ActivityItem) -> String {
    item.base.as_ref().map_or_else(|| kind(&item.change), |base| format!("base is {base}"))
}

#[derive(Serialize)]
struct LoggedDiff {
    #[serde(flatten)]
    change: Authored<ActivityItem>,
    diff: String,
}

impl LoggedDiff {
    fn text(&self) -> String {
        let Authored { item, created_by_name, review: outcome } = &self.change;
        let change = &item.change;
        let parts = [
            format!("revision {}", change.revision),
            origin(change).to_owned(),
            item.key.clone().unwrap_or_default(),
            what(item),
            ago(&change.created_at),
            author(change, created_by_name.as_ref()),
            change.message.clone(),
            review(outcome.as_ref()),
        ];
        format!("{}\n{}", inert(parts.join("  ").trim_end()), coloured(&self.diff))
    }
}

async fn print_diffs(
    invocation: &Invocation,
    changes: Vec<Authored<ActivityItem>>,
    all_envs: bool,
) -> Result {
    let project = invocation.project()?;
    let mut diffs = Vec::new();
    for change in changes {
        let name = if all_envs { origin(&change.item.change) } else { invocation.target.environment_name() };
        let diff = match diff(&project.environment(name), &change.item).await {
            Err(failure) if failure.status == exit::NOT_FOUND => {
                format!("(no diff: {})\n", failure.message())
            }
            diff => diff?,
        };
        diffs.push(LoggedDiff { change, diff });
    }
    if invocation.out.is_text() {
        return invocation.out.long_text(&diffs.iter().map(LoggedDiff::text).collect::<Vec<_>>().join("\n"));
    }
    let revision = |diff: &LoggedDiff| diff.change.item.change.revision.to_string();
    invocation.out.list(&diffs, &ListTable::new("changes", "REVISION", revision))
}

/// How the revision of a change has altered the effective document.
async fn diff(environment: &EnvironmentClient, item: &ActivityItem) -> Result<String> {
    let Some(key) = &item.key else { return Ok("(no diff: a base can change every config)\n".to_owned()) };
    let at = async |revision| document(environment, key, Some(&EarlierState::Revision(revision))).await;
    let revision = item.change.revision;
    Ok(unified(at(revision.saturating_sub(1)).await?.as_ref(), at(revision).await?.as_ref()))
}
