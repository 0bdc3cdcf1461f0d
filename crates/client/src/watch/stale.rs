//! What a node can serve without a leader.

use super::origin::ConfigOrigin;
use guardian_api::{UnreadableConfig, WatchPut};
use std::collections::BTreeMap;
use std::time::Duration;

/// The stable configs of one node, which may lack the newest changes.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct StaleConfigs {
    /// The URL of the node.
    pub node: String,
    /// The time since the node last heard from a leader, or else since it started.
    pub age: Duration,
    pub origin: ConfigOrigin,
    pub revision: u64,
    pub configs: Vec<WatchPut>,
    /// The configs whose documents the node does not send, by key.
    pub unreadable: BTreeMap<String, UnreadableConfig>,
}
