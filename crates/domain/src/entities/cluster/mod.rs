//! The cluster as a whole: its id, its format version, and its read-only mode. They are in the [header](crate::Header).

mod commands;
mod events;

use crate::upgrade::versions::{format_version_first, is_format_version_first};
use crate::{ClusterId, NewApiKey};
use serde::{Deserialize, Serialize};

/// The id, the format version and the first administrator key of a new cluster.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ClusterBootstrap {
    pub cluster_id: ClusterId,
    pub admin_key: NewApiKey,
    #[serde(default = "format_version_first", skip_serializing_if = "is_format_version_first")]
    pub active_version: u32,
}
