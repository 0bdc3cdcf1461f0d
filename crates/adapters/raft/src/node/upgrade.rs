//! Upgrades: which format version the members have in common, and the gate that data of older releases passes.
//!
//! A node replays its log whatever its format. If the state is then older than [`FORMAT_VERSION_MIN`], the node is not
//! ready, and neither reads nor proposes for clients, until the cluster has committed the upgrade (ADR 0057). A restored
//! and a recovered cluster pass the same gate.

use super::timing::RETRY_PAUSE;
use super::{NodeState, RaftNode};
use crate::codec::command::encode_command;
use crate::network::{CONNECT_TIMEOUT, ChangeError, NodeStatus, Peers};
use crate::type_config::{NodeId, PeerInfo};
use application::ports::{ConsensusError, MemberFault, MemberRefusal};
use bytes::Bytes;
use domain::{Actor, Command, FORMAT_VERSION_MAX, FORMAT_VERSION_MIN, Proposal, Provenance};
use futures::future::join_all;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// The release of this program.
pub(super) const RELEASE: &str = env!("CARGO_PKG_VERSION");
/// After this time, a member that does not respond is taken to run the previous release.
const ALL_WITHIN: Duration = Duration::from_secs(10);
/// Pause before the members are asked again.
const INTERVAL: Duration = Duration::from_millis(50);

/// A member whose release is too old to share a cluster with this one.
#[derive(Debug, thiserror::Error)]
#[error(
    "member {0} runs a release before 0.5.0, which cannot be upgraded to {RELEASE} one member at a time: stop all \
     members, then start each with {RELEASE}"
)]
pub(crate) struct OutdatedMember(String);

/// The newest format version of each of these members; `None` if one does not respond.
pub(crate) async fn ask_versions(
    peers: &Peers,
    members: &[(NodeId, Arc<PeerInfo>)],
) -> Result<Option<Vec<u32>>, OutdatedMember> {
    let deadline = Instant::now() + CONNECT_TIMEOUT;
    let asked = members.iter().map(|(id, info)| async move {
        // At the start, the stored addresses may not have reached `peers` yet.
        peers.learn(*id, info);
        match peers.status(*id, deadline).await.ok().map(|status| status.format_version_max) {
            Some(version) if version < FORMAT_VERSION_MIN => Err(OutdatedMember(info.name.clone())),
            version => Ok(version),
        }
    });
    let versions: Result<Vec<_>, _> = join_all(asked).await.into_iter().collect();
    Ok(versions?.into_iter().collect())
}

impl RaftNode {
    /// Fails if this node has old data, and another member still runs a release that wrote it. Call this before changing
    /// anything that the members share, such as the identity database.
    pub async fn refuse_outdated_members(&self) -> io::Result<()> {
        if self.shared.needs_upgrade() {
            self.shared.supported_versions().await.map_err(io::Error::other)?;
        }
        Ok(())
    }
}

impl NodeState {
    /// The newest format version that all members support. Waits for as long as one of them is outdated.
    pub(super) async fn common_version(&self) -> u32 {
        let mut until = Instant::now() + ALL_WITHIN;
        loop {
            match self.supported_versions().await {
                Ok(Some(versions)) => return versions.into_iter().fold(FORMAT_VERSION_MAX, u32::min),
                // A member that is lost for good must not keep the cluster from serving. If it returns with an outdated
                // release, it exits at the first entry that it cannot decode, and its data stays intact.
                Ok(None) if Instant::now() >= until => {
                    tracing::warn!(
                        version = FORMAT_VERSION_MIN,
                        "newest format version not used: not all members responded"
                    );
                    return FORMAT_VERSION_MIN;
                }
                Ok(None) => sleep(INTERVAL).await,
                Err(error) => {
                    tracing::error!(%error, "the node cannot serve");
                    sleep(ALL_WITHIN).await;
                    until = Instant::now() + ALL_WITHIN;
                }
            }
        }
    }

    /// The newest format version of each other member; `None` if one does not respond.
    async fn supported_versions(&self) -> Result<Option<Vec<u32>>, OutdatedMember> {
        // The metrics have no members until Raft's task has run for the first time.
        let membership = self.raft.with_raft_state(|raft| raft.membership_state.effective().clone());
        let Ok(membership) = membership.await else { return Ok(None) };
        let others = membership.nodes().filter(|(id, _)| **id != self.node_id);
        let others: Vec<_> = others.map(|(id, info)| (*id, info.clone())).collect();
        ask_versions(&self.peers, &others).await
    }

    /// Proposes the upgrade until the state has it. The state must have its cluster id: an empty state does not show
    /// which release wrote the log.
    pub(super) async fn upgrade(&self) -> io::Result<()> {
        if !self.needs_upgrade() {
            return Ok(());
        }

        while self.needs_upgrade() {
            self.propose_upgrade().await?;
            sleep(INTERVAL).await;
        }
        tracing::info!(version = self.store.published().state.header().active_version, "data upgraded");
        Ok(())
    }

    /// Makes one attempt.
    async fn propose_upgrade(&self) -> io::Result<()> {
        // The log may have the upgrade already. The node would then activate a version ahead of its time.
        let deadline = Instant::now() + self.election_timeout.propose_timeout();
        let Some(leader) = self.leader_by(deadline).await else { return Ok(()) };
        let Some(index) = self.committed_index(leader, deadline).await else { return Ok(()) };
        let mut progress = self.store.progress();
        let is_current =
            timeout_at(deadline, progress.wait_for(|now| now.applied_index >= index)).await.is_ok();
        if !is_current || !self.needs_upgrade() {
            return Ok(());
        }

        // The members are asked only now, because until there is a leader, any of them may still start with any release.
        let version = self.common_version().await;
        // A leader of the previous release does not upgrade by itself, so a follower asks it to.
        if !self.needs_upgrade() || (leader != self.node_id && version > FORMAT_VERSION_MIN) {
            return Ok(());
        }

        let deadline = Instant::now() + self.election_timeout.propose_timeout();
        let payload = self.own_payload(self.store.published().state.upgrade_command(version), "upgrade")?;
        if let Err(error) = self.propose_to(leader, &payload, deadline).await {
            tracing::info!(%error, "upgrade not committed yet: retrying");
        }
        Ok(())
    }

    /// A command of this node itself, encoded. `purpose` begins its request id.
    pub(super) fn own_payload(&self, command: Command, purpose: &str) -> io::Result<Bytes> {
        let proposal = Proposal {
            command,
            actor: Actor::System,
            request_id: crate::random_request_id(purpose)?,
            at: self.clock.now(),
            idempotency: None,
            user_rights: None,
            provenance: Provenance::default(),
        };
        Ok(encode_command(&proposal)?.into())
    }

    /// Waits until the state may be served. The upgrade needs only a leader, so this waits as long as for one.
    pub(super) async fn await_upgrade(&self) -> Result<(), ConsensusError> {
        let deadline = Instant::now() + self.election_timeout.leader_wait();
        while self.needs_upgrade() {
            if Instant::now() >= deadline {
                return Err(ConsensusError::NoLeader);
            }
            sleep(RETRY_PAUSE).await;
        }
        Ok(())
    }

    pub(super) fn needs_upgrade(&self) -> bool {
        self.store.published().state.needs_upgrade()
    }
}

/// Refuses a node whose release does not support the active format version.
pub(super) fn check_release(status: &NodeStatus, active: u32) -> Result<(), ChangeError> {
    let supported = status.format_version_max;
    if supported >= active {
        return Ok(());
    }
    let detail = format!(
        "member {} supports format version {supported}, but the cluster uses {active}: install a newer release on it",
        status.node_id
    );
    Err(MemberRefusal { fault: MemberFault::Outdated, detail }.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_with_an_older_release_cannot_join() {
        let supports = |format_version_max| NodeStatus { format_version_max, ..NodeStatus::default() };
        assert!(check_release(&supports(7), 6).is_ok() && check_release(&supports(7), 7).is_ok());
        let refused = check_release(&supports(6), 7).expect_err("version 6 is too old");
        assert!(matches!(refused, ChangeError::Refused(MemberRefusal { fault: MemberFault::Outdated, .. })));
    }
}
