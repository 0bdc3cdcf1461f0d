//! Committing commands to the replicated state.

use async_trait::async_trait;
use domain::{Command, Outcome, Proposal, Revision};

/// The reason why a command or a read has no result.
#[derive(Debug, thiserror::Error)]
pub enum ConsensusError {
    /// No leader is reachable. Nothing was proposed; retry later.
    #[error("no leader is reachable")]
    NoLeader,
    /// This node did not reach the requested revision in time.
    #[error("this node is at revision {at}, behind the requested {wanted}")]
    Behind {
        /// The revision of this node.
        at: Revision,
        wanted: Revision,
    },
    /// A queue is full. Nothing was proposed; retry later.
    #[error("too many requests are waiting at the limit {}", .0.name())]
    Overloaded(super::Overload),
    /// A member is low on disk space, and the command increases disk use. Nothing was proposed; commands that
    /// do not increase it are still accepted. The text names the member.
    #[error("{0}")]
    DiskFull(String),
    /// The command was proposed, but its outcome is unknown and may never become known.
    #[error("the leader was lost before it responded: the outcome is unknown")]
    OutcomeUnknown,
    /// The node is broken or stopping.
    #[error("the replicated state is unavailable")]
    Failed(#[source] Box<dyn std::error::Error + Send + Sync>),
}

/// Commits commands.
#[async_trait]
pub trait Consensus: Send + Sync {
    /// Proposes a command and waits until it is applied, on this node or on the leader.
    ///
    /// - On success, the outcome is durable on a majority of the members.
    /// - After an error, the command was not accepted and never will be. The exception is
    ///   [`ConsensusError::OutcomeUnknown`].
    /// - A command that may have reached a log is never sent again, so one call applies it at most once.
    /// - This node may not have applied the command yet. To read the change, ask for a view with its revision.
    async fn propose(&self, command: Proposal<Command>) -> Result<Outcome, ConsensusError>;
}
