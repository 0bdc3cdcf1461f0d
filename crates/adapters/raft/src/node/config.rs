//! The configuration of a node.

use super::ElectionTimeout;
use crate::log_store::OnFatal;
use crate::network::PeerTls;
use crate::observe::Observer;
use crate::space::SpaceLimits;
use crate::type_config::{NodeId, PeerInfo};
use application::ports::Clock;
use domain::{ClusterId, NewApiKey};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

/// A declared member of the cluster.
#[derive(Clone, Debug)]
pub struct NodeMember {
    /// The member id: random, and never reused after the member loses its disk.
    pub id: NodeId,
    /// The name for operators.
    pub name: String,
    /// `host:port` for peers.
    pub peer_addr: String,
    /// The address for clients.
    pub api_url: String,
}

/// The configuration of a node.
#[derive(Clone)]
pub struct NodeConfig {
    pub cluster_id: ClusterId,
    /// The id of this node; must be one of `members`.
    pub node_id: NodeId,
    pub data_dir: PathBuf,
    /// The listen address for peers.
    pub peer_listen: SocketAddr,
    /// The node's certificate and the cluster's CA.
    pub peer_tls: PeerTls,
    /// The initial members of the cluster; for a joining node, itself and some existing members.
    pub members: Vec<NodeMember>,
    /// The other initial members, if the settings contain only their names. `members` then contains only this node.
    pub named_members: Vec<PeerInfo>,
    /// Whether a node with a new data folder waits to join an existing cluster, instead of forming a new cluster.
    pub join: bool,
    /// The first administrator key, without its secret.
    pub admin_key: NewApiKey,
    /// How long a leader may be silent, and a vote may take.
    pub election_timeout: ElectionTimeout,
    /// Number of log entries between two snapshots.
    pub snapshot_every_entries: u64,
    /// Total size of the commands between two snapshots, in bytes. A snapshot starts when either this limit or
    /// `snapshot_every_entries` is reached.
    pub snapshot_every_bytes: u64,
    /// Rate limit for the large documents that one project writes through this node, in bytes per second; 0 means
    /// unlimited.
    pub large_bytes_per_second: u64,
    /// Maximum size of the cache of the state file, in bytes.
    pub cache_bytes: usize,
    /// The limits of disk space.
    pub space: SpaceLimits,
    /// The clock for the timestamps of commands while this node is the leader.
    pub clock: Arc<dyn Clock>,
    /// Receives metrics.
    pub observer: Arc<dyn Observer>,
    /// Called once if the node must stop; the process should exit.
    pub on_fatal: OnFatal,
}

impl std::fmt::Debug for NodeConfig {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NodeConfig").field("node_id", &self.node_id).finish_non_exhaustive()
    }
}

pub(super) fn peer_info(member: &NodeMember) -> PeerInfo {
    PeerInfo {
        name: member.name.clone(),
        peer_addr: member.peer_addr.clone(),
        api_url: member.api_url.clone(),
    }
}

pub(super) fn declared(members: &[NodeMember]) -> BTreeMap<NodeId, Arc<PeerInfo>> {
    members.iter().map(|member| (member.id, Arc::new(peer_info(member)))).collect()
}
