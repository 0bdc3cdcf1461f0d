//! A cluster of three real nodes, created as described in the manual: `guardian init`, `guardian server`.

use crate::disk::Disk;
use crate::network::{self, NODES};
use anyhow::{Context as _, bail};
use reqwest::Method;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;
use testkit::{
    ClusterFiles, MemberAddress, Node, NodeConfig, agreed_leader, free_ports, term, try_until, within,
};

/// Maximum time until a node is ready, on a busy machine.
pub const READY_WITHIN: Duration = Duration::from_secs(20);
const LEADER_WITHIN: Duration = Duration::from_secs(15);
const VIEW_TIMEOUT: Duration = Duration::from_secs(2);
/// Timeout of a request. It is longer than the time that a node needs to refuse a request.
const ASK_TIMEOUT: Duration = Duration::from_secs(10);
const FLUSHES: &str = "guardian_raft_log_flush_duration_seconds";
const HTTP_PORT: u16 = 8080;
const PEER_PORT: u16 = 9080;

/// The required properties of a cluster.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClusterOptions {
    /// The nodes with a separate disk, and the size of each disk in MiB.
    pub disks: Option<(&'static [usize], u64)>,
    /// `raft.snapshot_every_entries`.
    pub snapshot_every: Option<u64>,
}

/// Where a cluster is created.
#[derive(Clone, Copy, Debug)]
pub struct Location<'a> {
    /// The program under test.
    pub program: &'a Path,
    /// An empty folder.
    pub folder: &'a Path,
    /// Whether each node has a network namespace.
    pub spaces: bool,
}

/// A running cluster and its administrator key. Nodes are identified by index, from 0.
#[derive(Debug)]
pub struct Cluster {
    // Declared before the disks, so that the processes are dropped before their disks are unmounted.
    nodes: Vec<Node>,
    disks: Vec<Option<Disk>>,
    key: String,
    http: reqwest::Client,
    program: PathBuf,
    home: PathBuf,
}

impl Cluster {
    /// Creates and starts a cluster; returns when all nodes are ready.
    pub async fn start(place: Location<'_>, wish: ClusterOptions) -> anyhow::Result<Self> {
        let addresses = addresses(place.spaces);
        let home = place.folder.join("cluster");
        let members: Vec<MemberAddress> =
            addresses.iter().enumerate().map(|(at, address)| address.member(name(at))).collect();
        let key = files(place.program, &home).init(&members)?;
        let mut disks = Vec::new();
        for at in 0..NODES {
            disks.push(match wish.disks {
                Some((nodes, mib)) if nodes.contains(&at) => {
                    Some(Disk::create(place.folder, &name(at), mib).await?)
                }
                _ => None,
            });
        }
        let node = |(at, address): (usize, &Address)| {
            let folder = home.join(name(at));
            let mut settings = vec![("shutdown.lame_duck_ms".to_owned(), "0".to_owned())];
            if !place.spaces {
                settings.push(("http.listen".to_owned(), format!("{}:{}", address.ip, address.http)));
                settings.push(("peer.listen".to_owned(), format!("{}:{}", address.ip, address.peer)));
            }
            let every = wish.snapshot_every;
            settings.extend(every.map(|n| ("raft.snapshot_every_entries".to_owned(), n.to_string())));
            let data_dir = disks[at].as_ref().map(|disk| disk.path().join("data"));
            let prefix = if place.spaces { network::enter(at) } else { Vec::new() };
            let name = name(at);
            let url = address.url();
            let program = place.program.to_owned();
            Node::new(NodeConfig { name, url, program, folder, data_dir, settings, prefix })
        };
        let nodes: Vec<Node> = addresses.iter().enumerate().map(node).collect();
        let http = reqwest::Client::builder().no_proxy().connect_timeout(Duration::from_secs(1));
        let http = http.tcp_nodelay(true).build()?;
        let cluster = Self { nodes, disks, key, http, program: place.program.to_owned(), home };
        for node in &cluster.nodes {
            node.spawn()?;
        }
        for at in 0..NODES {
            cluster.ready(at).await?;
        }
        Ok(cluster)
    }

    pub fn node(&self, at: usize) -> &Node {
        &self.nodes[at]
    }

    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// The separate disk of a node.
    pub fn disk(&self, at: usize) -> anyhow::Result<&Disk> {
        self.disks[at].as_ref().context("this node has no separate disk")
    }

    /// The administrator key.
    pub fn key(&self) -> &str {
        &self.key
    }

    pub fn http(&self) -> &reqwest::Client {
        &self.http
    }

    /// Sends a request to a node; returns status and JSON.
    pub async fn ask(
        &self,
        at: usize,
        method: Method,
        path: &str,
        header: Option<(&str, &str)>,
        body: Option<&Value>,
    ) -> anyhow::Result<(u16, Value)> {
        let url = format!("{}{path}", self.nodes[at].url());
        let mut request = self.http.request(method, url).timeout(ASK_TIMEOUT).bearer_auth(&self.key);
        if let Some((name, value)) = header {
            request = request.header(name, value);
        }
        if let Some(body) = body {
            request = request.json(body);
        }
        let answer = request.send().await?;
        let status = answer.status().as_u16();
        let text = answer.text().await?;
        Ok((status, serde_json::from_str(&text).unwrap_or(Value::String(text))))
    }

    /// The cluster as a node reports it.
    pub async fn view(&self, at: usize) -> Option<Value> {
        let asked = self.ask(at, Method::GET, "/api/v1/cluster", None, None);
        match tokio::time::timeout(VIEW_TIMEOUT, asked).await {
            Ok(Ok((200, view))) => Some(view),
            _ => None,
        }
    }

    /// Whether a node reports that it is ready.
    pub async fn is_ready(&self, at: usize) -> bool {
        let asked = self.ask(at, Method::GET, "/readyz", None, None);
        matches!(tokio::time::timeout(VIEW_TIMEOUT, asked).await, Ok(Ok((200, _))))
    }

    /// Waits until a node is ready; fails if it exits.
    pub async fn ready(&self, at: usize) -> anyhow::Result<()> {
        let node = &self.nodes[at];
        let ready = within(READY_WITHIN, async || {
            if let Some(status) = node.ended() {
                return Some(Err(status));
            }
            self.is_ready(at).await.then_some(Ok(()))
        });
        match ready.await {
            Some(Ok(())) => Ok(()),
            Some(Err(status)) => {
                bail!("{} exited before it became ready: {status}: {}", node.name(), last_line(node))
            }
            None => bail!("{} did not become ready within {READY_WITHIN:?}", node.name()),
        }
    }

    /// Starts a stopped node and waits until it is ready.
    pub async fn restart(&self, at: usize) -> anyhow::Result<()> {
        self.nodes[at].spawn()?;
        self.ready(at).await
    }

    /// The leader according to a majority.
    pub async fn leader(&self) -> anyhow::Result<usize> {
        try_until("a majority has one leader", LEADER_WITHIN, async || agreed_leader(&self.views().await))
            .await
    }

    async fn views(&self) -> Vec<Option<Value>> {
        futures::future::join_all((0..NODES).map(|at| self.view(at))).await
    }

    /// Prepares the machine of a removed member to join with a new id and the same addresses. Returns the body of the
    /// request that adds the new member.
    pub fn renew(&self, at: usize, peer_addr: &str, api_url: &str) -> anyhow::Result<Value> {
        let name = format!("{}-new", self.nodes[at].name());
        let folder = self.nodes[at].folder();
        let member =
            MemberAddress { name: name.clone(), peer: peer_addr.to_owned(), url: api_url.to_owned() };
        let body = files(&self.program, &self.home).add_member(&member)?;
        let new = self.home.join(name);
        fs::copy(new.join("guardian.toml"), folder.join("guardian.toml"))?;
        for file in ["ca.pem", "cert.pem", "key.pem"] {
            fs::copy(new.join("tls").join(file), folder.join("tls").join(file))?;
        }
        fs::remove_dir_all(new)?;
        Ok(body)
    }

    /// The number of log flushes of a node, and their total duration in seconds.
    pub async fn flushes(&self, at: usize) -> anyhow::Result<(f64, f64)> {
        let (_, text) = self.ask(at, Method::GET, "/metrics", None, None).await?;
        let value = |name: &str| {
            let lines = text.as_str().unwrap_or_default().lines();
            let mut values = lines.filter_map(|line| line.strip_prefix(name)?.trim().parse::<f64>().ok());
            values.next().with_context(|| format!("no metric {name}"))
        };
        Ok((value(&format!("{FLUSHES}_count"))?, value(&format!("{FLUSHES}_sum"))?))
    }

    /// The highest term known to any node.
    pub async fn term(&self) -> u64 {
        self.views().await.iter().flatten().map(term).max().unwrap_or_default()
    }

    /// Waits until all nodes have the same revision; returns the heads of their audit chains. No client may write
    /// meanwhile.
    pub async fn heads(&self, within: Duration) -> anyhow::Result<Vec<String>> {
        try_until("all nodes are at one revision", within, async || {
            let views: Vec<Value> = self.views().await.into_iter().collect::<Option<_>>()?;
            let same = views.iter().all(|view| view["revision"] == views[0]["revision"]);
            same.then(|| views.iter().map(|view| view["audit_head"].to_string()).collect())
        })
        .await
    }
}

/// The last log line of a node. Ignores the access log, which may continue until the process exits.
pub fn last_line(node: &Node) -> String {
    let log = node.log_text();
    let last = log.lines().rfind(|line| !line.contains(r#""target":"access""#));
    last.unwrap_or_default().to_owned()
}

fn name(at: usize) -> String {
    format!("n{}", at + 1)
}

struct Address {
    ip: String,
    http: u16,
    peer: u16,
}

impl Address {
    fn url(&self) -> String {
        format!("http://{}:{}", self.ip, self.http)
    }

    fn member(&self, name: String) -> MemberAddress {
        MemberAddress { name, peer: format!("{}:{}", self.ip, self.peer), url: self.url() }
    }
}

fn addresses(spaces: bool) -> Vec<Address> {
    if spaces {
        let of = |at| Address { ip: network::address(at), http: HTTP_PORT, peer: PEER_PORT };
        return (0..NODES).map(of).collect();
    }
    let of = |pair: &[u16]| Address { ip: "127.0.0.1".to_owned(), http: pair[0], peer: pair[1] };
    free_ports(2 * NODES).chunks(2).map(of).collect()
}

/// The nodes listen on all addresses, because each must be reachable from outside its own network namespace.
fn files<'a>(program: &'a Path, home: &'a Path) -> ClusterFiles<'a> {
    ClusterFiles { program, home, http_listen: Some("0.0.0.0") }
}
