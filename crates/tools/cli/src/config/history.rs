//! `guardian history`: the versions of a config.

use super::base_changes::{explain, is_from_base, mention, origin};
use super::history_text::{author, circumstances, kind, name_approvers, review};
use super::list::schema;
use super::suggest;
use crate::complete;
use crate::invocation::Invocation;
use crate::output::{ListTable, ago, note, pretty};
use crate::secret::mask::{masked, without_passwords};
use clap::Args;
use futures_util::{StreamExt as _, TryStreamExt as _};
use guardian_client::api::{Authored, Code, HistoryItem, HistoryVersion, ReviewBody, operations};
use guardian_client::{Call, EnvironmentClient};
use guardian_toolkit::failure::Result;
use serde::{Deserialize, Serialize};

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
    let HistoryArgs { key, version, mut effective, limit } = args;
    let environment = invocation.environment()?;
    if let Some(version) = version {
        return one_version(invocation, &environment, &key, version).await;
    }

    let call = || environment.request(operations::list_config_history(&key)).untyped();
    let all_changes = || newest(call().query("layer", "effective"), limit);
    let mut versions = if effective { all_changes().await } else { newest(call(), limit).await };
    if !effective
        && versions.as_ref().is_err_and(|failure| failure.code == Some(Code::ConfigNotFound))
        && let Ok(inherited) = all_changes().await
    {
        note(&format!("{} has no versions of {key}. These changes come from its base.", environment.name()));
        versions = Ok(inherited);
        effective = true;
    }
    let mut versions = suggest(&environment, &key, versions).await?;

    name_approvers(invocation, versions.iter_mut().filter_map(|version| version.review.as_mut())).await;
    invocation
        .out
        .list(&versions, &table(effective, versions.iter().any(|version| version.review.is_some())))?;

    let versions: Vec<HistoryItem> = versions.into_iter().map(|version| version.item).collect();
    if !effective && let Some(oldest) = versions.last() {
        mention(invocation, &environment, &key, oldest.version, &[]).await;
    } else if let Some(last) = versions.first().filter(|last| is_from_base(&environment, last)) {
        explain(invocation, &environment, &key, std::slice::from_ref(last), &[]).await;
    }
    Ok(())
}

async fn newest(history: Call, limit: usize) -> Result<Vec<Authored<HistoryItem>>> {
    Ok(history.pages().take(limit).try_collect().await?)
}

fn table(effective: bool, reviewed: bool) -> ListTable<Authored<HistoryItem>> {
    let table = ListTable::new("versions", "VERSION", |version: &Authored<HistoryItem>| {
        version.item.version.to_string()
    })
    .column("CHANGE", |version| kind(&version.item));
    let table = if effective {
        table.column("ENVIRONMENT", |version| origin(&version.item).to_owned())
    } else {
        table
    };
    let table = table
        .column("WHEN", |version| ago(&version.item.created_at))
        .column("BY", |version| author(&version.item, version.created_by_name.as_ref()))
        .minor_column("SCHEMA", |version| schema(version.item.schema.as_ref()))
        .minor_column("REVISION", |version| version.item.revision.to_string())
        .column("MESSAGE", |version| version.item.message.clone());
    if reviewed { table.column("REVIEW", |version| review(version.review.as_ref())) } else { table }
}

/// One version with its review. [`Authored`] cannot read an item that has a document.
#[derive(Serialize)]
struct ReviewedVersion<'a> {
    #[serde(flatten)]
    version: &'a HistoryVersion,
    #[serde(flatten)]
    member: &'a ReviewMember,
}

#[derive(Deserialize, Serialize)]
struct ReviewMember {
    #[serde(skip_serializing_if = "Option::is_none")]
    review: Option<ReviewBody>,
}

async fn one_version(
    invocation: &Invocation,
    environment: &EnvironmentClient,
    key: &str,
    version: u64,
) -> Result {
    let call = environment.request(operations::get_config_version(key, version));
    let found = call.send().await;
    if found.as_ref().is_err_and(|error| error.code() == Some(Code::VersionNotFound)) {
        mention(invocation, environment, key, version, &[]).await;
    }

    let answer = found?;
    let found = answer.json::<HistoryVersion>()?;
    let mut member = answer.json::<ReviewMember>()?;
    name_approvers(invocation, member.review.iter_mut()).await;

    let item = &found.item;
    let document = found.content.as_ref().map_or("null", |content| content.as_str());
    invocation.out.value(
        &ReviewedVersion { version: &found, member: &member },
        &item.version.to_string(),
        || {
            let document = pretty(&masked(&without_passwords(key, document)), console::colors_enabled());
            let review = member
                .review
                .as_ref()
                .map_or_default(|outcome| format!("\nReview: {}", review(Some(outcome))));
            format!("Version {}, {} {}{review}\n\n{document}", item.version, kind(item), circumstances(item))
        },
    )
}
