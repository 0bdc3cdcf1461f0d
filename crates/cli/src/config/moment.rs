//! Finds the revision that an environment had at a given time.

use crate::failure::{Failure, Result};
use crate::output::parse_time;
use futures_util::StreamExt as _;
use guardian_client::api::{ConfigItem, EnvironmentBody};
use guardian_client::{EnvironmentClient, Method, PAGE_SIZE_MAX};
use std::collections::BTreeSet;
use time::OffsetDateTime;

/// Resolves `text` to a revision. `text` is a revision number or a time (RFC 3339). A time resolves to the last change
/// at or before it.
pub async fn revision(environment: &EnvironmentClient, text: &str) -> Result<u64> {
    if let Ok(revision) = text.parse() {
        return Ok(revision);
    }
    let Some(time) = parse_time(text) else {
        return Err(Failure::usage(format!(
            "`{text}` is neither a revision nor a time such as 2026-11-21T08:00:00Z"
        )));
    };
    let then = list(environment, &[("at", text)]).await?;
    let mut newest = environment.call(Method::GET, &[]).json::<EnvironmentBody>().await?.revision;
    newest = then.iter().map(|config| config.meta.revision).fold(newest, u64::max);
    // The last change before that time may have deleted a config, which is then missing from `then`. So also search the
    // history of the configs that did not exist at that time.
    let existed: BTreeSet<&String> = then.iter().map(|config| &config.meta.key).collect();
    let now =
        list(environment, &[]).await?.into_iter().chain(list(environment, &[("deleted", "true")]).await?);
    for config in now.filter(|config| !existed.contains(&config.meta.key)) {
        newest = newest.max(last_change(environment, &config.meta.key, time).await?);
    }
    Ok(newest)
}

async fn list(environment: &EnvironmentClient, query: &[(&str, &str)]) -> Result<Vec<ConfigItem>> {
    let call = environment.call(Method::GET, &["configs"]).query("page_size", PAGE_SIZE_MAX);
    Ok(query.iter().fold(call, |call, (name, value)| call.query(name, value)).pages().all().await?)
}

/// The revision of the last change to a config at or before a time; 0 if there is none.
async fn last_change(environment: &EnvironmentClient, key: &str, time: OffsetDateTime) -> Result<u64> {
    let mut versions = environment.history(key);
    while let Some(version) = versions.next().await.transpose()? {
        if parse_time(&version.created_at).is_some_and(|made| made <= time) {
            return Ok(version.revision);
        }
    }
    Ok(0)
}
