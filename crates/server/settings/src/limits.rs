//! The limits of requests. See the module `sections` for how settings are declared.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// Limits of this node. Requests that exceed a rate limit are refused with 429 `rate_limited`.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct LimitsSection {
    /// Whether the rates per principal hold for all nodes together. Otherwise each node counts only its own requests, so
    /// a client that uses three nodes gets three times each rate. On in the settings of a new cluster.
    pub cluster_wide: bool,
    /// Reads per principal. This is also the burst size. 0 disables the limit.
    #[default = 50_000]
    #[schemars(range(max = 1_000_000))]
    pub read_per_second: u32,
    /// Changes per principal. 0 disables the limit.
    #[default = 20_000]
    #[schemars(range(max = 1_000_000))]
    pub write_per_second: u32,
    /// Watches opened per principal. 0 disables the limit.
    #[default = 20_000]
    #[schemars(range(max = 1_000_000))]
    pub watch_open_per_second: u32,
    /// Sign-ins, refreshes and registrations per client address and node. 0 disables the limit. Password guessing is
    /// throttled separately, for all nodes together.
    #[default = 300]
    #[schemars(range(max = 1_000_000))]
    pub sign_in_per_minute: u32,
    /// Requests with a missing or invalid credential, per client address and node. 0 disables the limit.
    #[default = 200]
    #[schemars(range(max = 1_000_000))]
    pub anonymous_per_second: u32,
    /// MiB of documents and schemas that one project may write through this node per second. Only changes of at least
    /// 64 KiB count, and they run one at a time. 0 disables the limit. Above the limit, a change waits for some seconds
    /// and is then refused with 503 `overloaded`. At most 16 MiB of changes per project may wait. Parsing, patching,
    /// hashing, merging and comparing large documents is limited to four times this rate, including reads, dry runs and
    /// refused requests.
    #[default = 4]
    #[schemars(range(max = 65_536))]
    pub large_mib_per_second: u64,
    /// Maximum MiB of responses that one principal has requested but not yet read. Above the limit, a request waits
    /// briefly and is then refused with 503 `overloaded`.
    #[default = 64]
    #[schemars(range(min = 16, max = 65_536))]
    pub answer_mib_per_principal: usize,
    /// Maximum MiB of responses that all clients of this node together have requested but not yet read.
    #[default = 512]
    #[schemars(range(min = 16, max = 1_048_576))]
    pub answer_mib: usize,
    /// Maximum number of requests in progress; 0 means 256 for each processor core. One project may run an eighth of
    /// this number at a time. Lower the limit if the node shares its cores. Raise it if disks or the network are slow.
    /// Reports of instances that wait for their turn do not count.
    #[schemars(range(max = 1_048_576))]
    pub requests_max: usize,
}

impl LimitsSection {
    /// The rate at which a project may write large documents, in bytes per second; 0 means unlimited.
    pub fn large_bytes_per_second(&self) -> u64 {
        self.large_mib_per_second * 1024 * 1024
    }
}
