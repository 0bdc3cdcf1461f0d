//! The responses of this node to those peer requests that are not Raft messages.

use super::propose::{LocalError, propose_here};
use super::upgrade::RELEASE;
use super::{NodeState, members};
use crate::disk;
use crate::log_store::OnFatal;
use crate::network::{
    ChangeError, CompletedMembershipChange, FleetFailure, LostEntries, NodeStatus, PeerHandler, ProposeError,
};
use crate::space::Level;
use crate::store::disk_engine::STATE_FILE;
use crate::store::snapshot;
use crate::type_config::{LogId, NodeId, RaftSnapshot, Vote};
use async_trait::async_trait;
use bytes::Bytes;
use domain::FORMAT_VERSION_MAX;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tokio::sync::oneshot;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

pub(super) struct Handler(pub(super) Arc<NodeState>, pub(super) OnFatal);

#[async_trait]
impl PeerHandler for Handler {
    fn takes_part(&self) -> bool {
        self.0.ready.load(Ordering::Acquire)
    }

    fn heard_from_leader(&self, leader: NodeId) {
        self.0.heard();
        self.0.live_leaders.heard(leader);
    }

    fn leader_hands_over(&self, leader: NodeId) {
        self.0.live_leaders.hands_over(leader);
    }

    fn append_stream_ended(&self, node: NodeId) {
        let _full = self.0.crash_hints.try_send(node);
    }

    fn space(&self) -> Level {
        self.0.space.level()
    }

    async fn propose(&self, payload: Bytes) -> Result<Bytes, ProposeError> {
        // While this token exists, a leader that shuts down waits for the outcome; see `RaftNode::hand_over`.
        let _forwarded = self.0.forwarded.token();
        let deadline = Instant::now() + self.0.election_timeout.propose_timeout();
        match propose_here(&self.0, payload, deadline).await {
            Ok(reply) => Ok(reply),
            Err(LocalError::NotProposed(why)) => Err(ProposeError::NotProposed(why)),
            Err(LocalError::Unknown(why)) => Err(ProposeError::Unknown(why)),
            Err(LocalError::DiskFull(why)) => Err(ProposeError::DiskFull(why)),
        }
    }

    async fn relay(&self, payload: Bytes) -> Result<Bytes, ProposeError> {
        super::relay::to_leader(&self.0, &payload).await
    }

    async fn check_leader(&self, vote: Vote, log_ids: &[LogId]) -> io::Result<()> {
        if self.0.has_diverged(vote, log_ids).await? {
            return Err(self.0.stop_diverged(vote, &self.1));
        }
        Ok(())
    }

    fn lost_entries(&self) -> &LostEntries {
        self.0.peers.lost_entries()
    }

    async fn check_snapshot(&self, vote: Vote, snapshot: &RaftSnapshot) -> io::Result<()> {
        let path = snapshot.snapshot.path().to_owned();
        let expected = snapshot.meta.last_log_id;
        self.check_leader(vote, expected.as_slice()).await?;

        let space = self.0.space.clone();
        let bytes = snapshot.snapshot.bytes;
        let store = self.0.store.clone();
        let state_file = self.0.data_dir.join(STATE_FILE);
        let diverged = disk::blocking(move || {
            // Installing a snapshot needs space for the snapshot's content in addition to the existing data. The
            // installation may also copy every page of the state file.
            let copied = std::fs::metadata(state_file).map_or(0, |metadata| metadata.len());
            if !space.has_room_above_limit(bytes + copied + store.checkpoint_bytes()) {
                return Err(io::ErrorKind::StorageFull.into());
            }
            snapshot::verify_covers(&path, expected)?;
            store.prepare_install(&path)?;
            store.is_contradicted_by(&path)
        });
        if diverged.await? {
            return Err(self.0.stop_diverged(vote, &self.1));
        }
        Ok(())
    }

    async fn join(&self) -> Result<(), String> {
        if self.takes_part() {
            return Ok(());
        }
        if !self.0.joining.load(Ordering::Acquire) {
            return Err("this node does not wait to join".to_owned());
        }

        let (answer, answered) = oneshot::channel();
        self.0
            .invitations
            .try_send(answer)
            .map_err(|_| "this node is already processing a join request".to_owned())?;
        answered.await.unwrap_or_else(|_| Err("this node is stopping".to_owned()))
    }

    async fn change_members(&self, command: Bytes) -> Result<CompletedMembershipChange, ChangeError> {
        if !self.takes_part() {
            return Err(ChangeError::NotDone("this node does not participate in the cluster yet".to_owned()));
        }
        members::change_here(self.0.clone(), command).await
    }

    async fn hand_over(&self, to: Option<NodeId>) -> Result<CompletedMembershipChange, ChangeError> {
        members::hand_over_here(&self.0, to).await
    }

    async fn fleet(&self, pull: Bytes) -> Result<Bytes, FleetFailure> {
        let node = self.0.clone();
        let respond = async move { node.fleet.get().ok_or(FleetFailure::NotServed)?.respond(&pull).await };
        // The table of a large fleet can be locked for longer than a heartbeat may wait.
        AbortOnDropHandle::new(self.0.clients.spawn(respond)).await.unwrap_or(Err(FleetFailure::NotServed))
    }

    fn member_name(&self, node: NodeId) -> Option<String> {
        self.0.member_name(node)
    }

    fn member_id(&self, name: &str) -> Option<NodeId> {
        self.0.member_id(name)
    }

    fn was_removed(&self, node: NodeId) -> bool {
        let retired =
            domain::MemberId::new(node).is_ok_and(|id| self.0.store.published().state.is_retired_member(id));
        retired && !self.0.is_member(node)
    }

    async fn status(&self, requester: NodeId) -> NodeStatus {
        let published = self.0.store.published();
        NodeStatus {
            node_id: self.0.node_id,
            applied_index: published.marker.applied.map_or(0, |log_id| log_id.index),
            revision: published.state.revision().0,
            audit_head: Bytes::copy_from_slice(&published.state.header().audit_head.0),
            api_url: self.0.api_url.clone(),
            takes_part: self.takes_part(),
            // A restored node that still waits for the other members reports no cluster. Otherwise these new members
            // would assume that they lost their disks.
            initialized: self.0.is_initialized() && !self.0.restored.load(Ordering::Acquire),
            requester_is_member: self.0.is_member(requester),
            requester_was_removed: self.was_removed(requester),
            joining: self.0.joining.load(Ordering::Acquire),
            format_version_max: FORMAT_VERSION_MAX,
            release: RELEASE.to_owned(),
            jobs: Some(self.0.jobs.statuses()),
            disk_low: Some(self.0.space.is_low()),
        }
    }
}
