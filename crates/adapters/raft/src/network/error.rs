//! Errors of calls to peers, distinguished by what the caller may do next.

use crate::type_config::NodeId;
use tonic::{Code, Status};

type BoxedCause = Box<dyn std::error::Error + Send + Sync>;

/// The reason why a forwarded proposal has no outcome.
#[derive(Debug, thiserror::Error)]
pub enum ForwardError {
    /// Not proposed; safe to retry here or elsewhere.
    #[error("not proposed: {why}")]
    NotSent {
        why: String,
        #[source]
        cause: Option<BoxedCause>,
    },
    /// Sent, but the response was lost: the proposal may or may not be committed.
    #[error("the outcome is not known: {why}")]
    Unknown {
        why: String,
        #[source]
        cause: Option<BoxedCause>,
    },
    /// Refused permanently.
    #[error("refused: {why}")]
    Refused {
        /// The reason that the leader gave.
        why: String,
    },
    /// Not proposed, because a member is low on disk space. The text is that of the leader.
    #[error("not proposed: {0}")]
    DiskFull(String),
}

impl ForwardError {
    pub(super) fn not_sent(why: impl Into<String>, cause: Option<BoxedCause>) -> Self {
        Self::NotSent { why: why.into(), cause }
    }

    pub(super) fn unknown(why: impl Into<String>, cause: Option<BoxedCause>) -> Self {
        Self::Unknown { why: why.into(), cause }
    }
}

/// The reason why a query to a peer failed. Queries change nothing, so a retry is safe.
#[derive(Debug, thiserror::Error)]
pub enum PeerError {
    /// The address of the node is unknown.
    #[error("node {0} is not known")]
    UnknownNode(NodeId),
    /// The node did not respond in time.
    #[error("node {0} did not respond in time")]
    Timeout(NodeId),
    /// The connection failed.
    #[error("node {node} cannot be reached")]
    Unreachable {
        node: NodeId,
        #[source]
        cause: Box<Status>,
    },
    /// The peer is not the leader, or has lost its quorum.
    #[error("node {node} is not the leader: {why}")]
    NotLeader {
        node: NodeId,
        /// The reason that the peer gave.
        why: String,
    },
    /// The peer responded with an error.
    #[error("node {node} refused the call")]
    Refused {
        node: NodeId,
        #[source]
        cause: Box<Status>,
    },
    /// The response of the peer is malformed.
    #[error("node {node} sent an invalid response")]
    Nonsense {
        node: NodeId,
        #[source]
        cause: crate::codec::DecodeError,
    },
}

/// The reason why the fleet's table of a node was not read.
#[derive(Debug, thiserror::Error)]
pub enum FleetFailure {
    #[error("this node does not serve its instances yet")]
    NotServed,
    #[error("the message is malformed: {0}")]
    Malformed(#[from] serde_json::Error),
    #[error(transparent)]
    Peer(#[from] PeerError),
}

impl PeerError {
    pub(super) fn from_status(node: NodeId, status: Status) -> Self {
        let cause = Box::new(status);
        match cause.code() {
            Code::Aborted => Self::NotLeader { node, why: cause.message().to_owned() },
            _ if connection_failed(&cause) => Self::Unreachable { node, cause },
            _ => Self::Refused { node, cause },
        }
    }
}

/// `true` if the connection failed; `false` if the peer refused the call.
pub(super) fn connection_failed(status: &Status) -> bool {
    // tonic reports connect errors as UNAVAILABLE and broken HTTP/2 streams with the other codes.
    matches!(status.code(), Code::Unavailable | Code::Unknown | Code::Cancelled | Code::DeadlineExceeded)
        || std::error::Error::source(status).is_some()
}
