//! The status of the cluster, and changes to its membership.

use super::ConsensusError;
use crate::jobs::JobStatus;
use async_trait::async_trait;
use domain::{ClusterId, Command, MemberId, Proposal, Rejection, Revision};

/// The role of a member in consensus.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum MemberRole {
    /// Accepts proposals.
    Leader,
    /// Votes and replicates.
    Follower,
    /// Replicates without a vote.
    Learner,
}

/// A member as this node sees it.
#[derive(Clone, Debug)]
pub struct ClusterMember {
    pub id: MemberId,
    pub name: String,
    pub role: MemberRole,
    /// Whether it has a vote.
    pub voter: bool,
    /// Whether it answered this node's status request.
    pub reachable: bool,
    /// The index of its last applied log entry; `None` if unknown.
    pub applied_index: Option<u64>,
    /// How many log entries this member is behind, compared with the most up-to-date member that answered; `None` if
    /// unknown.
    pub lag: Option<u64>,
    /// The address that the other members connect to.
    pub peer_addr: String,
    /// The address that clients connect to.
    pub api_url: String,
    /// The release that the member runs; `None` if unknown.
    pub release: Option<String>,
    /// The newest format version that the member supports; `None` if it did not answer.
    pub format_version_max: Option<u32>,
    /// Its background jobs; `None` if it did not answer.
    pub jobs: Option<Vec<JobStatus>>,
    /// Whether it is low on disk space; `None` if it did not answer.
    pub disk_low: Option<bool>,
}

/// The cluster as this node sees it.
#[derive(Clone, Debug)]
pub struct ClusterStatus {
    pub cluster_id: ClusterId,
    pub node_id: MemberId,
    /// The member id of the leader; `None` if no leader is known.
    pub leader_id: Option<MemberId>,
    /// The election term.
    pub term: u64,
    /// The members, sorted by id.
    pub members: Vec<ClusterMember>,
}

/// Reads the status of the cluster.
#[async_trait]
pub trait ClusterView: Send + Sync {
    /// Requests the status of every member, with a deadline of one second.
    async fn status(&self) -> ClusterStatus;
}

/// The kind of a refused membership change. Nothing was changed, unless a variant says otherwise.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum MemberFault {
    /// Another member already has the same id, name or address.
    Exists,
    /// There is no such member.
    NotFound,
    /// The cluster has the largest allowed number of members.
    TooMany,
    /// The leader cannot reach the node at its address.
    Unreachable,
    /// The node responds but is not waiting to join: it was not started in join mode, or its disk is empty although the
    /// cluster knows the node.
    NotJoining,
    /// The node joined as a learner but did not catch up in time. A retry resumes the admission.
    Behind,
    /// No voter would remain.
    LastVoter,
    /// After the change, the reachable members would not form a majority.
    QuorumAtRisk,
    /// No other member can currently become leader.
    NoSuccessor,
    /// Another membership change is in progress.
    Busy,
    /// The node runs a release that does not support the cluster's format version.
    Outdated,
}

/// A refused membership change.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("{detail}")]
pub struct MemberRefusal {
    pub fault: MemberFault,
    /// A message that names the affected members and limits.
    pub detail: String,
}

/// The reason why a membership change failed or may not have completed.
#[derive(Debug, thiserror::Error)]
pub enum MembershipError {
    /// The command failed. After [`ConsensusError::OutcomeUnknown`], a retry completes the change.
    #[error(transparent)]
    Consensus(#[from] ConsensusError),
    /// The replicated state rejected the command; nothing changed.
    #[error("{0}")]
    Rejected(Rejection),
    /// The change is not possible with the current members, or with the node to add.
    #[error(transparent)]
    Refused(#[from] MemberRefusal),
}

/// A completed membership change.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct MembershipOutcome {
    /// The revision at which the change was accepted.
    pub revision: Revision,
    /// Whether anything changed.
    pub changed: bool,
}

/// Changes the membership. The cluster makes only one change at a time.
#[async_trait]
pub trait Membership: Send + Sync {
    /// Executes [`Command::AdmitMember`], [`Command::UpdateMember`] or [`Command::RetireMember`]: commits the
    /// command, then changes the membership.
    ///
    /// - When it returns, this node knows the new membership.
    /// - Admitting an existing member changes nothing; an interrupted admission is completed.
    /// - Other commands fail.
    async fn change(&self, command: Proposal<Command>) -> Result<MembershipOutcome, MembershipError>;

    /// Transfers leadership to the member `to`, or to the most up-to-date member. Returns the new leader.
    async fn transfer(&self, to: Option<MemberId>) -> Result<MemberId, MembershipError>;

    /// Starts a snapshot of the state on this node, which shortens its log. Does not wait for completion.
    async fn snapshot(&self) -> Result<(), ConsensusError>;
}
