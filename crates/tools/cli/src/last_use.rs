//! The last use of each key in a list: its column, and the option `--unused`.

use crate::invocation::Invocation;
use crate::output::{ListTable, note};
use clap::Args;
use guardian_client::PAGE_SIZE_MAX;
use guardian_client::api::{KeyUseItem, LastUseBody, operations};
use guardian_toolkit::failure::Result;
use serde::Serialize;
use std::collections::BTreeMap;

/// The option that filters a list by last use.
#[derive(Args, Debug)]
pub struct UnusedArgs {
    /// Only the keys that no program uses in this environment; with DAYS, for at least so long
    #[arg(long, value_name = "DAYS", num_args = 0..=1, require_equals = true, default_missing_value = "0",
        value_parser = clap::value_parser!(u32).range(0..=365))]
    unused: Option<u32>,
}

/// The last uses of the keys of a list.
pub struct ListedUses {
    by_key: BTreeMap<String, LastUseBody>,
    is_filter: bool,
}

impl UnusedArgs {
    pub fn is_given(&self) -> bool {
        self.unused.is_some()
    }

    /// Reads the last uses in the command's environment. `None` if neither the filter nor a table needs them, or if only
    /// a table does and the server cannot say.
    pub async fn read(&self, invocation: &Invocation, prefix: Option<&str>) -> Result<Option<ListedUses>> {
        let is_filter = self.is_given();
        if !is_filter && !invocation.out.is_text() {
            return Ok(None);
        }

        let is_number = |prefix: &&str| prefix.parse::<u32>().is_ok();
        if let Some(days) = prefix.filter(is_number).filter(|_| self.unused == Some(0)) {
            note(&format!("note: {days} is taken as a key prefix; for {days} days, write --unused={days}"));
        }

        let call =
            invocation.project()?.request(operations::list_last_uses()).query("page_size", PAGE_SIZE_MAX);
        let call = call.query("environment", invocation.target.environment_name());
        let call = call.query_if("prefix", prefix).query_if("unused_days", self.unused);
        match call.pages::<KeyUseItem>().all().await {
            Ok(items) => {
                let by_key = items.into_iter().map(|item| (item.key, item.last_use)).collect();
                Ok(Some(ListedUses { by_key, is_filter }))
            }
            Err(error) if is_filter => Err(error.into()),
            Err(error) => {
                note(&format!("note: the last uses cannot be read: {error}"));
                Ok(None)
            }
        }
    }
}

/// An item of a list with its last use, which only tables show.
#[derive(Serialize)]
#[serde(transparent)]
pub struct UseRow<T> {
    pub item: T,
    #[serde(skip)]
    last_use: String,
}

/// The items that pass the filter.
pub fn use_rows<T>(items: Vec<T>, uses: Option<&ListedUses>, key: fn(&T) -> &str) -> Vec<UseRow<T>> {
    let row = |item: T| {
        let Some(uses) = uses else { return Some(UseRow { item, last_use: String::new() }) };
        let last_use = match uses.by_key.get(key(&item)) {
            None if uses.is_filter => return None,
            Some(LastUseBody { state, last_used_on, .. }) if state == "used" || state == "unused" => {
                last_used_on.as_deref().unwrap_or("none")
            }
            _ => "unknown",
        };
        Some(UseRow { item, last_use: last_use.to_owned() })
    };
    items.into_iter().filter_map(row).collect()
}

/// Adds the column of the last uses, if they were read.
pub fn with_last_use<T>(table: ListTable<UseRow<T>>, rows: &[UseRow<T>]) -> ListTable<UseRow<T>> {
    table.column_if_used(rows, "LAST USE", |row| row.last_use.clone())
}
