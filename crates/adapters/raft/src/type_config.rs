//! The types for openraft: an opaque command, an opaque reply, numbered nodes. Only the state machine knows
//! the content of the bytes.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use openraft::type_config::alias::{
    LeaderIdOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};

openraft::declare_raft_types!(
    /// The type configuration of openraft. It clones the addresses of the leader several times for each message.
    pub TypeConfig:
        D = Payload,
        R = EncodedReply,
        NodeId = u64,
        Node = Arc<PeerInfo>,
        AsyncRuntime = openraft_rt_tokio::TokioRuntime,
);

/// Identifies a node for openraft. A node with a new disk has a new id.
pub type NodeId = u64;
/// Identifies a log entry by leader and index.
pub type LogId = LogIdOf<TypeConfig>;
/// A vote for a node in a term. A committed vote means that the node is the leader. Every node holds one vote, and it
/// only grows: a follower holds that of its leader until it learns of a later candidate or leader.
pub type Vote = VoteOf<TypeConfig>;
/// A leader, by term and node.
pub type LeaderId = LeaderIdOf<TypeConfig>;
pub type LogEntry = openraft::type_config::alias::EntryOf<TypeConfig>;
/// The voters and learners of the cluster.
pub type RaftMembership = openraft::Membership<NodeId, Arc<PeerInfo>>;
/// A membership, with the log id of its entry.
pub type StoredMembership = StoredMembershipOf<TypeConfig>;
pub type SnapshotMeta = SnapshotMetaOf<TypeConfig>;
/// A snapshot whose content is a file.
pub type RaftSnapshot = SnapshotOf<TypeConfig, crate::network::SnapshotFile>;

/// A command of a log entry; cheap to clone.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct Payload {
    /// The encoded command.
    pub command: Bytes,
    /// The W3C trace context of the proposal; empty if its trace is not exported. It is sent to other members, but not
    /// written to disk.
    pub trace_parent: String,
}

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Payload({} bytes)", self.command.len())
    }
}

impl fmt::Display for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.command.len())
    }
}

/// A command without a trace.
impl From<Bytes> for Payload {
    fn from(command: Bytes) -> Self {
        Self { command, trace_parent: String::new() }
    }
}

/// The encoded outcome of applying a command; empty for entries that are not commands.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct EncodedReply(pub Bytes);

impl fmt::Debug for EncodedReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Reply({} bytes)", self.0.len())
    }
}

impl fmt::Display for EncodedReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

/// The addresses of a member.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct PeerInfo {
    /// The name for operators.
    pub name: String,
    /// `host:port` for peers.
    pub peer_addr: String,
    /// The base URL of its public API.
    pub api_url: String,
}

impl fmt::Display for PeerInfo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}", self.name, self.peer_addr)
    }
}
