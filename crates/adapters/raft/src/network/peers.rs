//! The clients of the other nodes: connections by node id, forwarding of proposals to the leader, read
//! barriers, status. The membership is decided elsewhere.

use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::future::Future;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use openraft::raft::AppendResult;
use tokio::time::{Instant, timeout, timeout_at};
use tonic::{Response, Status};

use super::channel::{Addresses, PeerChannels, PeerConnection, dial_at};
use super::forward::ForwardClient;
use super::regression::{Acknowledged, Acknowledgements, LogFinding, LostEntries};
use super::round_trips::RoundTrips;
use super::{
    CONNECT_TIMEOUT, ChangeError, CompletedMembershipChange, ForwardError, NodeStatus, PeerError, PeerTls,
    Sockets, WIRE_VERSION,
};
use crate::codec::{proto, required};
use crate::observe::{NoRaftObserver, Observer};
use crate::space::{Level, Space};
use crate::type_config::{LogId, NodeId, PeerInfo, TypeConfig, Vote};

/// A peer's response to `hello`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerHello {
    /// The release of its binary.
    pub binary_version: String,
    /// The newest command version that it can apply.
    pub command_max: u32,
}

/// The known peers. Clones share the connections.
#[derive(Clone, Debug)]
pub struct Peers {
    shared: Arc<PeerTable>,
}

#[derive(Debug)]
struct PeerTable {
    sockets: Arc<dyn Sockets>,
    tls: PeerTls,
    /// Receives the levels of free disk space that peers report.
    space: Arc<Space>,
    observer: Arc<dyn Observer>,
    /// The leader's lease. A response to an append is of use for at least this long.
    lease: Duration,
    known: Mutex<BTreeMap<NodeId, Arc<PeerEntry>>>,
    acknowledgements: Acknowledgements,
    round_trips: RoundTrips,
    lost: LostEntries,
}

#[derive(Debug)]
struct PeerEntry {
    addresses: Arc<Addresses>,
    channels: PeerChannels,
    forward: ForwardClient,
}

impl Peers {
    /// Creates a client without known peers.
    pub fn new(sockets: Arc<dyn Sockets>, tls: PeerTls) -> Self {
        Self::with_observer(sockets, tls, Arc::default(), Arc::new(NoRaftObserver), Duration::ZERO)
    }

    /// Like [`Self::new`], but `space` receives the peers' levels of free disk space, and `observer` receives their
    /// response times. Appends are given at least the time of the leader's `lease`.
    pub fn with_observer(
        sockets: Arc<dyn Sockets>,
        tls: PeerTls,
        space: Arc<Space>,
        observer: Arc<dyn Observer>,
        lease: Duration,
    ) -> Self {
        let known = Mutex::new(BTreeMap::new());
        let acknowledgements = Acknowledgements::default();
        let lost = LostEntries::default();
        Self {
            shared: Arc::new(PeerTable {
                sockets,
                tls,
                space,
                observer,
                lease,
                known,
                acknowledgements,
                round_trips: RoundTrips::default(),
                lost,
            }),
        }
    }

    pub(super) fn lease(&self) -> Duration {
        self.shared.lease
    }

    /// The entries that the log of this node has lost.
    pub fn lost_entries(&self) -> &LostEntries {
        &self.shared.lost
    }

    /// What a member has acknowledged to this node as the leader with `vote`.
    pub(super) fn acknowledged(&self, node: NodeId, vote: Vote) -> Acknowledged {
        self.shared.acknowledgements.before(node, vote)
    }

    /// Records the response of the member `name` to an append that was sent when it had acknowledged `before`. Returns
    /// whether the response reveals that its log went backwards.
    pub(super) fn heard_append(
        &self,
        node: NodeId,
        name: &str,
        before: &Acknowledged,
        response: &AppendResult<TypeConfig>,
    ) -> bool {
        let finding = self.shared.acknowledgements.after(node, before, response);
        match finding {
            Some(LogFinding::Lost(entry)) => {
                tracing::warn!(
                    member = name,
                    acknowledged_index = entry.index,
                    "the log of a member went backwards: sending the lost entries again. An older copy of its data \
                     folder was put back, or its disk has lost flushed data"
                );
                self.shared.observer.log_regressed();
            }
            Some(LogFinding::Repaired) => {
                tracing::info!(member = name, "the member has its lost log entries again");
            }
            None => {}
        }
        matches!(finding, Some(LogFinding::Lost(_)))
    }

    /// Reports how long the member `name` took to respond to a heartbeat.
    pub(super) fn answered(&self, node: NodeId, name: &str, took: Duration) {
        self.shared.round_trips.record(node, took);
        self.shared.observer.peer_answered(name, took.as_secs_f64());
    }

    /// The shortest time in which a majority of `voters` has recently answered this node as their leader.
    pub(crate) fn round_trip_to_majority(&self, voters: impl Iterator<Item = NodeId>) -> Option<Duration> {
        self.shared.round_trips.to_majority(self.node_id(), voters)
    }

    /// Records the level of free disk space that the member `name` reported.
    pub(super) fn heard_space(&self, node: NodeId, name: &str, level: Level) {
        self.shared.space.heard(node, name, level);
    }

    pub fn node_id(&self) -> NodeId {
        self.shared.tls.node_id()
    }

    /// Sets the name and the address of a peer, without connecting. Call it for all members when the membership
    /// changes. Existing connections stay open; the next connection uses the new address.
    pub fn learn(&self, node_id: NodeId, info: &PeerInfo) {
        drop(self.channels(node_id, info));
    }

    pub fn ids(&self) -> Vec<NodeId> {
        self.known().keys().copied().collect()
    }

    /// Removes all peers that are not in `members`.
    pub fn retain(&self, members: &std::collections::BTreeSet<NodeId>) {
        self.known().retain(|id, _| members.contains(id));
        self.shared.acknowledgements.retain(members);
        self.shared.round_trips.retain(members);
    }

    /// Forwards a proposal to `leader` and returns the encoded outcome. A proposal travels at most one hop: a node that
    /// is not the leader answers `NotSent`. Stops waiting when `give_up` completes; once the proposal is sent,
    /// not before `grace` has completed too.
    pub async fn forward(
        &self,
        leader: NodeId,
        payload: Bytes,
        give_up: impl Future<Output = ()>,
        grace: impl Future<Output = ()>,
    ) -> Result<Bytes, ForwardError> {
        let peer = self.get(leader).map_err(|cause| {
            ForwardError::not_sent("no address of the leader is known", Some(cause.into()))
        })?;
        peer.forward.forward(payload, self.shared.observer.trace_parent(), give_up, grace).await
    }

    /// Asks the leader for the read barrier: the log id that this node must apply before serving a linearizable read.
    /// The barrier is valid only for reads that began before this node's `vote` was read.
    pub async fn read_barrier(
        &self,
        leader: NodeId,
        vote: Vote,
        deadline: Instant,
    ) -> Result<LogId, PeerError> {
        let mut client = self.forward_client(leader)?;
        let call = client.read_barrier(proto::ReadBarrierRequest { vote: Some((&vote).into()) });
        let reply = answer(leader, deadline, call).await?;
        let log_id = required(reply.log_id, "ReadBarrierReply.log_id");
        log_id.map(Into::into).map_err(|cause| PeerError::Nonsense { node: leader, cause })
    }

    /// Whether the node's process is gone: at each of its known addresses, the host refuses the connection or no longer
    /// exists (a deleted container, for example). False on timeout. If the node accepts the connection, this function
    /// completes the TLS handshake, so that the node does not count a failed handshake.
    pub async fn refuses_connections(&self, node: NodeId, limit: Duration) -> bool {
        let Ok(peer) = self.get(node) else { return false };
        let tls = &self.shared.tls;
        let Ok(name) = peer.addresses.server_name(tls.cluster_id()) else { return false };
        let Ok(connector) = tls.connector(node) else { return false };

        let (last, first) = peer.addresses.both();
        for addr in [Some(last), first].into_iter().flatten() {
            let dialled = dial_at(&self.shared.sockets, &connector, &addr, name.clone());
            match timeout(limit, dialled).await {
                Ok(Err(error)) if is_absence(&error) => {}
                Ok(_) | Err(_) => return false,
            }
        }
        true
    }

    /// Requests the status of a node.
    pub async fn status(&self, node: NodeId, deadline: Instant) -> Result<NodeStatus, PeerError> {
        let mut client = self.forward_client(node)?;
        let reply = answer(node, deadline, client.status(proto::StatusRequest {})).await?;
        Ok(reply.into())
    }

    /// Pulls the changes to the fleet's table of a node.
    pub async fn pull_fleet(&self, node: NodeId, pull: Bytes, deadline: Instant) -> Result<Bytes, PeerError> {
        let mut client = self.get(node)?.channels.fleet.clone();
        Ok(answer(node, deadline, client.fleet(proto::FleetRequest { pull })).await?.news)
    }

    /// Requests the status of a node at an unconfirmed address, on a separate connection. [`super::ANY_NODE`] matches
    /// the member with this name, whatever its node id.
    pub async fn status_at(
        &self,
        node: NodeId,
        info: &PeerInfo,
        deadline: Instant,
    ) -> Result<NodeStatus, PeerError> {
        let addresses = Arc::new(Addresses::new(info));
        let channels = PeerChannels::new(&self.shared.sockets, &self.shared.tls, node, &addresses)
            .expect("PeerTls has checked that the cluster id is valid in DNS names");
        let mut client = channels.forward;
        let reply = answer(node, deadline, client.status(proto::StatusRequest {})).await?;
        Ok(reply.into())
    }

    /// Tells a new, waiting node to start participating in the cluster.
    pub async fn join(&self, node: NodeId, deadline: Instant) -> Result<(), PeerError> {
        let mut client = self.forward_client(node)?;
        answer(node, deadline, client.join(proto::JoinRequest {})).await?;
        Ok(())
    }

    /// Asks `leader` to admit, update or retire a member.
    pub async fn change_members(
        &self,
        leader: NodeId,
        command: Bytes,
        deadline: Instant,
    ) -> Result<CompletedMembershipChange, ChangeError> {
        let mut client = self.connected(leader, deadline).await?;
        let call = client.change_members(proto::ChangeMembersRequest { command });
        let reply = answer(leader, deadline, call).await;
        reply.map_err(|error| ChangeError::Unknown(error.to_string()))?.into_result()
    }

    /// Asks `leader` to transfer leadership.
    pub async fn hand_over(
        &self,
        leader: NodeId,
        to: Option<NodeId>,
        deadline: Instant,
    ) -> Result<CompletedMembershipChange, ChangeError> {
        let mut client = self.connected(leader, deadline).await?;
        let call = client.hand_over(proto::HandOverRequest { to: to.unwrap_or_default() });
        let reply = answer(leader, deadline, call).await;
        reply.map_err(|error| ChangeError::Unknown(error.to_string()))?.into_result()
    }

    /// Checks that the node responds, then returns its client. If this fails, the change was never sent.
    async fn connected(&self, node: NodeId, deadline: Instant) -> Result<PeerConnection, ChangeError> {
        let not_done = |error: PeerError| ChangeError::NotDone(error.to_string());
        self.status(node, deadline.min(Instant::now() + CONNECT_TIMEOUT)).await.map_err(not_done)?;
        self.forward_client(node).map_err(not_done)
    }

    /// Exchanges `hello` messages with a node.
    pub async fn hello(
        &self,
        node: NodeId,
        command_max: u32,
        deadline: Instant,
    ) -> Result<PeerHello, PeerError> {
        let mut client = self.forward_client(node)?;
        let call = client.hello(proto::HelloRequest {
            wire_min: WIRE_VERSION,
            wire_max: WIRE_VERSION,
            binary_version: env!("CARGO_PKG_VERSION").to_owned(),
            command_max,
        });
        let reply = answer(node, deadline, call).await?;
        Ok(PeerHello { binary_version: reply.binary_version, command_max: reply.command_max })
    }

    /// The connections to a peer, created on demand; new connections use this address.
    pub(super) fn channels(&self, node_id: NodeId, info: &PeerInfo) -> PeerChannels {
        let mut known = self.known();
        if let Some(peer) = known.get(&node_id) {
            peer.addresses.change(info);
            return peer.channels.clone();
        }

        let addresses = Arc::new(Addresses::new(info));
        let channels = PeerChannels::new(&self.shared.sockets, &self.shared.tls, node_id, &addresses)
            .expect("PeerTls has checked that the cluster id is valid in DNS names");
        let peer = PeerEntry {
            addresses,
            channels: channels.clone(),
            forward: ForwardClient::new(channels.forward.clone()),
        };
        known.insert(node_id, Arc::new(peer));
        channels
    }

    fn known(&self) -> MutexGuard<'_, BTreeMap<NodeId, Arc<PeerEntry>>> {
        self.shared.known.lock()
    }

    fn get(&self, node: NodeId) -> Result<Arc<PeerEntry>, PeerError> {
        let known = self.known().get(&node).cloned();
        known.ok_or(PeerError::UnknownNode(node))
    }

    fn forward_client(&self, node: NodeId) -> Result<PeerConnection, PeerError> {
        Ok(self.get(node)?.channels.forward.clone())
    }
}

/// Whether the error of a connection means that no process listens at the address.
fn is_absence(error: &io::Error) -> bool {
    use io::ErrorKind::{ConnectionRefused, HostUnreachable, NotFound};
    matches!(error.kind(), ConnectionRefused | HostUnreachable | NotFound)
}

async fn answer<T>(
    node: NodeId,
    deadline: Instant,
    call: impl Future<Output = Result<Response<T>, Status>>,
) -> Result<T, PeerError> {
    match timeout_at(deadline, call).await {
        Err(_) => Err(PeerError::Timeout(node)),
        Ok(Err(status)) => Err(PeerError::from_status(node, status)),
        Ok(Ok(response)) => Ok(response.into_inner()),
    }
}
