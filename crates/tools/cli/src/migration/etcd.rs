//! Reads the keys of etcd, from a server or from an export. Refuses a part of the keys in place of all.

use super::findings::Findings;
use super::key_value::{self, decode};
use super::options::BinaryHandling;
use crate::output::Progress;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::Path;
use std::time::Duration;

/// Number of keys in one response of etcd.
const PAGE_SIZE: u32 = 500;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Time limit for one page.
const PAGE_TIMEOUT: Duration = Duration::from_mins(1);
const EXPORT_COMMAND: &str = "etcdctl get --prefix '' -w json";

/// A response of etcd's JSON gateway. `etcdctl get -w json` prints the same format, but with numbers where the gateway
/// has strings of digits.
#[derive(Deserialize)]
struct Range {
    header: Option<EtcdHeader>,
    #[serde(default)]
    kvs: Vec<EtcdPair>,
    #[serde(default)]
    more: bool,
    /// The number of keys in the range, including those that the response leaves out.
    #[serde(default)]
    count: Value,
}

#[derive(Deserialize)]
struct EtcdHeader {
    revision: Value,
}

/// A key and its value, both in Base64. etcd leaves out an empty value.
#[derive(Deserialize)]
struct EtcdPair {
    key: String,
    value: Option<String>,
    #[serde(default)]
    lease: Value,
}

/// Reads the keys with the prefix from a URL or a file.
pub async fn read(source: &Path, prefix: &str, binary: Option<BinaryHandling>) -> Result<Findings> {
    let url = source.to_string_lossy();
    let is_url = url.starts_with("http://") || url.starts_with("https://");
    let pairs = if is_url { download(&url, prefix).await? } else { export(source)? };
    let mut findings = Findings::default();
    for EtcdPair { key, value, lease } in pairs {
        let key = decode("a key of etcd", &key)?;
        if !key.starts_with(prefix.as_bytes()) {
            continue;
        }
        let Ok(name) = str::from_utf8(&key) else {
            // Base64 is no remedy for a key.
            let handling = binary.map(|_| BinaryHandling::Skip);
            findings.add_binary(format!("the key {}", key.escape_ascii()), &key, handling);
            continue;
        };
        if number(&lease) != 0 {
            findings.warn(format_args!("{name} has a lease, but its config will not expire"));
        }
        key_value::add(name, &value.unwrap_or_default(), binary, &mut findings)?;
    }
    Ok(findings)
}

fn export(path: &Path) -> Result<Vec<EtcdPair>> {
    let Range { kvs, more, count, .. } = key_value::export(path, EXPORT_COMMAND)?;
    let present = kvs.len() as u64;
    let count = number(&count);
    let fault = if count > present {
        format!("it has {present} of {count} keys")
    } else if more {
        "it says \"more\": true".to_owned()
    } else if present > 0 && kvs.iter().all(|pair| pair.value.is_none()) {
        "it has keys, but no values".to_owned()
    } else {
        return Ok(kvs);
    };
    let advice = format!("export without --limit, --keys-only and --count-only: {EXPORT_COMMAND}");
    Err(Failure::usage(format!("{} is not a whole export: {fault}", path.display())).advise(advice))
}

async fn download(url: &str, prefix: &str) -> Result<Vec<EtcdPair>> {
    let url = format!("{}/v3/kv/range", url.trim_end_matches('/'));
    let failed = |error: reqwest::Error| {
        let cause = std::error::Error::source(&error).map_or_default(|cause| format!(": {cause}"));
        let failure = Failure::new(exit::UNAVAILABLE, format!("{url}: {error}{cause}"));
        failure.advise(format!("if etcd needs TLS or a login, import the output of: {EXPORT_COMMAND}"))
    };

    let mut client = reqwest::Client::builder().connect_timeout(CONNECT_TIMEOUT).timeout(PAGE_TIMEOUT);
    if url.starts_with("http://") {
        // The system's CA certificates are not loaded, because a small container has none.
        client = client.tls_certs_only(Vec::new());
    }
    let client = client.build().map_err(failed)?;

    let mut found = Vec::new();
    let mut revision = None;
    let progress = Progress::items("Reading from etcd", None);
    let mut from = prefix.as_bytes().to_vec();
    loop {
        let range = json!({
            "key": BASE64_STANDARD.encode(if from.is_empty() { b"\0" } else { &from[..] }),
            "range_end": BASE64_STANDARD.encode(end_of(prefix.as_bytes())),
            "limit": PAGE_SIZE,
            // The first page is read at the newest revision. Later pages are read at that same revision.
            "revision": revision.clone().unwrap_or(json!(0)),
        });
        let answer =
            client.post(&url).json(&range).send().await.and_then(reqwest::Response::error_for_status);
        let Range { header, kvs, more, .. } = answer.map_err(failed)?.json().await.map_err(failed)?;
        progress.add(kvs.len() as u64);

        // The next page begins at the smallest key after the last one. A page without progress fails, because it would
        // be requested for ever.
        match kvs.last().map(|last| decode("a key of etcd", &last.key)).transpose()? {
            Some(last) if last >= from => from = [&last[..], b"\0"].concat(),
            None if found.is_empty() && !more => return Ok(found),
            _ => {
                let fault = format!("{url} announced more keys after {}, but sent none", found.len());
                return Err(Failure::new(exit::UNAVAILABLE, fault));
            }
        }

        found.extend(kvs);
        if !more {
            return Ok(found);
        }
        // Keep the revision of the first page. Later headers report etcd's newest revision, not the one that was read.
        revision = revision.or(header.map(|header| header.revision));
    }
}

/// A number of etcd; 0 if it is absent.
fn number(value: &Value) -> u64 {
    value.as_u64().or_else(|| value.as_str()?.parse().ok()).unwrap_or_default()
}

/// The end of the key range for a prefix: the prefix with its last byte incremented. If no byte can be incremented,
/// returns a single zero byte, which etcd reads as "no upper bound".
fn end_of(prefix: &[u8]) -> Vec<u8> {
    let mut end = prefix.to_vec();
    while let Some(last) = end.pop() {
        if last < u8::MAX {
            end.push(last + 1);
            return end;
        }
    }
    vec![0]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_has_all_keys_of_a_prefix() {
        assert_eq!(end_of(b"/a/"), b"/a0");
        assert_eq!(end_of(&[b'a', 0xff]), b"b");
        assert_eq!(end_of(b""), [0]);
    }
}
