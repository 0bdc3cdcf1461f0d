//! Reads the documents of some keys of an environment, in few requests.

use guardian_client::api::{ConfigItem, operations};
use guardian_client::{EnvironmentClient, PAGE_SIZE_MAX};
use guardian_toolkit::failure::Result;

/// The server takes 100 keys in a request, and a URL of 8 KiB.
const KEYS_MAX: usize = 100;
const QUERY_BYTES_MAX: usize = 6 * 1024;

/// The configs that exist, with their effective documents.
pub async fn read_keys(environment: &EnvironmentClient, keys: &[String]) -> Result<Vec<ConfigItem>> {
    let mut items = Vec::new();
    let mut rest = keys;
    while !rest.is_empty() {
        let (batch, later) = rest.split_at(batch_length(rest));
        let call = environment.request(operations::list_configs()).query("include", "content");
        let call =
            batch.iter().fold(call.query("page_size", PAGE_SIZE_MAX), |call, key| call.query("key", key));
        items.extend(call.pages().all().await?);
        rest = later;
    }
    Ok(items)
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
