//! Bodies of the cluster. Ids are strings, because JavaScript rounds 63-bit numbers.

use crate::members::present;
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The cluster, as the answering node sees it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "cluster_id": "prod", "node_id": "4611686018427387904", "leader_id": "4611686018427387904", "term": 3,
    "revision": 1042, "active_version": 7, "read_only": false, "members": [{
    "id": "4611686018427387904", "name": "node1", "role": "leader", "voter": true, "reachable": true,
    "applied_index": 2093, "lag": 0, "peer_addr": "10.0.0.1:9080", "api_url": "http://10.0.0.1:8080",
    "release": "0.6.0"
}],
    "audit_head": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"
})))]
pub struct ClusterBody {
    /// The id of the cluster.
    pub cluster_id: String,
    /// The id of the answering node. A decimal number as a string, because it may exceed 2^53.
    #[cfg_attr(feature = "openapi", schema(example = "1"))]
    pub node_id: String,
    /// The id of the leader; `null` if unknown. A decimal number as a string.
    #[cfg_attr(feature = "openapi", schema(required = true, example = "1"))]
    pub leader_id: Option<String>,
    /// The election term.
    pub term: u64,
    /// The revision that the answering node has applied.
    pub revision: u64,
    /// The active format version.
    pub active_version: u32,
    /// Whether changes are refused for maintenance.
    #[serde(default)]
    pub read_only: bool,
    /// The members, sorted by id.
    pub members: Vec<MemberBody>,
    /// The head of the audit chain at `revision`, in hexadecimal.
    pub audit_head: String,
}

/// A member of the cluster.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "id": "4611686018427387904", "name": "node1", "role": "leader", "voter": true, "reachable": true,
    "applied_index": 2093, "lag": 0, "peer_addr": "10.0.0.1:9080", "api_url": "http://10.0.0.1:8080",
    "release": "0.6.0"
})))]
pub struct MemberBody {
    /// The id. A decimal number as a string, because it may exceed 2^53.
    #[cfg_attr(feature = "openapi", schema(example = "1"))]
    pub id: String,
    /// Its `node.name`.
    pub name: String,
    /// The Raft role.
    pub role: RaftRoleBody,
    /// Whether the member is a voter.
    pub voter: bool,
    /// Whether the answering node can reach the member.
    pub reachable: bool,
    /// The applied log index; `null` if unknown.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub applied_index: Option<u64>,
    /// How many log entries the member is behind; `null` if unknown.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub lag: Option<u64>,
    /// The address for other members: host and port.
    pub peer_addr: String,
    /// The URL for clients.
    pub api_url: String,
    /// The release that the member runs; `null` if unknown.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub release: Option<String>,
    /// Whether the member is low on disk space, so that changes are refused with `disk_full`; absent if unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk_low: Option<bool>,
}

/// The Raft role of a member.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum RaftRoleBody {
    /// Accepts writes.
    Leader,
    /// Votes and replicates.
    Follower,
    /// Replicates without a vote.
    Learner,
}

/// A node to add. It must be running, with `cluster.join` and an empty data folder.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "id": "4611686018427387904", "name": "node4", "peer_addr": "10.0.0.4:9080",
    "api_url": "http://10.0.0.4:8080"
})))]
#[serde(deny_unknown_fields)]
pub struct NewMemberBody {
    /// The `node.id`, as a decimal string from 1 to 2^63 - 1. Ids cannot be reused.
    #[cfg_attr(feature = "openapi", schema(max_length = 19, pattern = "member id"))]
    pub id: String,
    /// The `node.name` of the member, which its certificate contains.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 63, pattern = "name"))]
    pub name: String,
    /// The address for other members: host and port.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "host and port"))]
    pub peer_addr: String,
    /// The URL for clients: http or https, without a user, query or fragment.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "url"))]
    pub api_url: String,
    /// Whether the member is a learner. To promote it to a voter, add it again without this field.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(feature = "openapi", schema(required = false))]
    pub learner: bool,
    /// The id of a member to remove first. Its name and addresses may be reused.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = String, required = false, max_length = 19, pattern = "member id"))]
    pub replaces: Option<String>,
}

/// New addresses of a member; omitted addresses do not change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(min_properties = 1, example = json!({ "peer_addr": "10.0.1.4:9080" })))]
#[serde(deny_unknown_fields)]
pub struct MemberChange {
    /// The address for other members: host and port.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = String, required = false, max_length = 255,
        pattern = "host and port"))]
    pub peer_addr: Option<String>,
    /// The URL for clients: http or https, without a user, query or fragment.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = String, required = false, max_length = 255, pattern = "url"))]
    pub api_url: Option<String>,
}

/// A leadership transfer.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({ "to": "4611686018427387904" })))]
#[serde(deny_unknown_fields)]
pub struct TransferBody {
    /// The id of a voter. The default is the voter with the longest log.
    #[cfg_attr(feature = "openapi", schema(max_length = 19, pattern = "member id"))]
    pub to: Option<String>,
}

/// The log filter of a node.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(as = LogFilterBody, example = json!({ "filter": "info,openraft=error" })))]
#[serde(deny_unknown_fields)]
pub struct LogFilterChange {
    /// A level (`off`, `error`, `warn`, `info`, `debug`, `trace`), with exceptions for modules, as in `log.filter`.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 1024))]
    pub filter: String,
}

/// The current log filter of a node.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct LogFilterBody {
    /// A level (`off`, `error`, `warn`, `info`, `debug`, `trace`), with exceptions for modules, as in `log.filter`.
    pub filter: String,
}

/// The format version that the cluster uses.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({ "active_version": 7 })))]
pub struct ActiveVersionBody {
    /// The active format version.
    pub active_version: u32,
}

/// Whether the cluster is read-only.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({ "read_only": true })))]
#[serde(deny_unknown_fields)]
pub struct ReadOnlyChange {
    /// `true`: refuse changes for maintenance. `false`: accept them.
    pub read_only: bool,
}

/// The diagnostics of a node, for support.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "version": "0.6.0", "settings": {"http": {"watchers_max": 10000}}, "log": ["INFO node started"]
})))]
pub struct DiagnosticsBody {
    /// The version of the program.
    pub version: String,
    /// The settings by section. Values that may contain a secret are hidden.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub settings: serde_json::Value,
    /// The latest log lines, oldest first, without the access log. At most 256 KiB.
    pub log: Vec<String>,
}

/// The leader.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"leader_id": "4611686018427387904"})))]
pub struct LeaderBody {
    /// The id of the leader. A decimal number as a string.
    #[cfg_attr(feature = "openapi", schema(example = "1"))]
    pub leader_id: String,
}
