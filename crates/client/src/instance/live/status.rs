//! What a [`Guardian`](super::Guardian) says about itself.

use serde::Serialize;
use std::collections::BTreeMap;

/// The state of a [`Guardian`](super::Guardian), for a health endpoint.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct GuardianStatus {
    /// The revision of the running configs.
    pub revision: u64,
    pub source: ConfigSource,
    /// Whether it has started from the cache, and no node has answered since.
    pub from_cache: bool,
    /// Why no changes arrive at present, which includes a closed client, or which of its tasks has panicked.
    pub connection_error: Option<String>,
    /// Why the last write of the cache has failed.
    pub cache_error: Option<String>,
    /// The reasons for the rejected stable configs, by key.
    pub rejected: BTreeMap<String, String>,
    /// The reasons for the rejected candidates, by change request.
    pub rejected_candidates: BTreeMap<u64, String>,
}

/// Where the running configs are from. It is serialized in lower case.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum ConfigSource {
    /// A node that had a leader, or the fake.
    #[default]
    Cluster,
    /// A node that answered alone at the start, and may lack the newest changes.
    Stale,
    /// The cache on disk.
    Cache,
    /// The file in `GUARDIAN_OFFLINE_FILE`.
    File,
}
