//! The interface of a system under test: a cluster of three nodes, and a client that sends one request at a time and
//! checks the response. The interface is the same for all systems.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use clap::ValueEnum;
use serde::Serialize;
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::timeout;

use crate::settings::Endpoints;

/// Time limit for every node to serve a linearizable read.
const READY_WITHIN: Duration = Duration::from_mins(1);
/// The number of loopback addresses from which clients connect, so that they stay below the limits for one address.
const SOURCES: usize = 251;

/// The systems that `--only` selects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum System {
    Etcd,
    Guardian,
}

/// The kind of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum Operation {
    /// Creates a key before the measurement.
    #[value(skip)]
    Create,
    Write,
    LinearizableRead,
    StaleRead,
}

impl Operation {
    /// The rows of the report.
    pub const MEASURED: [Self; 3] = [Self::Write, Self::LinearizableRead, Self::StaleRead];

    pub fn is_read(self) -> bool {
        matches!(self, Self::LinearizableRead | Self::StaleRead)
    }

    /// The operation's name in the report.
    pub fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Write => "write",
            Self::LinearizableRead => "linearizable read",
            Self::StaleRead => "stale read",
        }
    }
}

/// One connection to one node.
pub trait Client: Send + 'static {
    /// Performs `operation` on key number `key` and checks the response; `sequence` makes each write
    /// different.
    fn call(
        &mut self,
        operation: Operation,
        key: usize,
        sequence: u64,
    ) -> impl Future<Output = Result<()>> + Send;
}

/// Three nodes of one system.
pub trait Cluster {
    type Client: Client;

    /// Process ids of the nodes.
    fn pids(&self) -> &[u32];
    fn nodes(&self) -> usize;
    /// Opens a new connection to node number `node`.
    fn load_client(&self, node: usize) -> impl Future<Output = Result<Self::Client>>;
    /// Whether node number `node` can take load now.
    fn check_ready(&self, node: usize) -> impl Future<Output = Result<()>>;
    /// Whether node number `node` reports that it is the leader.
    fn leads(&self, node: usize) -> impl Future<Output = Result<bool>>;

    /// Waits until every node is ready.
    async fn wait_ready(&self) -> Result<()> {
        for node in 0..self.nodes() {
            let check = || async move {
                let response = timeout(Duration::from_secs(2), self.check_ready(node)).await;
                response.context("no response within 2 s").flatten()
            };
            let ready = testkit::until_ok(READY_WITHIN, Duration::from_millis(100), check).await;
            ready.with_context(|| format!("node {node} is not ready"))?;
        }
        Ok(())
    }

    /// The nodes that `endpoints` selects, the leader first.
    async fn select_nodes(&self, endpoints: Endpoints) -> Result<Vec<usize>> {
        let mut nodes = Vec::new();
        for node in 0..self.nodes() {
            if self.leads(node).await? {
                nodes.insert(0, node);
            } else if endpoints == Endpoints::All {
                nodes.push(node);
            }
        }
        anyhow::ensure!(!nodes.is_empty(), "no node is the leader");
        Ok(nodes)
    }

    /// Opens `count` connections to the nodes that `endpoints` selects.
    async fn connect_clients(&self, endpoints: Endpoints, count: usize) -> Result<Vec<Self::Client>> {
        let nodes = self.select_nodes(endpoints).await?;
        let mut clients = Vec::with_capacity(count);
        for client in 0..count {
            clients.push(self.load_client(nodes[client % nodes.len()]).await?);
        }
        Ok(clients)
    }
}

/// The `host:port` of a plain `http://` URL.
pub fn authority(url: &str) -> Result<&str> {
    url.trim_end_matches('/')
        .strip_prefix("http://")
        .with_context(|| format!("{url}: expected http://host:port"))
}

/// The `host:port` of each URL.
pub fn authorities(urls: &[String]) -> Result<Vec<String>> {
    urls.iter().map(|url| authority(url).map(str::to_owned)).collect()
}

/// Opens a TCP connection from the next of the source addresses.
pub async fn dial(authority: &str) -> Result<TcpStream> {
    static DIALED: AtomicUsize = AtomicUsize::new(0);
    let connected = dial_as(DIALED.fetch_add(1, Ordering::Relaxed), authority.parse()?).await;
    connected.with_context(|| format!("connect to {authority}"))
}

/// Opens a TCP connection with `TCP_NODELAY`, from the source address of client number `client`.
pub async fn dial_as(client: usize, address: SocketAddr) -> Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    socket.bind(([127, 1, 0, u8::try_from(1 + client % SOURCES)?], 0).into())?;
    let stream = socket.connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}
