//! `guardian flag list`. It downloads no document other than those of flags.

use super::summary::FlagOutline;
use crate::built_in::is_flag;
use crate::by_keys::read_keys;
use crate::complete;
use crate::invocation::Invocation;
use crate::last_use::{UnusedArgs, UseRow, use_rows, with_last_use};
use crate::output::{ListTable, ago};
use clap::Args;
use futures_util::TryStreamExt as _;
use guardian_client::EnvironmentClient;
use guardian_client::api::{ConfigBody, ConfigItem, ConfigMeta};
use guardian_toolkit::failure::Result;
use serde::Serialize;

/// `guardian flag list`.
#[derive(Args, Debug)]
pub struct ListArgs {
    /// Key prefix
    #[arg(add = complete::flags())]
    prefix: Option<String>,
    #[command(flatten)]
    unused: UnusedArgs,
}

/// A flag with the outline that a table shows of it.
#[derive(Serialize)]
#[serde(transparent)]
struct ListedFlag {
    config: ConfigBody,
    #[serde(skip)]
    outline: FlagOutline,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: ListArgs) -> Result {
    let flags =
        read_bound(&invocation.environment()?, args.prefix.as_deref().unwrap_or_default(), is_flag).await?;
    let uses = args.unused.read(invocation, args.prefix.as_deref()).await?;
    let flags =
        flags.into_iter().map(|config| ListedFlag { outline: FlagOutline::of(&config.content), config });
    let flags = use_rows(flags.collect(), uses.as_ref(), |flag| &flag.config.meta.key);

    let table = ListTable::new("flags", "KEY", |flag: &UseRow<ListedFlag>| flag.item.config.meta.key.clone())
        .column("STATE", |flag| flag.item.outline.state.to_owned())
        .column("DEFAULT", |flag| flag.item.outline.default.clone());
    let table = with_last_use(table, &flags)
        .column("TARGETING", |flag| flag.item.outline.targeting.clone())
        .minor_column("VARIANTS", |flag| flag.item.outline.variants.clone())
        .minor_column("CHANGED", |flag| ago(&flag.item.config.meta.updated_at));
    let is_layered = flags.iter().any(|flag| flag.item.config.meta.layers.is_some());
    let table = if is_layered {
        table.column("LAYERS", |flag| crate::config::layers(&flag.item.config.meta))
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
    let with_content = |ConfigItem { meta, content, .. }| {
        let content = content.filter(|_| is_wanted(&meta))?;
        Some(ConfigBody { meta, content, unchanged: None })
    };
    Ok(read_keys(environment, &keys).await?.into_iter().filter_map(with_content).collect())
}
