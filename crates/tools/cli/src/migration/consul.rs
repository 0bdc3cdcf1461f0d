//! Reads an export of Consul KV.

use super::findings::Findings;
use super::key_value;
use super::options::BinaryHandling;
use guardian_toolkit::failure::Result;
use serde::Deserialize;
use std::path::Path;

/// An entry of `consul kv export`. Consul's HTTP API has the same members, with capital letters.
#[derive(Deserialize)]
struct ConsulPair {
    #[serde(alias = "Key")]
    key: String,
    /// In Base64. The member is required, and `null` is an empty value.
    #[serde(alias = "Value", deserialize_with = "Option::deserialize")]
    value: Option<String>,
    #[serde(alias = "Flags", default)]
    flags: u64,
}

/// Reads the keys with the prefix. An entry that only stands for a folder is no config.
pub fn read(path: &Path, prefix: &str, binary: Option<BinaryHandling>) -> Result<Findings> {
    let pairs: Vec<ConsulPair> = key_value::export(path, "consul kv export")?;
    let mut findings = Findings::default();
    for ConsulPair { key, value, flags } in pairs {
        let value = value.unwrap_or_default();
        if !key.starts_with(prefix) || (key.ends_with('/') && value.is_empty()) {
            continue;
        }
        if flags != 0 {
            findings.warn(format_args!("{key} has the flags {flags}, which are not imported"));
        }
        key_value::add(&key, &value, binary, &mut findings)?;
    }
    Ok(findings)
}
