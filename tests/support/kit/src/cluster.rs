//! A cluster of real processes on loopback, created as described in the manual: `guardian init`, `guardian
//! server`.

use crate::binary::guardian;
use crate::conditions::{self, EVENTUALLY, is_ready};
use crate::folder::RunFolder;
use crate::{ClusterFiles, MemberAddress, Node, NodeConfig, TestClient, agreed_leader, free_ports, wait};
use rustix::process::Signal;
use serde_json::Value;
use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, MutexGuard};

/// Maximum number of attempts to create a cluster. An attempt fails when another process takes one of its
/// ports.
const ATTEMPTS_MAX: usize = 4;
/// The log message of a node whose port is in use.
const PORT_TAKEN: &str = "cannot be bound";

/// The election timeout of most clusters. With it, a busy machine does not cost the leader its leadership.
const LONG_ELECTION_TIMEOUT_MS: &str = "1500";

/// Clusters with the default election timeout run one at a time, so that their leaders get enough CPU time.
static TURN: Mutex<()> = Mutex::const_new(());

/// The properties of a cluster.
#[derive(Clone, Debug)]
pub struct Options {
    /// Number of nodes.
    pub nodes: usize,
    /// Settings of every node that differ from the default, such as `raft.snapshot_every_entries`.
    pub settings: Vec<(String, String)>,
    /// The address of the identity database; `None` for a cluster without users. It may contain a password.
    pub database: Option<String>,
    /// Environment variables of every node.
    pub env: Vec<(&'static str, String)>,
    /// For tests of failover: keeps the default election timeout. Such clusters run one at a time within a test process.
    pub tests_failover: bool,
    /// Restores a backup on the first node, with these arguments of `guardian restore`. Empty for a new cluster.
    pub restore: Vec<String>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            nodes: 3,
            settings: Vec::new(),
            database: None,
            env: Vec::new(),
            tests_failover: false,
            restore: Vec::new(),
        }
    }
}

impl Options {
    /// Gives the nodes their longest time limits, for a test that must not depend on how soon a request ends.
    #[must_use]
    pub fn patient(mut self) -> Self {
        let limits = [("http.request_timeout_ms", "600000"), ("raft.election_timeout_ms", "2000")];
        self.settings.extend(limits.map(|(key, value)| (key.to_owned(), value.to_owned())));
        self
    }
}

/// Running nodes and the administrator key. Nodes are identified by index, from 0.
#[derive(Debug)]
pub struct TestCluster {
    nodes: Vec<Node>,
    settings: Vec<(String, String)>,
    env: Vec<(&'static str, String)>,
    admin_key: String,
    folder: RunFolder,
    turn: Option<MutexGuard<'static, ()>>,
}

impl TestCluster {
    /// Three nodes, ready.
    pub async fn start() -> Self {
        Self::with(Options::default()).await
    }

    /// Three nodes with the default election timeout, ready.
    pub async fn for_failover() -> Self {
        Self::with(Options { tests_failover: true, ..Options::default() }).await
    }

    /// A cluster with these properties, ready.
    pub async fn with(options: Options) -> Self {
        let mut turn = if options.tests_failover { Some(TURN.lock().await) } else { None };
        for _ in 0..ATTEMPTS_MAX {
            let cluster = Self::create(&options, turn.take());
            (0..options.nodes).for_each(|at| cluster.spawn(at));
            if cluster.all_ready().await {
                if options.database.is_some() {
                    for client in cluster.clients() {
                        conditions::wait_identity(&client).await;
                    }
                }
                return cluster;
            }
            let taken = cluster.nodes.iter().any(|node| node.log_text().contains(PORT_TAKEN));
            assert!(taken, "a node exited before it became ready");
            turn = cluster.into_turn();
        }
        panic!("no free ports in {ATTEMPTS_MAX} attempts");
    }

    fn create(options: &Options, turn: Option<MutexGuard<'static, ()>>) -> Self {
        let folder = RunFolder::new();
        let mut cluster = Self {
            nodes: Vec::new(),
            settings: options.settings.clone(),
            env: options.env.clone(),
            admin_key: String::new(),
            folder,
            turn,
        };
        if !options.tests_failover {
            let timeout = ("raft.election_timeout_ms".to_owned(), LONG_ELECTION_TIMEOUT_MS.to_owned());
            cluster.settings.insert(0, timeout);
        }
        if let Some(address) = &options.database {
            let file = cluster.folder.path().join("database");
            write_secret(&file, address).expect("the folder of the run is writable");
            cluster.settings.push(("identity.database_file".to_owned(), file.display().to_string()));
        }
        let ports = free_ports(2 * options.nodes);
        let members = ports.chunks(2).zip(1..).map(|(pair, number)| Member::new(format!("n{number}"), pair));
        let members: Vec<Member> = members.collect();
        let addresses: Vec<MemberAddress> = members.iter().map(Member::address).collect();
        cluster.admin_key = files(&cluster.files_dir()).init(&addresses).expect("guardian init");
        if !options.restore.is_empty() {
            let restored = files(&cluster.files_dir()).restore(&members[0].name, &options.restore);
            restored.expect("guardian restore");
        }
        cluster.nodes = members.iter().map(|member| cluster.node_of(member)).collect();
        cluster
    }

    fn files_dir(&self) -> PathBuf {
        self.folder.path().join("cluster")
    }

    fn node_of(&self, member: &Member) -> Node {
        let mut settings = vec![
            ("http.listen".to_owned(), format!("127.0.0.1:{}", member.http)),
            ("peer.listen".to_owned(), format!("127.0.0.1:{}", member.peer)),
            // Tests have no load balancer, so a stopping node need not wait for one.
            ("shutdown.lame_duck_ms".to_owned(), "0".to_owned()),
        ];
        settings.extend(self.settings.iter().cloned());
        Node::new(NodeConfig {
            name: member.name.clone(),
            url: member.address().url,
            program: guardian().to_owned(),
            folder: self.files_dir().join(&member.name),
            data_dir: None,
            settings,
            prefix: Vec::new(),
        })
    }

    /// Creates and starts one more node, which waits to join; returns its index and the body of the request that
    /// adds it.
    pub fn add_node(&mut self, name: &str) -> (usize, Value) {
        let member = Member::new(name.to_owned(), &free_ports(2));
        let body = files(&self.files_dir()).add_member(&member.address()).expect("guardian add-member");
        let node = self.node_of(&member);
        node.spawn().expect("the node can be started");
        self.nodes.push(node);
        (self.nodes.len() - 1, body)
    }

    /// Takes a removed member out of the list. The following indices decrease by one.
    pub fn take_node(&mut self, at: usize) -> Node {
        self.nodes.remove(at)
    }

    fn into_turn(mut self) -> Option<MutexGuard<'static, ()>> {
        self.turn.take()
    }

    /// Waits until every node is ready; returns false if one has ended.
    async fn all_ready(&self) -> bool {
        for at in 0..self.nodes.len() {
            let client = self.client(at);
            let what = format!("{} is ready", self.nodes[at].name());
            let ready = wait::until(&what, EVENTUALLY, async || {
                if !self.nodes.iter().all(Node::is_up) {
                    return Some(false);
                }
                is_ready(&client).await.then_some(true)
            });
            if !ready.await {
                return false;
            }
        }
        true
    }

    /// Number of nodes.
    pub fn size(&self) -> usize {
        self.nodes.len()
    }

    pub fn node(&self, at: usize) -> &Node {
        &self.nodes[at]
    }

    /// The folder that contains all files of the cluster.
    pub fn home(&self) -> &Path {
        self.folder.path()
    }

    pub fn admin_key(&self) -> &str {
        &self.admin_key
    }

    /// A client of one node with the administrator key.
    pub fn client(&self, at: usize) -> TestClient {
        TestClient::new(self.nodes[at].url(), Some(&self.admin_key))
    }

    /// A client of each node.
    pub fn clients(&self) -> Vec<TestClient> {
        (0..self.nodes.len()).map(|at| self.client(at)).collect()
    }

    /// Starts a node that is down, without waiting for readiness.
    pub fn spawn(&self, at: usize) {
        self.nodes[at].spawn_under(&[], &self.env).expect("the node can be started");
    }

    /// Waits until a node has exited by itself.
    pub async fn exited(&self, at: usize, deadline: Duration) -> ExitStatus {
        self.nodes[at].exited(deadline).await.expect("the node exits")
    }

    /// Sends SIGKILL, also to a paused node.
    pub fn kill(&self, at: usize) {
        self.nodes[at].kill_if_running().expect("the node can be killed");
    }

    /// Sends SIGTERM, which requests a clean stop; [`Self::exited`] waits for the end.
    pub fn term(&self, at: usize) {
        self.signal(at, Signal::TERM);
    }

    /// Sends SIGSTOP: the node keeps its sockets and does not respond. On a busy machine, some of its threads run on
    /// for a while, so this waits until all have stopped.
    pub fn pause(&self, at: usize) {
        self.signal(at, Signal::STOP);
        let pid = self.nodes[at].pid().expect("the node runs");
        let began = Instant::now();
        while !is_frozen(pid) {
            assert!(began.elapsed() < EVENTUALLY, "the node does not stop");
            std::thread::sleep(Duration::from_millis(1));
        }
    }

    /// Sends SIGCONT.
    pub fn resume(&self, at: usize) {
        self.signal(at, Signal::CONT);
    }

    fn signal(&self, at: usize, signal: Signal) {
        self.nodes[at].signal(signal).expect("the node can be signalled");
    }

    /// Starts a node that is down, and waits until it is ready.
    pub async fn restart(&self, at: usize) {
        self.spawn(at);
        self.ready(at).await;
    }

    /// Starts several nodes that are down, and waits until each is ready. A node is ready only with a majority, so
    /// [`Self::restart`] cannot start the first node of one.
    pub async fn restart_together(&self, nodes: impl IntoIterator<Item = usize>) {
        let nodes: Vec<usize> = nodes.into_iter().collect();
        for at in &nodes {
            self.spawn(*at);
        }
        for at in nodes {
            self.ready(at).await;
        }
    }

    /// Waits until a node has applied `revision` or a later one.
    pub async fn wait_applied(&self, at: usize, revision: u64) {
        conditions::wait_applied(&self.client(at), revision).await;
    }

    /// Waits until a node is ready.
    pub async fn ready(&self, at: usize) {
        let client = self.client(at);
        wait::until(&format!("{} is ready", self.nodes[at].name()), EVENTUALLY, async || {
            assert!(self.nodes[at].is_up(), "{} exited before it became ready", self.nodes[at].name());
            is_ready(&client).await.then_some(())
        })
        .await;
    }

    /// The leader according to a majority.
    pub async fn leader(&self) -> usize {
        wait::until("a majority has one leader", EVENTUALLY, async || {
            let mut views = Vec::new();
            for at in 0..self.nodes.len() {
                views.push(self.view(at).await);
            }
            agreed_leader(&views)
        })
        .await
    }

    async fn view(&self, at: usize) -> Option<Value> {
        if !self.nodes[at].is_up() {
            return None;
        }
        conditions::view(&self.client(at)).await
    }

    /// Waits until every node has applied `revision` and asserts that their audit chains have the same head. Returns
    /// that head.
    pub async fn agreed_audit_head(&self, revision: u64) -> String {
        let mut heads = Vec::new();
        for client in self.clients() {
            let view = conditions::wait_applied(&client, revision).await;
            assert_eq!(view["revision"], revision, "{} is ahead: a client still writes", client.url());
            heads.push(view["audit_head"].as_str().expect("a head").to_owned());
        }
        assert!(heads.iter().all(|head| *head == heads[0]), "the replicas differ at {revision}: {heads:?}");
        heads.swap_remove(0)
    }
}

impl Drop for TestCluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.nodes.iter().for_each(Node::print_log);
        }
    }
}

fn files(home: &Path) -> ClusterFiles<'_> {
    ClusterFiles { program: guardian(), home, http_listen: None }
}

/// A member and its ports on loopback.
struct Member {
    name: String,
    http: u16,
    peer: u16,
}

impl Member {
    fn new(name: String, ports: &[u16]) -> Self {
        Self { name, http: ports[0], peer: ports[1] }
    }

    fn address(&self) -> MemberAddress {
        let peer = format!("127.0.0.1:{}", self.peer);
        let url = format!("http://127.0.0.1:{}", self.http);
        MemberAddress { name: self.name.clone(), peer, url }
    }
}

/// Writes a file that only its owner may read.
fn write_secret(path: &Path, text: &str) -> io::Result<()> {
    OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?.write_all(text.as_bytes())
}

/// Whether SIGSTOP has reached every thread.
fn is_frozen(pid: u32) -> bool {
    let mut threads = std::fs::read_dir(format!("/proc/{pid}/task")).expect("the node runs").flatten();
    threads.all(|thread| {
        std::fs::read_to_string(thread.path().join("status")).is_ok_and(|text| text.contains("State:\tT"))
    })
}
