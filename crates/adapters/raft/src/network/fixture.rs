//! Real nodes over real TLS on the loopback interface, for the tests of the peer network.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use domain::{FORMAT_VERSION_MAX, FORMAT_VERSION_MIN};
use openraft::{Config, Raft};
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use tempfile::TempDir;
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{
    ChangeError, CompletedMembershipChange, NodeStatus, PeerHandler, PeerIdentity, PeerListener, PeerService,
    PeerServiceConfig, PeerTls, Peers, ProposeError, Tcp, TlsError, peer_dns_name,
};
use crate::log_store::{LogStore, LogStoreConfig};
use crate::observe::{AppendSize, Observer};
use crate::testing::Counter;
use crate::type_config::{LogId, NodeId, PeerInfo, RaftSnapshot, TypeConfig, Vote};

pub(super) const CLUSTER: &str = "test-1";
/// The node that needs two heartbeat intervals for each append.
pub(super) const DISTANT_NODE: NodeId = 28;
/// The node that reports the format version of the release before the previous one.
pub(super) const OUTDATED_NODE: NodeId = 29;

pub(super) struct Ca {
    issuer: Issuer<'static, KeyPair>,
    pub(super) pem: String,
}

impl Ca {
    pub(super) fn new() -> Self {
        let key = KeyPair::generate().expect("a key");
        let mut params = CertificateParams::new([]).expect("no names");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let pem = params.self_signed(&key).expect("a CA").pem();
        let issuer = Issuer::new(params, key);
        Self { issuer, pem }
    }

    pub(super) fn tls(&self, node_id: NodeId) -> PeerTls {
        self.tls_with(node_id, &self.issue(&name(node_id))).expect("credentials")
    }

    /// The credentials of a node with this certificate and key.
    pub(super) fn tls_with(&self, node_id: NodeId, own: &(String, String)) -> Result<PeerTls, TlsError> {
        let identity = PeerIdentity { cluster_id: CLUSTER.to_owned(), name: name(node_id), node_id };
        PeerTls::from_pem(identity, self.pem.as_bytes(), own.0.as_bytes(), own.1.as_bytes())
    }

    /// The certificate of a member and its key, both PEM.
    pub(super) fn issue(&self, member: &str) -> (String, String) {
        let key = KeyPair::generate().expect("a key");
        let params = CertificateParams::new([peer_dns_name(CLUSTER, member)]).expect("a name");
        let certificate = params.signed_by(&key, &self.issuer).expect("a certificate");
        (certificate.pem(), key.serialize_pem())
    }
}

/// The name of the member with this node id.
pub(super) fn name(node_id: NodeId) -> String {
    format!("member-{node_id}")
}

/// Echoes proposals. On request, it refuses a proposal, loses it, or never responds.
pub(super) struct Echo(u64, super::LostEntries, Arc<Notify>);

#[async_trait]
impl PeerHandler for Echo {
    async fn propose(&self, payload: Bytes) -> Result<Bytes, ProposeError> {
        match &*payload {
            b"follower" => Err(ProposeError::NotProposed("not the leader".into())),
            b"lost" => Err(ProposeError::Unknown("leadership was lost".into())),
            b"bad" => Err(ProposeError::Refused("malformed".into())),
            b"never" => {
                self.2.notify_one();
                std::future::pending().await
            }
            _ => {
                tokio::time::sleep(Duration::from_millis(20)).await;
                Ok(payload)
            }
        }
    }

    async fn status(&self, _: u64) -> NodeStatus {
        let format_version_max =
            if self.0 == OUTDATED_NODE { FORMAT_VERSION_MIN - 1 } else { FORMAT_VERSION_MAX };
        NodeStatus { node_id: self.0, revision: 5, format_version_max, ..NodeStatus::default() }
    }

    async fn join(&self) -> Result<(), String> {
        Ok(())
    }

    async fn change_members(&self, _: Bytes) -> Result<CompletedMembershipChange, ChangeError> {
        Err(ChangeError::NotDone("not here".into()))
    }

    async fn hand_over(&self, _: Option<u64>) -> Result<CompletedMembershipChange, ChangeError> {
        Err(ChangeError::NotDone("not here".into()))
    }

    fn member_name(&self, node: NodeId) -> Option<String> {
        Some(name(node))
    }

    /// Resolves only the name `node-3`.
    fn member_id(&self, name: &str) -> Option<NodeId> {
        (name == "node-3").then_some(30)
    }

    fn was_removed(&self, _: u64) -> bool {
        false
    }

    async fn check_snapshot(&self, _: Vote, _: &RaftSnapshot) -> std::io::Result<()> {
        Ok(())
    }

    async fn check_leader(&self, _: Vote, _: &[LogId]) -> std::io::Result<()> {
        if self.0 == DISTANT_NODE {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        Ok(())
    }

    fn lost_entries(&self) -> &super::LostEntries {
        &self.1
    }

    fn takes_part(&self) -> bool {
        true
    }

    fn append_stream_ended(&self, _node: NodeId) {}

    fn heard_from_leader(&self, _leader: NodeId) {}

    fn leader_hands_over(&self, _leader: NodeId) {}

    fn space(&self) -> crate::space::Level {
        crate::space::Level::Low
    }
}

/// Counts failed handshakes.
#[derive(Debug, Default)]
pub(super) struct FailedHandshakes(AtomicU64);

impl FailedHandshakes {
    pub(super) fn count(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

impl Observer for FailedHandshakes {
    fn applied(&self, _: usize, _: f64) {}
    fn log_flushed(&self, _: AppendSize, _: f64) {}
    fn snapshot_built(&self, _: f64) {}
    fn snapshot_installed(&self) {}
    fn leader_changed(&self) {}
    fn stands_by_vote(&self, _: u64, _: u64) {}
    fn handshake_failed(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

pub(super) struct Node {
    pub(super) id: NodeId,
    pub(super) failed_handshakes: Arc<FailedHandshakes>,
    /// Notified for each proposal that has arrived and never gets a response.
    pub(super) unanswered: Arc<Notify>,
    pub(super) handler: Arc<Echo>,
    addr: SocketAddr,
    pub(super) raft: Raft<TypeConfig, Counter>,
    pub(super) machine: Counter,
    pub(super) peers: Peers,
    pub(super) shutdown: CancellationToken,
    dir: TempDir,
}

impl Node {
    pub(super) async fn start(ca: &Ca, id: NodeId) -> Self {
        Self::start_with(ca.tls(id), id).await
    }

    pub(super) async fn start_with(tls: PeerTls, id: NodeId) -> Self {
        let dir = TempDir::new().expect("a temporary directory");
        let listener = PeerListener::bind(&Tcp, ([127, 0, 0, 1], 0).into(), tls.clone()).await;
        let listener = listener.expect("a port");
        let addr = listener.local_addr().expect("an address");
        let peers = Peers::new(Arc::new(Tcp), tls);
        let machine = Counter::new();
        let raft = raft(id, dir.path(), peers.clone(), machine.clone()).await;
        let shutdown = CancellationToken::new();
        let failed_handshakes = Arc::default();
        let unanswered = Arc::<Notify>::default();
        let handler = Arc::new(Echo(id, super::LostEntries::default(), unanswered.clone()));
        let node =
            Self { id, failed_handshakes, unanswered, handler, addr, raft, machine, peers, shutdown, dir };
        node.serve(listener);
        node
    }

    fn serve(&self, listener: PeerListener) {
        let config = PeerServiceConfig {
            incoming_dir: self.dir.path().join("snapshots"),
            command_max: 3,
            observer: self.failed_handshakes.clone(),
            space: Arc::default(),
            shutdown: self.shutdown.clone(),
        };
        let service = PeerService::new(self.raft.clone(), self.handler.clone(), config);
        tokio::spawn(service.expect("a directory").serve(listener));
    }

    /// Closes all connections and listens again on the same port.
    pub(super) async fn restart_listener(&mut self, ca: &Ca) {
        self.shutdown.cancel();
        self.shutdown = CancellationToken::new();
        let deadline = soon();
        let listener = loop {
            match PeerListener::bind(&Tcp, self.addr, ca.tls(self.id)).await {
                Ok(listener) => break listener,
                Err(cause) if Instant::now() > deadline => panic!("{cause}"),
                Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
            }
        };
        self.serve(listener);
    }

    pub(super) fn info(&self) -> PeerInfo {
        PeerInfo { name: name(self.id), peer_addr: self.addr.to_string(), api_url: String::new() }
    }
}

async fn raft(id: NodeId, dir: &Path, peers: Peers, sm: Counter) -> Raft<TypeConfig, Counter> {
    let config = Config {
        heartbeat_interval: 100,
        election_timeout_min: 500,
        election_timeout_max: 1000,
        enable_pre_vote: Some(true),
        max_in_snapshot_log_to_keep: 0,
        ..Config::default()
    };
    let log = LogStore::open(LogStoreConfig {
        dir: dir.join("log"),
        cluster_id: CLUSTER.into(),
        node_id: id,
        on_fatal: Arc::new(|cause| panic!("{cause}")),
        observer: Arc::new(crate::observe::NoRaftObserver),
    });
    let log = log.expect("a new log");
    let raft = Raft::new(id, Arc::new(config), peers, log, sm).await;
    raft.expect("a raft node")
}

/// Writes through the leader. Retries, because a new leader accepts no proposals before a quorum has
/// responded.
pub(super) async fn write(leader: &Node, command: String) {
    let deadline = soon();
    loop {
        let payload = Bytes::from(command.clone()).into();
        match leader.raft.client_write(payload).await {
            Ok(written) => return assert_eq!(written.data.0, command),
            Err(cause) if Instant::now() > deadline => panic!("{cause}"),
            Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
        }
    }
}

/// Starts node 1. Returns it with the peer clients that node 2 would use.
pub(super) async fn pair() -> (Ca, Node, Peers) {
    let ca = Ca::new();
    let node = Node::start(&ca, 1).await;
    let peers = Peers::new(Arc::new(Tcp), ca.tls(2));
    peers.learn(1, &node.info());
    (ca, node, peers)
}

pub(super) fn soon() -> Instant {
    Instant::now() + Duration::from_secs(20)
}
