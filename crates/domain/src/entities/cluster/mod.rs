//! The cluster as a whole: its id, its format version, and its read-only mode. They are in the [header](crate::Header).

mod commands;
mod events;

use crate::format_version::supported::{format_version_min, is_format_version_min};
use crate::{ClusterId, NewApiKey};
use serde::{Deserialize, Serialize};

/// The id, the format version and the first administrator key of a new cluster.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ClusterBootstrap {
    pub cluster_id: ClusterId,
    pub admin_key: NewApiKey,
    #[serde(default = "format_version_min", skip_serializing_if = "is_format_version_min")]
    pub active_version: u32,
}
