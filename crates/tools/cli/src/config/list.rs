//! `guardian list`: the configs of an environment.

use crate::built_in::BUILT_IN_VERSION;
use crate::complete;
use crate::invocation::Invocation;
use crate::last_use::{UnusedArgs, UseRow, use_rows, with_last_use};
use crate::output::{Format, ListTable, ago, note};
use clap::Args;
use guardian_client::PAGE_SIZE_MAX;
use guardian_client::api::{ConfigItem, ConfigMeta, SchemaRefBody, operations};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;

/// `guardian list`.
#[derive(Args, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct ListArgs {
    /// Key prefix
    #[arg(add = complete::keys())]
    prefix: Option<String>,
    /// List deleted configs
    #[arg(long, conflicts_with = "unused")]
    deleted: bool,
    /// List only the environment's own layers, without inherited configs
    #[arg(long)]
    own: bool,
    /// Include the documents in JSON and YAML output
    #[arg(long)]
    content: bool,
    /// With --content: print secrets in plaintext. Needs the permission config:secret:read
    #[arg(long, requires = "content")]
    reveal: bool,
    /// The state at a time, such as 2026-11-21T08:00:00Z, 2h or '10 minutes ago'
    #[arg(long, value_name = "TIME", value_parser = GivenTime::past, conflicts_with = "unused")]
    at: Option<GivenTime>,
    #[command(flatten)]
    unused: UnusedArgs,
}

impl ListArgs {
    /// Whether the command prints documents that a program may use. A list of unused ones is for their removal.
    pub fn has_content(&self) -> bool {
        self.content && !self.unused.is_given()
    }
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: ListArgs) -> Result {
    let call =
        invocation.environment()?.request(operations::list_configs()).query("page_size", PAGE_SIZE_MAX);
    let call = call
        .query_if("prefix", args.prefix.as_ref())
        .query_if("at", args.at.as_ref().map(GivenTime::announce));
    let call = call.query_if("deleted", args.deleted.then_some(true));
    let call = call.query_if("layer", args.own.then_some("own"));
    let shows_documents = !invocation.out.is_text() && invocation.out.format() != Some(Format::Name);
    if args.reveal && !shows_documents {
        return Err(Failure::usage("this format has no documents to reveal").advise("add -o json or -o yaml"));
    }
    let call = call.query_if("reveal", args.reveal.then_some(true));
    let configs =
        call.query_if("include", args.content.then_some("content")).pages::<ConfigItem>().all().await?;

    let is_present = !args.deleted && args.at.is_none();
    let uses = if is_present { args.unused.read(invocation, args.prefix.as_deref()).await? } else { None };
    let configs = use_rows(configs, uses.as_ref(), |config| &config.meta.key);

    let is_layered = configs.iter().any(|config| config.item.meta.layers.is_some());
    let table = ListTable::new("configs", "KEY", |config: &UseRow<ConfigItem>| config.item.meta.key.clone())
        .column("VERSION", |config| config.item.meta.version.to_string())
        .column("CHANGED", |config| ago(&config.item.meta.updated_at));
    let table = with_last_use(table, &configs)
        .column("SCHEMA", |config| schema(config.item.meta.schema.as_ref()))
        .column("MESSAGE", |config| config.item.meta.message.clone());
    let table = if is_layered { table.column("LAYERS", |config| layers(&config.item.meta)) } else { table };
    invocation.out.list(&configs, &table)?;

    if is_present && invocation.out.is_text() {
        let is_listed = |key: &str| key.starts_with(args.prefix.as_deref().unwrap_or_default());
        Box::pin(crate::temporary::note_values(invocation, is_listed)).await;
    }
    let mut documents = configs.iter().filter_map(|config| config.item.content.as_ref());
    if shows_documents && !args.reveal && documents.any(|document| !document.secrets().is_empty()) {
        note("note: this has ciphertext for secrets; --reveal prints the plaintext");
    }
    Ok(())
}

/// A schema version as text for users, such as `limits@3`. The built-in schema has no number.
pub fn schema(schema: Option<&SchemaRefBody>) -> String {
    match schema {
        None => String::new(),
        Some(SchemaRefBody { name, version: BUILT_IN_VERSION }) => name.clone(),
        Some(SchemaRefBody { name, version }) => format!("{name}@{version}"),
    }
}

/// The environments that the document comes from, such as `staging+common`.
pub fn layers(config: &ConfigMeta) -> String {
    let layers = config.layers.iter().flatten();
    layers.map(|layer| layer.environment.as_str()).collect::<Vec<_>>().join("+")
}
