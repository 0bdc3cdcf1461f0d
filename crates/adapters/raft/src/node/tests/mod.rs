//! Tests of three complete nodes in one process: real disks, real TLS, the application's conformance tests.

mod by_name;
mod hand_over;
mod health;
mod recover;
mod restore;

use super::*;
use crate::log_store::OnFatal;
use crate::network::{PeerIdentity, PeerTls, Peers, Tcp, peer_dns_name};
use crate::observe::NoRaftObserver;
use crate::{NodeConfig, NodeMember};
use application::ports::{ClusterView as _, Consensus as _, Freshness, StateReader as _};
use domain::{
    Actor, ClusterId, Command, Content, Dialect, Digest, DisplayName, KeyLabel, NewApiKey, Outcome,
    ProjectName, Proposal, RequestId, SchemaCreation, SchemaId, SchemaMode, SchemaName, Timestamp,
};
use openraft::async_runtime::WatchReceiver as _;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::Instant;

/// Snapshot interval of a node under test, in bytes.
const SNAPSHOT_EVERY_BYTES: u64 = 8 * 1024 * 1024;
const DEADLINE: Duration = Duration::from_secs(20);

/// A clock that is fixed at this number of days after the Unix epoch. Each node uses a different number.
struct FastBy(i64);

impl application::ports::Clock for FastBy {
    fn now(&self) -> Timestamp {
        Timestamp(self.0 * 86_400_000)
    }
}

struct Trio {
    cluster: ClusterId,
    dir: TempDir,
    members: Vec<NodeMember>,
    tls: Vec<PeerTls>,
    nodes: Vec<Option<Arc<RaftNode>>>,
    /// Whether the nodes know each other by name only.
    by_name: bool,
}

/// A port below the ephemeral range, so that no other socket takes it while its node is down.
fn free_port() -> u16 {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let next = || 10_000 + (std::process::id() * 97 + NEXT.fetch_add(1, Relaxed)) % 2000;
    let mut ports = std::iter::repeat_with(next).take(2000).filter_map(|port| u16::try_from(port).ok());
    ports.find(|port| std::net::TcpListener::bind(("127.0.0.1", *port)).is_ok()).expect("a free port")
}

fn certificates(cluster: &str, ids: &[u64]) -> Vec<PeerTls> {
    let key = KeyPair::generate().expect("a key");
    let mut params = CertificateParams::new([]).expect("no names");
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let ca = params.self_signed(&key).expect("a CA").pem();
    let issuer = Issuer::new(params, key);
    let issue = |id: &u64| {
        let key = KeyPair::generate().expect("a key");
        let own = PeerIdentity { cluster_id: cluster.to_owned(), name: format!("node{id}"), node_id: *id };
        let params = CertificateParams::new([peer_dns_name(cluster, &own.name)]).expect("a name");
        let chain = params.signed_by(&key, &issuer).expect("a certificate").pem();
        PeerTls::from_pem(own, ca.as_bytes(), chain.as_bytes(), key.serialize_pem().as_bytes())
            .expect("credentials")
    };
    ids.iter().map(issue).collect()
}

impl Trio {
    fn new() -> Self {
        Self::of("trio")
    }

    /// The nodes of the cluster with this id.
    fn of(cluster: &str) -> Self {
        let ids = [11, 22, 33];
        let member = |id: &u64| NodeMember {
            id: *id,
            name: format!("node{id}"),
            peer_addr: format!("127.0.0.1:{}", free_port()),
            api_url: format!("http://node{id}"),
        };
        Self {
            cluster: ClusterId::parse(cluster).expect("an id"),
            dir: tempfile::tempdir().expect("a folder"),
            members: ids.iter().map(member).collect(),
            tls: certificates(cluster, &ids),
            nodes: vec![None, None, None],
            by_name: false,
        }
    }

    fn folder(&self, n: usize) -> std::path::PathBuf {
        self.dir.path().join(format!("node{n}"))
    }

    fn config(&self, n: usize, data_dir: &Path) -> NodeConfig {
        let on_fatal: OnFatal = Arc::new(|error| panic!("{error}"));
        let is_known = |member: &&NodeMember| !self.by_name || member.id == self.members[n].id;
        let (members, named): (Vec<_>, Vec<_>) = self.members.iter().partition(is_known);
        NodeConfig {
            cluster_id: self.cluster.clone(),
            node_id: self.members[n].id,
            data_dir: data_dir.to_owned(),
            peer_listen: self.members[n].peer_addr.parse().expect("an address"),
            peer_tls: self.tls[n].clone(),
            members: members.into_iter().cloned().collect(),
            named_members: named.into_iter().map(super::config::peer_info).collect(),
            join: false,
            admin_key: admin_key(),
            election_timeout: ElectionTimeout::DEFAULT,
            snapshot_every_entries: 100,
            snapshot_every_bytes: SNAPSHOT_EVERY_BYTES,
            large_bytes_per_second: 0,
            cache_bytes: 1 << 20,
            space: crate::space::SpaceLimits::default(),
            clock: Arc::new(FastBy(i64::try_from(self.members[n].id).expect("small"))),
            observer: Arc::new(NoRaftObserver),
            on_fatal,
        }
    }

    async fn start(&mut self, n: usize) {
        let node = RaftNode::start(self.config(n, &self.folder(n))).await.expect("starts");
        self.nodes[n] = Some(node);
    }

    async fn stop(&mut self, n: usize) {
        let node = self.nodes[n].take().expect("runs");
        node.shutdown().await.expect("stops");
        // openraft's tasks release the store with a delay. The store's files must be closed before a restart, as they
        // are after a real exit.
        let store = node.shared.store.clone();
        drop(node);
        until("a released store", || Arc::strong_count(&store) == 1).await;
    }

    fn node(&self, n: usize) -> &RaftNode {
        self.nodes[n].as_ref().expect("runs")
    }

    async fn ready(&self) {
        for node in self.nodes.iter().flatten() {
            until("a bootstrapped node", || node.health().bootstrapped && node.health().leader_known).await;
        }
    }

    /// Lets only one node start elections, so that a pause of the machine cannot move the leadership; `None` lets all.
    fn set_candidate(&self, only: Option<usize>) {
        for n in (0..3).filter(|n| self.nodes[*n].is_some()) {
            self.node(n).shared.raft.runtime_config().elect(only.is_none_or(|only| only == n));
        }
    }

    async fn leader(&self) -> usize {
        let mut found = None;
        until("a leader", || {
            let leading =
                |n: &usize| self.nodes[*n].as_ref().is_some_and(|node| node.shared.raft.is_leader());
            found = (0..3).find(leading);
            found.is_some()
        })
        .await;
        found.expect("a leader")
    }
}

async fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + DEADLINE;
    while !holds() {
        assert!(Instant::now() < deadline, "no {what} within {DEADLINE:?}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

fn admin_key() -> NewApiKey {
    NewApiKey {
        id: domain::ApiKeyId::parse("admin").expect("an id"),
        name: KeyLabel::parse("admin").expect("a label"),
        hash: Digest([7; 32]),
        prefix: "gdn_sk_".to_owned(),
        permissions: domain::Permission::ALL.iter().copied().collect(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    }
}

async fn create(node: &RaftNode, name: &str) -> Outcome {
    let name = ProjectName::parse(name).expect("a name");
    propose(node, Command::CreateProject { name, display_name: DisplayName::default() }).await
}

async fn propose(node: &RaftNode, command: Command) -> Outcome {
    node.propose(proposal(command)).await.expect("an outcome")
}

fn proposal(command: Command) -> Proposal<Command> {
    Proposal {
        command,
        actor: Actor::System,
        request_id: RequestId::parse("r").expect("an id"),
        at: Timestamp(1),
        idempotency: None,
        user_rights: None,
        provenance: domain::Provenance::default(),
    }
}

async fn created_at(node: &RaftNode) -> Vec<Timestamp> {
    let view = node.view(Freshness::LINEARIZABLE).await.expect("a view");
    view.state.projects_after(None).map(|project| project.created_at).collect()
}

async fn has(node: &RaftNode, name: &str) -> bool {
    let view = node.view(Freshness::LINEARIZABLE).await.expect("a view");
    view.state.project(&ProjectName::parse(name).expect("a name")).is_some()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_nodes_form_a_cluster_that_survives_the_loss_of_its_leader() {
    let mut trio = Trio::new();
    for n in 0..3 {
        trio.start(n).await;
    }
    trio.ready().await;
    trio.set_candidate(Some(trio.leader().await));
    let formed_at = trio.node(0).shared.store.published().state.header().time.expect("the current rules");
    assert!(formed_at > Timestamp(0), "the bootstrap has no time");
    for n in 0..3 {
        assert!(matches!(create(trio.node(n), &format!("p{n}")).await, Outcome::Accepted { .. }));
        for reader in 0..3 {
            assert!(has(trio.node(reader), &format!("p{n}")).await, "node {reader} misses p{n}");
        }
    }
    assert!(matches!(create(trio.node(0), "p0").await, Outcome::Rejected { .. }));
    // The timestamp comes from the leader's clock, whichever node received the request.
    let clock = trio.node(trio.leader().await).shared.clock.now();
    let times = created_at(trio.node(0)).await;
    assert_eq!(times, [clock; 3]);

    application::testing::conformance::check_all(trio.node(1), trio.node(1)).await;

    let leader = trio.leader().await;
    trio.set_candidate(None);
    trio.node(leader).hand_over().await;
    until("another leader", || !trio.node(leader).shared.raft.is_leader()).await;
    trio.stop(leader).await;
    trio.set_candidate(Some(trio.leader().await));
    let other = (leader + 1) % 3;
    // Write enough entries to purge the part of the log that the stopped node needs.
    for n in 0..400 {
        assert!(matches!(create(trio.node(other), &format!("q{n}")).await, Outcome::Accepted { .. }));
    }
    trio.start(leader).await;
    assert!(has(trio.node(leader), "q399").await);
    let status = trio.node(leader).status().await;
    assert!(status.members.iter().all(|member| member.reachable), "{status:?}");
    let heads = |n: usize| {
        let published = trio.node(n).shared.store.published();
        (published.state.revision(), published.state.header().audit_head)
    };
    until("equal heads", || heads(0) == heads(1) && heads(1) == heads(2)).await;
    let hash = |n: usize| trio.node(n).shared.store.state_hash().expect("reads");
    assert_eq!((hash(0), hash(1)), (hash(1), hash(2)));

    for n in 0..3 {
        trio.stop(n).await;
    }
    for n in 0..3 {
        trio.start(n).await;
    }
    trio.ready().await;
    assert!(has(trio.node(1), "q0").await);
    for n in 0..3 {
        trio.stop(n).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_node_does_not_vote() {
    use crate::type_config::{LeaderId, Vote};
    use openraft::network::RPCOption;
    use openraft::network::RaftNetworkV2 as _;
    use openraft::raft::VoteRequest;
    use openraft::vote::RaftLeaderId as _;
    use openraft::{RaftNetworkFactory as _, errors::RPCError};

    let mut trio = Trio::new();
    // A single node waits for the others, reports them as missing, and keeps its data folder in the phase `Fresh`.
    trio.start(0).await;
    until("the missing members", || trio.node(0).health().missing == ["node22", "node33"]).await;
    let mut peers = Peers::new(Arc::new(Tcp), trio.tls[1].clone());
    let info = super::config::peer_info(&trio.members[0]);
    let mut network = peers.new_client(trio.members[0].id, &info.into()).await;
    let vote = Vote { leader_id: LeaderId::new(9, trio.members[1].id), committed: false };
    let option = RPCOption::new(DEADLINE);
    let answer = network.vote(VoteRequest::new(vote, None), option).await;
    assert!(matches!(answer, Err(RPCError::Unreachable(_) | RPCError::Network(_))), "{answer:?}");
    let kept = trio.node(0).shared.raft.metrics().borrow_watched().vote;
    assert_eq!(kept.leader_id.term, 0, "a vote was stored: {kept}");
    trio.stop(0).await;
}

fn copy_folder(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("a folder");
    for entry in std::fs::read_dir(from).expect("a folder") {
        let entry = entry.expect("an entry");
        std::fs::copy(entry.path(), to.join(entry.file_name())).expect("a copy");
    }
}

/// Simulates a power failure on a follower that applied entries before it had flushed them to its own disk.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_that_ends_before_the_state_is_covered_by_a_snapshot() {
    let mut trio = Trio::new();
    for n in 0..3 {
        trio.start(n).await;
    }
    trio.ready().await;
    trio.set_candidate(Some(trio.leader().await));
    // Write enough entries to trigger a snapshot: the test needs a snapshot that is older than the state.
    for n in 0..150 {
        assert!(matches!(create(trio.node(0), &format!("p{n}")).await, Outcome::Accepted { .. }));
    }
    assert!(has(trio.node(2), "p149").await);
    trio.set_candidate(None);
    trio.stop(2).await;
    let log = trio.folder(2).join("log");
    let kept = trio.dir.path().join("kept");
    copy_folder(&log, &kept);
    trio.start(2).await;
    assert!(matches!(create(trio.node(0), "late").await, Outcome::Accepted { .. }));
    assert!(has(trio.node(2), "late").await);
    trio.stop(2).await;
    std::fs::remove_dir_all(&log).expect("removes");
    copy_folder(&kept, &log);

    trio.start(2).await;
    assert!(has(trio.node(2), "late").await);
    let raft = &trio.node(2).shared.raft;
    let (snapshot, purged) = {
        let metrics = raft.metrics();
        let now = metrics.borrow_watched();
        (now.snapshot, now.purged)
    };
    assert!(snapshot >= purged, "the log is purged up to {purged:?}, the snapshot ends at {snapshot:?}");
    for n in 0..3 {
        trio.stop(n).await;
    }
}

/// A limit on the number of entries is not enough: a hundred entries may total a hundred megabytes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_size_of_the_log_is_bounded() {
    let mut trio = Trio::new();
    for n in 0..3 {
        trio.start(n).await;
    }
    trio.ready().await;
    let leader = trio.leader().await;
    trio.set_candidate(Some(leader));
    let schema = Content::from_compact(&format!("{{\"$comment\":\"{}\"}}", "x".repeat(1_000_000)));
    let project = ProjectName::parse("none");
    let name = SchemaName::parse("s");
    let command = Command::CreateSchema(SchemaCreation {
        id: SchemaId { project: project.expect("a name"), name: name.expect("a name") },
        schema: schema.expect("small"),
        dialect: Dialect::Draft202012,
        mode: SchemaMode::Strict,
        uses: Vec::new(),
    });
    for _ in 0..20 {
        for _ in 0..16 {
            assert!(matches!(propose(trio.node(leader), command.clone()).await, Outcome::Rejected { .. }));
        }
        until("a snapshot of every node", || {
            (0..3).all(|n| folder_bytes(&trio.folder(n).join("log")) < LOG_BYTES_MAX)
        })
        .await;
    }
    for n in 0..3 {
        trio.stop(n).await;
    }
}

/// Two log files, and the entries that followers may still need.
const LOG_BYTES_MAX: u64 = 2 * crate::log_store::LOG_FILE_BYTES_MAX as u64 + 4 * SNAPSHOT_EVERY_BYTES;

fn folder_bytes(folder: &Path) -> u64 {
    let entries = std::fs::read_dir(folder).expect("readable").flatten();
    entries.filter_map(|entry| entry.metadata().ok()).map(|found| found.len()).sum()
}
