//! Lists the instances that read some keys, and describes what they have reported.

use guardian_client::api::{InstanceBody, InstanceListBody, RejectedKeyBody, operations};
use guardian_client::{ApiResponse, Call, Error, PAGE_SIZE_MAX, ProjectClient};
use std::collections::BTreeSet;

/// The revision of the state in a response.
pub fn revision_of(answer: &ApiResponse) -> Option<u64> {
    answer.header("guardian-revision")?.parse().ok()
}

/// Reads the pages of a list of instances until it has `limit` of them. Also returns the lowest revision of the pages.
pub async fn list_instances(
    call: Call<InstanceListBody>,
    limit: usize,
) -> std::result::Result<(InstanceListBody, u64), Error> {
    let call = call.query("page_size", limit.clamp(1, PAGE_SIZE_MAX.into()));
    let first = call.clone().send().await?;
    let mut list = first.json::<InstanceListBody>()?;
    let mut revision = revision_of(&first);
    while !list.next_page_token.is_empty() && list.items.len() < limit {
        let answer = call.clone().query("page_token", &list.next_page_token).send().await?;
        let page: InstanceListBody = answer.json()?;
        list.items.extend(page.items);
        list.next_page_token = page.next_page_token;
        list.complete &= page.complete;
        revision = revision.min(revision_of(&answer));
    }
    Ok((list, revision.unwrap_or_default()))
}

pub(super) fn instances_call(
    project: &ProjectClient,
    environment: &str,
    keys: Option<&BTreeSet<String>>,
) -> Call<InstanceListBody> {
    let only = keys.filter(|keys| keys.len() == 1).and_then(BTreeSet::first);
    project.environment(environment).request(operations::list_instances()).query_if("key", only)
}

pub(super) fn reads(instance: &InstanceBody, keys: Option<&BTreeSet<String>>) -> bool {
    let Some(keys) = keys else { return true };
    let has_prefix = |prefix: &String| {
        keys.range::<String, _>(prefix..).next().is_some_and(|key| key.starts_with(prefix.as_str()))
    };
    instance.keys.is_empty() && instance.prefixes.is_empty()
        || instance.keys.iter().any(|key| keys.contains(key))
        || instance.prefixes.iter().any(has_prefix)
}

/// Names the key once, although the reason of an SDK begins with it.
pub fn key_and_reason(rejected: &RejectedKeyBody) -> String {
    let prefix = format!("{}: ", rejected.key);
    format!("{prefix}{}", rejected.reason.strip_prefix(prefix.as_str()).unwrap_or(&rejected.reason))
}

/// The reason is empty for a caller who may not read it.
pub fn crash_text(instance: &InstanceBody) -> Option<String> {
    let reason = instance.crash.as_ref()?;
    Some(if reason.is_empty() { "crashed".to_owned() } else { format!("crashed: {reason}") })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rejected_key_is_named_once() {
        let text = |reason: &str| key_and_reason(&RejectedKeyBody::new("db", reason));
        assert_eq!(text("db: no host"), "db: no host");
        assert_eq!(text("db.pool: too small"), "db: db.pool: too small");
    }
}
