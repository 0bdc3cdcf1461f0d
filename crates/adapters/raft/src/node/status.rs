//! The status of the node, for operators, probes and metrics.

use super::timing::LEADER_SILENCE_MS_MAX;
use super::upgrade::RELEASE;
use super::{NodeState, RaftNode};
use crate::network::NodeStatus;
use crate::space::{Level, SpaceStats};
use crate::type_config::{LogId, NodeId, TypeConfig};
use application::ports::{Archive as _, ArchiveError, ClusterMember, ClusterStatus, ClusterView, MemberRole};
use async_trait::async_trait;
use domain::{AuditEntry, FORMAT_VERSION_MAX, Header, MemberId, ReviewCounts, Revision, Timestamp};
use futures::future::join_all;
use openraft::async_runtime::WatchReceiver as _;
use openraft::{RaftMetrics, ServerState};
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::Instant;

/// Time after which a member that does not respond counts as unreachable.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);
/// The disk counts as failed if no checkpoint completes for this long, in milliseconds. A node attempts a checkpoint
/// every 5 seconds.
const DISK_SILENCE_MS_MAX: u64 = 60_000;
/// A contact with a leader within this time is recent.
const RECENT_CONTACT_MS: u64 = 500;
/// A node counts as ready only if it has at most this many committed but unapplied log entries.
pub const READY_LAG_ENTRIES_MAX: u64 = 1000;

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each field is a separate check of a probe")]
pub struct NodeHealth {
    /// Whether the Raft core is running. If not, the process must be restarted.
    pub running: bool,
    /// True if the disk completed an operation within the last minute. Also true while a snapshot is being installed or
    /// writes wait for disk space. If false, the process must be restarted.
    pub disk_works: bool,
    /// A leader is known and was heard from recently.
    pub leader_known: bool,
    /// This node has applied the bootstrap of the cluster.
    pub bootstrapped: bool,
    /// The data is of an older release, and the cluster has not upgraded it yet.
    pub needs_upgrade: bool,
    /// This node is new and waits to be added to a cluster.
    pub joining: bool,
    /// The names of the members that do not respond. Only known while the cluster forms or has no leader.
    pub missing: Vec<String>,
    /// Number of committed log entries that this node has not applied, as far as it knows.
    pub lag: u64,
    /// The log of this node went backwards, and the node has not applied all lost entries again.
    pub regressed: bool,
    /// This node is shutting down.
    pub leaving: bool,
    /// This node was permanently removed from the cluster.
    pub removed: bool,
    pub space: SpaceStats,
}

/// Metrics of the node.
#[derive(Clone, Debug)]
pub struct NodeStats {
    /// 0 follower, 1 candidate, 2 leader, 3 learner.
    pub state: u8,
    /// The election term.
    pub term: u64,
    /// The index of the last applied log entry.
    pub applied_index: u64,
    /// The last log index known to be committed.
    pub committed_index: u64,
    /// The revision of the state.
    pub revision: u64,
    /// The number of configs that are not deleted.
    pub configs: u64,
    /// The cluster refuses changes for maintenance.
    pub read_only: bool,
    /// The active format version.
    pub active_version: u32,
    /// Number of proposals that wait for their outcome.
    pub proposals_in_flight: u64,
    /// The size of applied changes that wait for a checkpoint, in bytes.
    pub checkpoint_backlog_bytes: u64,
    pub space: SpaceStats,
}

impl NodeStats {
    /// Whether the node is the leader, as far as it knows.
    pub fn leads(&self) -> bool {
        self.state == 2
    }
}

/// The applied position of a node. Equal on all nodes at the same index.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AppliedPosition {
    /// The index of the last applied log entry; 0 before the first.
    pub index: u64,
    /// The term and the node id of the leader that proposed that entry.
    pub leader: (u64, u64),
    /// The revision of the state.
    pub revision: Revision,
    /// The head of the audit chain.
    pub audit_head: domain::Digest,
}

/// The index of the newest entry that this node knows to be committed, even if it has not received the entry.
fn committed_index(metrics: &RaftMetrics<TypeConfig>) -> u64 {
    metrics.cluster_committed.max(metrics.local_committed).map_or(0, |log_id| log_id.index)
}

impl RaftNode {
    /// The applied position of this node.
    pub fn applied(&self) -> AppliedPosition {
        let published = self.shared.store.published();
        let leader = |log_id: LogId| (log_id.leader_id.term, log_id.leader_id.node_id);
        AppliedPosition {
            index: published.marker.applied.map_or(0, |log_id| log_id.index),
            leader: published.marker.applied.map_or((0, 0), leader),
            revision: published.state.revision(),
            audit_head: published.state.header().audit_head,
        }
    }

    /// The digest of all replicated tables, after everything applied so far. Blocks on disk I/O.
    pub fn state_hash(&self) -> std::io::Result<domain::Digest> {
        self.shared.store.state_hash()
    }

    /// Verifies this node's audit chain; see [`crate::store::Store::verify_audit`].
    pub fn verify_audit(&self) -> std::io::Result<u64> {
        self.shared.store.verify_audit()
    }

    /// The retained entries of this node's audit chain after a revision, at most `limit`. Blocks on disk I/O.
    pub fn audit_entries(&self, after: Revision, limit: usize) -> Result<Vec<AuditEntry>, ArchiveError> {
        self.shared.store.published().audit_entries(after, limit)
    }

    /// The values of the cluster as a whole, as this node has applied them.
    pub fn header(&self) -> Header {
        self.shared.store.published().state.header().clone()
    }

    pub fn health(&self) -> NodeHealth {
        let metrics = self.shared.raft.metrics().borrow_watched().clone();
        let applied = metrics.last_applied.map_or(0, |log_id| log_id.index);
        let committed = committed_index(&metrics);
        NodeHealth {
            running: metrics.running_state.is_ok(),
            disk_works: self.shared.disk_works(),
            leader_known: self.shared.knows_leader(),
            bootstrapped: self.shared.store.published().state.header().cluster_id.is_some(),
            needs_upgrade: self.shared.needs_upgrade(),
            joining: self.shared.joining.load(Ordering::Acquire),
            missing: self.shared.missing.names(),
            lag: committed.saturating_sub(applied),
            regressed: self.shared.store.published().marker.applied < self.shared.peers.lost_entries().last(),
            leaving: self.shared.leaving.load(Ordering::Acquire),
            removed: self.shared.removed.load(Ordering::Acquire),
            space: self.shared.space.stats(),
        }
    }

    pub fn stats(&self) -> NodeStats {
        let metrics = self.shared.raft.metrics().borrow_watched().clone();
        let published = self.shared.store.published();
        let free = self.shared.proposals.available_permits();
        NodeStats {
            state: match metrics.state {
                ServerState::Candidate => 1,
                ServerState::Leader => 2,
                ServerState::Learner => 3,
                ServerState::Follower | ServerState::Shutdown => 0,
            },
            term: metrics.current_term,
            applied_index: metrics.last_applied.map_or(0, |log_id| log_id.index),
            committed_index: committed_index(&metrics),
            revision: published.state.revision().0,
            configs: published.state.config_count(),
            read_only: published.state.header().read_only,
            active_version: published.state.header().active_version,
            proposals_in_flight: (super::timing::PROPOSALS_MAX.saturating_sub(free)) as u64,
            checkpoint_backlog_bytes: self.shared.store.backlog_bytes(),
            space: self.shared.space.stats(),
        }
    }

    /// The number of log entries that each other member lacks, by name. Empty on followers.
    pub fn peer_lags(&self) -> Vec<(String, u64)> {
        let metrics = self.shared.raft.metrics().borrow_watched().clone();
        let members = metrics.membership_config.membership();
        let end = metrics.last_log_index.map_or(0, |last| last + 1);
        let others = metrics.replication.iter().flatten().filter(|(id, _)| **id != self.shared.node_id);
        others
            .filter_map(|(id, matched)| {
                let reached = matched.map_or(0, |log_id| log_id.index + 1);
                Some((members.get_node(id)?.name.clone(), end.saturating_sub(reached)))
            })
            .collect()
    }

    /// The number of API keys with `from < expiry <= until`. Iterates over all keys.
    pub fn api_keys_expiring(&self, from: Timestamp, until: Timestamp) -> u64 {
        self.shared.store.published().state.api_keys_expiring(from, until)
    }

    /// The replicated state that this node has applied, for metrics.
    pub fn applied_state(&self) -> std::sync::Arc<domain::State> {
        self.shared.store.published().state.clone()
    }

    /// The numbers of policies, open change requests, open alerts and webhooks.
    pub fn review_counts(&self) -> ReviewCounts {
        self.shared.store.published().state.review_counts()
    }

    /// The number of deleted configs that are not purged.
    pub fn deleted_configs(&self) -> u64 {
        self.shared.store.published().state.tombstone_count()
    }
}

impl NodeState {
    /// Whether this node's log has any entry or vote.
    pub(super) fn is_initialized(&self) -> bool {
        let metrics = self.raft.metrics().borrow_watched().clone();
        // openraft's metrics are empty right after the start, so also use `began`, which was read from the log.
        self.began
            || metrics.last_log_index.is_some()
            || metrics.last_applied.is_some()
            || metrics.current_term > 0
    }

    /// Whether a leader is known and was heard from recently. A disconnected node would otherwise remember its last
    /// leader forever.
    pub(super) fn knows_leader(&self) -> bool {
        let metrics = self.raft.server_metrics();
        let now = metrics.borrow_watched();
        let alone = is_alone(self.node_id, now.membership_config.membership().voter_ids());
        let heard = alone || self.stale_for_ms().is_some_and(|ago| ago <= LEADER_SILENCE_MS_MAX);
        heard && now.current_leader.is_some()
    }

    /// Whether a node is a voter or a learner, according to this node's log.
    pub(super) fn is_member(&self, node: NodeId) -> bool {
        let metrics = self.raft.server_metrics();
        let now = metrics.borrow_watched();
        now.membership_config.membership().get_node(&node).is_some()
    }

    /// The name of the member with this node id in this node's log.
    pub(super) fn member_name(&self, node: NodeId) -> Option<String> {
        let metrics = self.raft.server_metrics();
        let now = metrics.borrow_watched();
        now.membership_config.membership().get_node(&node).map(|info| info.name.clone())
    }

    /// A node's label in log messages: the member name, or the node id if the name is unknown.
    pub(super) fn display_name(&self, node: NodeId) -> String {
        self.member_name(node).unwrap_or_else(|| node.to_string())
    }

    /// The node id of the member with this name in this node's log.
    pub(super) fn member_id(&self, name: &str) -> Option<NodeId> {
        let metrics = self.raft.server_metrics();
        let now = metrics.borrow_watched();
        now.membership_config.membership().nodes().find(|(_, info)| info.name == name).map(|(id, _)| *id)
    }

    /// Records the current time as the last contact with a leader.
    pub(super) fn heard(&self) {
        self.heard_before(0);
    }

    /// Records that the last contact with a leader was `ago_ms` milliseconds ago.
    pub(super) fn heard_before(&self, ago_ms: u64) {
        // 0 means never.
        self.heard_ms.store(self.elapsed_ms().saturating_sub(ago_ms).max(1), Ordering::Relaxed);
    }

    /// Time since the last contact with a leader, in milliseconds; `None` if this process has had none. On the leader,
    /// a response from a majority counts as contact.
    pub(super) fn stale_for_ms(&self) -> Option<u64> {
        match self.heard_ms.load(Ordering::Relaxed) {
            0 => None,
            heard => Some(self.elapsed_ms().saturating_sub(heard)),
        }
    }

    /// As [`Self::stale_for_ms`], for a reader. A leader that is the only voter hears from nobody, and is never stale.
    pub(super) fn age_of_state_ms(&self) -> Option<u64> {
        let leads_alone = || {
            let metrics = self.raft.server_metrics();
            let now = metrics.borrow_watched();
            now.current_leader == Some(self.node_id)
                && is_alone(self.node_id, now.membership_config.membership().voter_ids())
        };
        // After a recent contact, a read need not look at the membership.
        self.stale_for_ms().map(|ago| if ago > RECENT_CONTACT_MS && leads_alone() { 0 } else { ago })
    }

    fn disk_works(&self) -> bool {
        self.store.is_installing()
            || self.space.level() == Level::Full
            || self.elapsed_ms().saturating_sub(self.disk_ms.load(Ordering::Relaxed)) < DISK_SILENCE_MS_MAX
    }

    pub(super) fn elapsed_ms(&self) -> u64 {
        u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

/// Whether `node` is the only voter, and so a majority by itself.
fn is_alone(node: u64, mut voters: impl Iterator<Item = u64>) -> bool {
    voters.all(|voter| voter == node)
}

/// The status that this node would report to a peer, limited to the fields that the cluster status needs.
fn own_status(applied_index: u64) -> NodeStatus {
    let release = RELEASE.to_owned();
    NodeStatus { applied_index, format_version_max: FORMAT_VERSION_MAX, release, ..NodeStatus::default() }
}

/// The id of a member. Every id was validated before its node became a member: in the settings of a new cluster, or by
/// `AdmitMember`.
fn member_id(id: NodeId) -> MemberId {
    MemberId::new(id).expect("members have valid ids")
}

#[async_trait]
impl ClusterView for RaftNode {
    async fn status(&self) -> ClusterStatus {
        let shared = &self.shared;
        let metrics = shared.raft.metrics().borrow_watched().clone();
        let membership = metrics.membership_config.membership().clone();
        let voters: Vec<NodeId> = membership.voter_ids().collect();

        let deadline = Instant::now() + STATUS_TIMEOUT;
        let own_index = shared.store.published().marker.applied.map_or(0, |log_id| log_id.index);
        let asked = membership.nodes().map(|(id, info)| async {
            let status = if *id == shared.node_id {
                Some(NodeStatus {
                    jobs: Some(shared.jobs.statuses()),
                    disk_low: Some(shared.space.is_low()),
                    ..own_status(own_index)
                })
            } else {
                shared.peers.status(*id, deadline).await.ok()
            };
            (*id, info.clone(), status)
        });
        let answers = join_all(asked).await;

        let highest_index =
            answers.iter().filter_map(|(_, _, status)| Some(status.as_ref()?.applied_index)).max();
        let members = answers
            .into_iter()
            .map(|(id, info, status)| ClusterMember {
                id: member_id(id),
                name: info.name.clone(),
                role: if metrics.current_leader == Some(id) {
                    MemberRole::Leader
                } else if voters.contains(&id) {
                    MemberRole::Follower
                } else {
                    MemberRole::Learner
                },
                voter: voters.contains(&id),
                reachable: status.is_some(),
                applied_index: status.as_ref().map(|status| status.applied_index),
                lag: status
                    .as_ref()
                    .and_then(|status| Some(highest_index?.saturating_sub(status.applied_index))),
                format_version_max: status.as_ref().map(|status| status.format_version_max),
                jobs: status.as_ref().and_then(|status| status.jobs.clone()),
                disk_low: status.as_ref().and_then(|status| status.disk_low),
                release: status.map(|status| status.release).filter(|release| !release.is_empty()),
                peer_addr: info.peer_addr.clone(),
                api_url: info.api_url.clone(),
            })
            .collect();

        ClusterStatus {
            cluster_id: shared.cluster_id.clone(),
            node_id: member_id(shared.node_id),
            leader_id: metrics.current_leader.map(member_id),
            term: metrics.current_term,
            members,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_learner_of_the_only_voter_is_not_alone() {
        assert!(is_alone(1, [1].into_iter()) && !is_alone(1, [1, 2].into_iter()));
        assert!(!is_alone(2, [1].into_iter()), "a learner would never notice that the leader is gone");
    }
}
