//! The results of membership changes on the leader.

use crate::type_config::NodeId;
use application::ports::MemberRefusal;
use bytes::Bytes;

/// A completed membership change.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct CompletedMembershipChange {
    /// The revision at which the change was accepted, or the current revision if nothing changed. 0 for a leadership
    /// transfer.
    pub revision: u64,
    /// Whether anything changed.
    pub changed: bool,
    /// The log index of the new membership.
    pub index: u64,
    /// The new leader after a transfer; 0 for other changes.
    pub leader: NodeId,
}

/// A membership change that failed or may have failed.
#[derive(Debug, thiserror::Error)]
pub enum ChangeError {
    /// Not made, for example because the node is not the leader; safe to retry.
    #[error("not changed: {0}")]
    NotDone(String),
    /// Possibly made, partly or completely.
    #[error("the outcome is not known: {0}")]
    Unknown(String),
    /// The replicated state rejected the change; contains the encoded outcome.
    #[error("the replicated state refused the change")]
    Rejected(Bytes),
    /// The current members do not allow the change.
    #[error(transparent)]
    Refused(#[from] MemberRefusal),
}
