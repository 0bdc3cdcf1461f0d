//! `guardian search`: finds text in keys and documents.

use crate::document::leaves;
use crate::failure::Result;
use crate::invocation::Invocation;
use crate::output::ListTable;
use clap::Args;
use futures_util::StreamExt as _;
use guardian_client::api::{ConfigItem, Document};
use guardian_client::{Method, PAGE_SIZE_MAX};
use serde::Serialize;

/// `guardian search`.
#[derive(Args, Debug)]
pub struct SearchArgs {
    /// Text to find in keys, member names and values; case-insensitive
    text: String,
    /// Only configs with this key prefix
    #[arg(long, value_name = "PREFIX")]
    prefix: Option<String>,
}

/// A place that contains the text.
#[derive(Serialize)]
struct Hit {
    key: String,
    pointer: String,
    value: Document,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: SearchArgs) -> Result {
    let call = invocation.environment()?.call(Method::GET, &["configs"]).query("page_size", PAGE_SIZE_MAX);
    let mut configs = call.query("include", "content").query_if("prefix", args.prefix).pages::<ConfigItem>();
    let (wanted, mut hits) = (args.text.to_lowercase(), Vec::new());
    while let Some(config) = configs.next().await {
        hits.extend(find(&config?, &wanted));
    }
    let table = ListTable::new("matches", "KEY", |hit: &Hit| hit.key.clone())
        .column("AT", |hit| hit.pointer.clone())
        .column("VALUE", |hit| hit.value.as_str().to_owned());
    invocation.out.list(&hits, &table)
}

/// Finds the matches in a config. A matching key counts as one match.
fn find(config: &ConfigItem, wanted: &str) -> Vec<Hit> {
    let (key, Some(document)) = (&config.meta.key, &config.content) else { return Vec::new() };
    let hit =
        |pointer, value: &str| Hit { key: key.clone(), pointer, value: Document::from_checked(value.into()) };
    if key.to_lowercase().contains(wanted) {
        return vec![hit(String::new(), document.as_str())];
    }
    let has = |text: &str| text.to_lowercase().contains(wanted);
    let hits = leaves(document, true).into_iter();
    let hits = hits.filter(|leaf| has(&leaf.plain()) || leaf.names().any(has));
    hits.map(|leaf| hit(leaf.pointer(), &leaf.json)).collect()
}
