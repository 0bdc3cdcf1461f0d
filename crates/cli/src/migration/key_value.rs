//! Key-value stores: etcd and Consul.

use super::{ForeignConfig, value};
use crate::document;
use crate::exit;
use crate::failure::{Failure, Result};
use crate::output::Progress;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::Path;
use std::time::Duration;

/// Number of keys in one response of etcd.
const PAGE_SIZE: u32 = 500;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Time limit for one page.
const PAGE_TIMEOUT: Duration = Duration::from_mins(1);

/// A response of etcd's JSON gateway. `etcdctl get -w json` prints the same format.
#[derive(Deserialize)]
struct Range {
    header: Option<EtcdHeader>,
    #[serde(default)]
    kvs: Vec<Pair>,
    #[serde(default)]
    more: bool,
}

#[derive(Deserialize)]
struct EtcdHeader {
    /// The gateway returns a string, `etcdctl` a number.
    revision: Value,
}

/// A key-value pair. The value is in Base64; in etcd, the key is too.
#[derive(Deserialize)]
struct Pair {
    key: String,
    #[serde(default)]
    value: Option<String>,
}

/// Reads the configs of etcd from a URL, or from a file that `etcdctl get --prefix '' -w json` wrote.
pub async fn etcd(source: &Path, prefix: &str) -> Result<Vec<ForeignConfig>> {
    let url = source.to_string_lossy();
    if !url.starts_with("http://") && !url.starts_with("https://") {
        let range: Range = read(source)?;
        return range.kvs.into_iter().map(etcd_pair).collect();
    }
    let url = format!("{}/v3/kv/range", url.trim_end_matches('/'));
    let failed = |error: reqwest::Error| {
        let cause = std::error::Error::source(&error).map(|cause| format!(": {cause}")).unwrap_or_default();
        let failure = Failure::new(exit::UNAVAILABLE, format!("{url}: {error}{cause}"));
        failure.advise("if etcd needs TLS or a login, import the output of: etcdctl get --prefix '' -w json")
    };
    let mut client = reqwest::Client::builder().connect_timeout(CONNECT_TIMEOUT).timeout(PAGE_TIMEOUT);
    if url.starts_with("http://") {
        // The system's CA certificates are not loaded, because a small container has none.
        client = client.tls_certs_only(Vec::new());
    }
    let client = client.build().map_err(failed)?;
    let (mut found, mut revision) = (Vec::new(), None);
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
        let Range { header, kvs, more } = answer.map_err(failed)?.json().await.map_err(failed)?;
        progress.add(kvs.len() as u64);
        let Some(last) = kvs.last() else { return Ok(found) };
        from = decode("a key of etcd", &last.key)?;
        from.push(0);
        found.extend(kvs.into_iter().map(etcd_pair).collect::<Result<Vec<_>>>()?);
        if !more {
            return Ok(found);
        }
        // Keep the revision of the first page. Later headers report etcd's newest revision, not the one that was read.
        revision = revision.or(header.map(|header| header.revision));
    }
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

fn etcd_pair(pair: Pair) -> Result<ForeignConfig> {
    let name = String::from_utf8(decode("a key of etcd", &pair.key)?)
        .map_err(|error| Failure::usage(format!("a key of etcd is not UTF-8: {error}")))?;
    let content = value(&name, decode(&name, &pair.value.unwrap_or_default())?)?;
    Ok(ForeignConfig { name, environment: None, content })
}

/// Reads the output of `consul kv export`. Folders in it have no values and are skipped.
pub fn consul(source: &Path) -> Result<Vec<ForeignConfig>> {
    let pairs: Vec<Pair> = read(source)?;
    let pairs = pairs.into_iter().filter(|pair| !pair.key.ends_with('/'));
    let found = pairs.map(|Pair { key, value: text }| {
        let content = value(&key, decode(&key, &text.unwrap_or_default())?)?;
        Ok(ForeignConfig { name: key, environment: None, content })
    });
    found.collect()
}

fn read<T: for<'de> Deserialize<'de>>(source: &Path) -> Result<T> {
    let text = document::read(source)?;
    serde_json::from_str(&text).map_err(|error| {
        Failure::usage(format!("{} is not in the expected export format: {error}", source.display()))
    })
}

fn decode(name: &str, text: &str) -> Result<Vec<u8>> {
    BASE64_STANDARD.decode(text).map_err(|error| Failure::usage(format!("{name} is not in Base64: {error}")))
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
