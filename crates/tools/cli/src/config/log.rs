//! `guardian log`: the changes of an environment, of a project, or of all projects.

use super::base_changes::origin;
use super::history_text::{author, kind, name_approvers_in_projects, review};
use super::moment::{EarlierState, document};
use crate::all_projects::{WithProject, in_all_projects};
use crate::invocation::Invocation;
use crate::output::{ListTable, ago, coloured, config_diff, inert, note};
use clap::Args;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use guardian_client::api::{ActivityItem, Authored, operations};
use guardian_client::{EnvironmentClient, PAGE_SIZE_MAX};
use guardian_toolkit::exit;
use guardian_toolkit::failure::Result;
use serde::Serialize;
use std::future::ready;

const DEFAULT_LIMIT: usize = 50;
/// How many changes are compared at one time. Each takes two requests.
const CONCURRENT_DIFFS: usize = 8;

/// `guardian log`.
#[derive(Args, Debug)]
pub struct LogArgs {
    /// Only keys with this prefix
    prefix: Option<String>,
    /// The changes of all environments of the project
    #[arg(long)]
    all_envs: bool,
    /// The changes of all projects that you may read. With --env, only those of the environments of that name
    #[arg(long)]
    all_projects: bool,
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

type LoggedChange = WithProject<Authored<ActivityItem>>;

/// Runs the command.
pub async fn run(invocation: &Invocation, args: LogArgs) -> Result {
    if args.all_envs {
        invocation.target.refuse_environment("--all-envs")?;
    }
    let (call, environment) = if args.all_projects {
        (
            in_all_projects(invocation, operations::list_feed())?.untyped(),
            invocation.target.explicit_environment(),
        )
    } else {
        let call = invocation.project()?.request(operations::list_activity()).untyped();
        let environment = (!args.all_envs).then(|| invocation.target.environment_name());
        (call.query_if("environment", environment), environment)
    };

    let limit = args.limit.unwrap_or(if args.since.is_some() { usize::MAX } else { DEFAULT_LIMIT });
    if let Some(EarlierState::Time(time)) = &args.since {
        time.announce();
    }

    // One change more than the limit shows whether the list is cut.
    let wanted = limit.saturating_add(1);
    let call = call.query_if("prefix", args.prefix).query("page_size", wanted.min(PAGE_SIZE_MAX.into()));
    let is_recent = |change: &LoggedChange| {
        args.since.as_ref().is_none_or(|since| !since.includes(&activity(change).change))
    };
    let pages = call.pages::<LoggedChange>().take(wanted);
    let mut changes: Vec<LoggedChange> =
        pages.try_take_while(|change| ready(Ok(is_recent(change)))).try_collect().await?;
    let is_cut = changes.len() > limit;
    changes.truncate(limit);

    let reviews = changes
        .iter_mut()
        .filter_map(|change| Some((change.project.as_deref(), change.item.review.as_mut()?)));
    name_approvers_in_projects(invocation, reviews).await;
    if args.diff && !changes.is_empty() {
        print_diffs(invocation, changes, environment).await?;
    } else {
        invocation.out.list(&changes, &table(&changes))?;
    }

    if is_cut {
        let shown = if limit == 1 { "change is".to_owned() } else { format!("{limit} changes are") };
        note(&format!("Only the newest {shown} shown. Raise --limit for more."));
    }
    Ok(())
}

fn activity(change: &LoggedChange) -> &ActivityItem {
    &change.item.item
}

fn table(changes: &[LoggedChange]) -> ListTable<LoggedChange> {
    let table = ListTable::new("changes", "REVISION", |change| activity(change).change.revision.to_string())
        .column_if_used(changes, "PROJECT", |change| change.project.clone().unwrap_or_default())
        .column("ENVIRONMENT", |change| origin(&activity(change).change).to_owned())
        .column("KEY", |change| activity(change).key.clone().unwrap_or_default())
        .column("CHANGE", |change| what(activity(change)))
        .column("WHEN", |change| ago(&activity(change).change.created_at))
        .column("BY", |change| author(&activity(change).change, change.item.created_by_name.as_ref()))
        .column("MESSAGE", |change| activity(change).change.message.clone());
    let is_reviewed = changes.iter().any(|change| change.item.review.is_some());
    if is_reviewed { table.column("REVIEW", |change| review(change.item.review.as_ref())) } else { table }
}

fn what(item: &ActivityItem) -> String {
    item.base.as_ref().map_or_else(|| kind(&item.change), |base| format!("base is {base}"))
}

#[derive(Serialize)]
struct LoggedDiff {
    #[serde(flatten)]
    change: LoggedChange,
    diff: String,
}

impl LoggedDiff {
    fn text(&self) -> String {
        let Authored { item, created_by_name, review: outcome } = &self.change.item;
        let change = &item.change;
        let parts = [
            format!("revision {}", change.revision),
            self.change
                .project
                .iter()
                .map(String::as_str)
                .chain([origin(change)])
                .collect::<Vec<_>>()
                .join("  "),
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

/// Shows the documents of `environment`, or else those of the environment in which each change was made.
async fn print_diffs(
    invocation: &Invocation,
    changes: Vec<LoggedChange>,
    environment: Option<&str>,
) -> Result {
    let with_diff = async |change: LoggedChange| -> Result<LoggedDiff> {
        let project = invocation.project_or_own(change.project.as_deref())?;
        let name = environment.unwrap_or(origin(&activity(&change).change));
        let diff = match diff(&project.environment(name), activity(&change)).await {
            Err(failure) if failure.status == exit::NOT_FOUND => {
                format!("(no diff: {})\n", failure.message())
            }
            diff => diff?,
        };
        Ok(LoggedDiff { change, diff })
    };
    let diffs: Vec<_> = stream::iter(changes).map(with_diff).buffered(CONCURRENT_DIFFS).try_collect().await?;
    if invocation.out.is_text() {
        return invocation.out.long_text(&diffs.iter().map(LoggedDiff::text).collect::<Vec<_>>().join("\n"));
    }
    let revision = |diff: &LoggedDiff| activity(&diff.change).change.revision.to_string();
    invocation.out.list(&diffs, &ListTable::new("changes", "REVISION", revision))
}

/// How the revision of a change has altered the effective document.
async fn diff(environment: &EnvironmentClient, item: &ActivityItem) -> Result<String> {
    let Some(key) = &item.key else { return Ok("(no diff: a base can change every config)\n".to_owned()) };
    let at = async |revision| document(environment, key, Some(&EarlierState::Revision(revision))).await;
    let revision = item.change.revision;
    Ok(config_diff(key, at(revision.saturating_sub(1)).await?.as_ref(), at(revision).await?.as_ref()))
}
