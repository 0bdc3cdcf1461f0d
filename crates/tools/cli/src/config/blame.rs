//! `guardian blame`: who set each value of a document, when and why.

use super::history_text::{author, name_approvers, review};
use super::suggest;
use crate::complete;
use crate::invocation::Invocation;
use crate::output::{ListTable, ago, note};
use crate::secret::mask::masked;
use clap::Args;
use guardian_client::api::{Authored, BlameBody, HistoryItem, operations};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use serde::Serialize;

/// `guardian blame`.
#[derive(Args, Debug)]
pub struct BlameArgs {
    /// Key of the config
    #[arg(add = complete::keys())]
    key: String,
    /// Only the values at or below this JSON Pointer
    #[arg(long, value_name = "POINTER")]
    pointer: Option<String>,
}

/// A value with the change that set it.
#[derive(Serialize)]
struct BlameLine {
    pointer: String,
    preview: String,
    environment: String,
    change: Option<Authored<HistoryItem>>,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, BlameArgs { key, pointer }: BlameArgs) -> Result {
    let environment = invocation.environment()?;
    let call = environment.request(operations::blame_config(&key)).query_if("pointer", pointer.as_ref());
    let BlameBody { values, mut changes, more } =
        suggest(&environment, &key, call.json().await.map_err(Failure::from)).await?;
    if let Some(pointer) = pointer.filter(|_| values.is_empty() && !more) {
        let failure = Failure::new(exit::NOT_FOUND, format!("{key} has no value at {pointer}"));
        return Err(failure.advise("an array of scalars counts as one value"));
    }

    name_approvers(invocation, changes.iter_mut().filter_map(|change| change.review.as_mut())).await;
    let lines: Vec<BlameLine> = values
        .into_iter()
        .map(|value| BlameLine {
            change: value.change.and_then(|index| changes.get(index)).cloned(),
            pointer: value.pointer,
            preview: masked(&value.preview),
            environment: value.environment,
        })
        .collect();

    let table = ListTable::new("values", "AT", |line: &BlameLine| line.pointer.clone())
        .column("VALUE", |line| line.preview.clone())
        .column("LAYER", |line| line.environment.clone())
        .column("WHEN", |line| {
            line.change.as_ref().map_or_else(|| "earlier".to_owned(), |change| ago(&change.item.created_at))
        })
        .column("BY", |line| {
            line.change
                .as_ref()
                .map_or_default(|change| author(&change.item, change.created_by_name.as_ref()))
        })
        .column("MESSAGE", |line| line.change.as_ref().map_or_default(|change| change.item.message.clone()));
    let reviewed = |line: &BlameLine| review(line.change.as_ref().and_then(|change| change.review.as_ref()));
    let table = if changes.iter().any(|change| change.review.is_some()) {
        table.column("REVIEW", reviewed)
    } else {
        table
    };

    invocation.out.list(&lines, &table)?;
    if more {
        note("The document has more values. Select a part with --pointer.");
    }
    Ok(())
}
