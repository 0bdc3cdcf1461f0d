//! `guardian flag list`. It downloads no document other than those of flags.

use super::summary::FlagOutline;
use crate::built_in::is_flag;
use crate::complete;
use crate::invocation::Invocation;
use crate::last_use::{UnusedArgs, UseRow, use_rows, with_last_use};
use crate::output::{ListTable, ago};
use clap::Args;
use futures_util::TryStreamExt as _;
use guardian_client::api::{ConfigBody, ConfigItem, ConfigMeta, operations};
use guardian_client::{EnvironmentClient, PAGE_SIZE_MAX};
use guardian_toolkit::failure::Result;

/// The server takes 100 keys in a request, and a URL of 8 KiB.
const KEYS_MAX: usize = 100;
const QUERY_BYTES_MAX: usize = 6 * 1024;

/// `guardian flag list`.
#[derive(Args, Debug)]
pub struct ListArgs {
    /// Key prefix
    #[arg(add = complete::flags())]
    prefix: Option<String>,
    #[command(flatten)]
    unused: UnusedArgs,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: ListArgs) -> Result {
    let flags =
        read_bound(&invocation.environment()?, args.prefix.as_deref().unwrap_or_default(), is_flag).await?;
    let uses = args.unused.read(invocation, args.prefix.as_deref()).await?;
    let flags = use_rows(flags, uses.as_ref(), |flag| &flag.meta.key);

    let table = ListTable::new("flags", "KEY", |flag: &UseRow<ConfigBody>| flag.item.meta.key.clone())
        .column("STATE", |flag| FlagOutline::of(&flag.item.content).state.to_owned())
        .column("DEFAULT", |flag| FlagOutline::of(&flag.item.content).default);
    let table = with_last_use(table, &flags)
        .column("TARGETING", |flag| FlagOutline::of(&flag.item.content).targeting)
        .minor_column("VARIANTS", |flag| FlagOutline::of(&flag.item.content).variants)
        .minor_column("CHANGED", |flag| ago(&flag.item.meta.updated_at));
    let is_layered = flags.iter().any(|flag| flag.item.meta.layers.is_some());
    let table = if is_layered {
        table.column("LAYERS", |flag| crate::config::layers(&flag.item.meta))
    } else {
        table
    };
    invocation.out.list(&flags, &table)
}

/// The flags or the segments, sorted by key. The list of a schema's configs would not do: it omits the bases that the caller may not
/// read, and with them the flags that the environment inherits.
pub async fn read_bound(
    environment: &EnvironmentClient,
    prefix: &str,
    is_wanted: fn(&ConfigMeta) -> bool,
) -> Result<Vec<ConfigBody>> {
    let keys = environment
        .list(prefix)
        .try_filter_map(async |item: ConfigItem| Ok(is_wanted(&item.meta).then_some(item.meta.key)));
    let keys: Vec<String> = keys.try_collect().await?;
    let mut flags = Vec::new();
    let mut rest = &keys[..];
    while !rest.is_empty() {
        let (batch, later) = rest.split_at(batch_length(rest));
        let call = environment.request(operations::list_configs()).query("include", "content");
        let call =
            batch.iter().fold(call.query("page_size", PAGE_SIZE_MAX), |call, key| call.query("key", key));
        for ConfigItem { meta, content, .. } in call.pages().all().await? {
            let content = content.filter(|_| is_wanted(&meta));
            flags.extend(content.map(|content| ConfigBody { meta, content, unchanged: None }));
        }
        rest = later;
    }
    Ok(flags)
}

/// How many of the keys fit into one request; at least one.
fn batch_length(keys: &[String]) -> usize {
    let mut bytes = 0;
    let fitting = keys.iter().take(KEYS_MAX).take_while(|key| {
        // A percent-encoded character has three bytes.
        bytes += "&key=".len() + 3 * key.len();
        bytes <= QUERY_BYTES_MAX
    });
    fitting.count().max(1)
}
