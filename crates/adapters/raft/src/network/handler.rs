//! The peer requests that are not Raft messages. The node implements their handler.

use async_trait::async_trait;
use bytes::Bytes;

use super::{ChangeError, CompletedMembershipChange, FleetFailure, LostEntries};
use crate::codec::proto;
use crate::space::Level;
use crate::type_config::{LogId, NodeId, RaftSnapshot, Vote};
use std::io;

/// The reason why a forwarded proposal has no outcome.
#[derive(Debug, thiserror::Error)]
pub enum ProposeError {
    /// Not proposed, for example because this node is not the leader; safe to retry.
    #[error("not proposed: {0}")]
    NotProposed(String),
    /// Proposed, but leadership was lost: the command may or may not be committed.
    #[error("the outcome is not known: {0}")]
    Unknown(String),
    /// Refused permanently.
    #[error("refused: {0}")]
    Refused(String),
    /// Not proposed, because a member is low on disk space. The text names the member.
    #[error("{0}")]
    DiskFull(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct NodeStatus {
    pub node_id: NodeId,
    /// The index of the node's last applied log entry.
    pub applied_index: u64,
    /// The revision of its state.
    pub revision: u64,
    /// The head of its audit chain.
    pub audit_head: Bytes,
    /// The base URL of its public API.
    pub api_url: String,
    /// Whether the node participates in the cluster.
    pub takes_part: bool,
    /// Whether the node's log has entries or votes, which means that the cluster exists.
    pub initialized: bool,
    /// Whether the requesting node is a member, as far as the responding node knows.
    pub requester_is_member: bool,
    /// Whether the requesting node was permanently removed, as far as the responding node knows.
    pub requester_was_removed: bool,
    /// Whether the node is new and waiting to join.
    pub joining: bool,
    /// The newest format version that the node supports.
    pub format_version_max: u32,
    /// The release that the node runs; empty if the node does not report it.
    pub release: String,
    /// Its background jobs; `None` if they cannot be decoded.
    pub jobs: Option<Vec<application::jobs::JobStatus>>,
    /// Whether it is low on disk space.
    pub disk_low: Option<bool>,
}

/// Handles the peer requests that are not Raft messages.
#[async_trait]
pub trait PeerHandler: Send + Sync + 'static {
    /// Proposes a command, if this node is the leader, and returns its encoded outcome. Must not forward the command.
    async fn propose(&self, payload: Bytes) -> Result<Bytes, ProposeError>;

    /// As [`Self::propose`], for a command on this node's machine, which does not know the leader. A handler that
    /// knows the leader passes the proposal on.
    async fn relay(&self, payload: Bytes) -> Result<Bytes, ProposeError> {
        self.propose(payload).await
    }

    /// The status of this node, including its view of the requesting node `requester`.
    async fn status(&self, requester: NodeId) -> NodeStatus;

    /// Makes this node participate in the cluster. Fails with a reason if the node is not waiting to join.
    async fn join(&self) -> Result<(), String>;

    /// Admits, updates or retires a member, if this node is the leader.
    async fn change_members(&self, command: Bytes) -> Result<CompletedMembershipChange, ChangeError>;

    /// Transfers leadership from this node to `to`, or to the most up-to-date member.
    async fn hand_over(&self, to: Option<NodeId>) -> Result<CompletedMembershipChange, ChangeError>;

    /// Responds to a pull of the fleet's table. Waits a few seconds for changes.
    async fn fleet(&self, _pull: Bytes) -> Result<Bytes, FleetFailure> {
        Err(FleetFailure::NotServed)
    }

    /// The name of the member with this node id; `None` if this node does not know it.
    fn member_name(&self, node: NodeId) -> Option<String>;

    /// The node id of the member with this name; `None` if this node does not know it.
    fn member_id(&self, name: &str) -> Option<NodeId>;

    /// Whether `node` was permanently removed and is no longer a member.
    fn was_removed(&self, node: NodeId) -> bool;

    /// Whether this node participates in the cluster. Until then it only answers status requests.
    fn takes_part(&self) -> bool;

    /// Checks that a snapshot of the leader with `vote` is complete, covers the log up to the position that the leader
    /// declared, and continues the history of this node.
    async fn check_snapshot(&self, vote: Vote, snapshot: &RaftSnapshot) -> io::Result<()>;

    /// Fails if `log_ids`, from the log of the leader with `vote`, prove that the leader lacks an entry that this node
    /// has committed.
    async fn check_leader(&self, vote: Vote, log_ids: &[LogId]) -> io::Result<()>;

    /// The entries that the log of this node has lost.
    fn lost_entries(&self) -> &LostEntries;

    /// Called when a message of the leader was accepted.
    fn heard_from_leader(&self, leader: NodeId);

    /// Called when `leader` announces a transfer, before Raft acts on it.
    fn leader_hands_over(&self, leader: NodeId);

    /// Called when an append stream from `node` has ended, for whatever reason. Must not block.
    fn append_stream_ended(&self, node: NodeId);

    /// The level of free disk space of this node.
    fn space(&self) -> Level;
}

impl From<NodeStatus> for proto::StatusReply {
    fn from(status: NodeStatus) -> Self {
        Self {
            node_id: status.node_id,
            applied_index: status.applied_index,
            revision: status.revision,
            audit_head: status.audit_head,
            api_url: status.api_url,
            takes_part: status.takes_part,
            initialized: status.initialized,
            requester_is_member: status.requester_is_member,
            requester_was_removed: status.requester_was_removed,
            joining: status.joining,
            format_version_max: status.format_version_max,
            release: status.release,
            disk_low: status.disk_low,
            jobs: status.jobs.and_then(|jobs| serde_json::to_vec(&jobs).ok()).unwrap_or_default().into(),
        }
    }
}

impl From<proto::StatusReply> for NodeStatus {
    fn from(reply: proto::StatusReply) -> Self {
        Self {
            node_id: reply.node_id,
            applied_index: reply.applied_index,
            revision: reply.revision,
            audit_head: reply.audit_head,
            api_url: reply.api_url,
            takes_part: reply.takes_part,
            initialized: reply.initialized,
            requester_is_member: reply.requester_is_member,
            requester_was_removed: reply.requester_was_removed,
            joining: reply.joining,
            format_version_max: reply.format_version_max,
            release: reply.release,
            disk_low: reply.disk_low,
            jobs: serde_json::from_slice(&reply.jobs).ok(),
        }
    }
}
