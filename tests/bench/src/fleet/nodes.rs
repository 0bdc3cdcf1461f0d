//! Starts a cluster from the commands that the script has prepared, and gives it the configs of the fleet.

use std::path::PathBuf;

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::Value;

use super::configs;
use super::instance::{Access, Protocol};
use crate::cluster::{Client as _, Operation};
use crate::etcd::Etcd;
use crate::guardian::Guardian;
use crate::server::{End, Server};
use crate::settings::Endpoints;
use crate::watch::Watchable;

pub const INSTANCES_PER_KEY: usize = 10_000;

/// How to start a new cluster.
#[derive(Deserialize)]
pub struct Launch {
    /// Its column in the report.
    pub name: String,
    pub instances: usize,
    /// The administrator key of Guardian; `None` for etcd.
    pub api_key: Option<String>,
    nodes: Vec<NodeLaunch>,
    /// Each with the body of the request that adds it.
    #[serde(default)]
    learners: Vec<(NodeLaunch, Value)>,
}

#[derive(Deserialize)]
struct NodeLaunch {
    url: String,
    program: PathBuf,
    arguments: Vec<String>,
    log: PathBuf,
}

/// A running cluster with the configs of the fleet.
pub struct Site<C> {
    pub cluster: C,
    pub servers: Vec<Server>,
    pub protocol: Protocol,
    /// The number of the last change.
    pub change: u64,
}

impl Launch {
    pub async fn etcd(&self) -> Result<Site<Etcd>> {
        let servers = self.start()?;
        let etcd = Etcd::new(&self.urls(), servers.iter().map(Server::pid).collect())?;
        Site::fill(etcd, servers, Protocol::Etcd).await
    }

    pub async fn guardian(&self) -> Result<Site<Guardian>> {
        let mut servers = self.start()?;
        let pids: Vec<_> = servers.iter().map(Server::pid).collect();
        let mut guardian =
            Guardian::with_project(&self.urls(), &pids, self.api_key.as_ref().context("no key")?).await?;
        for (node, member) in &self.learners {
            let server = node.start()?;
            guardian.add_member(node.url.clone(), server.pid(), member.clone()).await?;
            servers.push(server);
        }
        guardian.register_schema().await?;
        let keys = self.instances.div_ceil(INSTANCES_PER_KEY);
        let api_keys =
            guardian.create_api_keys(keys, &["config:document:read", "fleet:instance:report"]).await?;
        let protocol = Protocol::Guardian(Access { environment_path: guardian.environment_path(), api_keys });
        Site::fill(guardian, servers, protocol).await
    }

    fn start(&self) -> Result<Vec<Server>> {
        self.nodes.iter().map(NodeLaunch::start).collect()
    }

    fn urls(&self) -> Vec<String> {
        self.nodes.iter().map(|node| node.url.clone()).collect()
    }
}

impl NodeLaunch {
    fn start(&self) -> Result<Server> {
        Server::start(&self.program, self.arguments.iter().map(Into::into).collect(), self.log.clone())
    }
}

impl<C: Watchable> Site<C> {
    async fn fill(cluster: C, servers: Vec<Server>, protocol: Protocol) -> Result<Self> {
        cluster.wait_ready().await?;
        cluster.load_client(0).await?.call(Operation::Create, super::writer::KEY, 0).await?;
        for config in 0..configs::COUNT {
            cluster.writer(0, configs::key(config)).await?(configs::document(config, 0)).await?;
        }
        Ok(Self { cluster, servers, protocol, change: 0 })
    }

    /// The numbers of the nodes, the leader first and the learners last.
    pub async fn roles(&self) -> Result<Vec<usize>> {
        self.cluster.select_nodes(Endpoints::All).await
    }

    /// The ids of the present processes of these nodes.
    pub fn pids(&self, nodes: &[usize]) -> Vec<u32> {
        nodes.iter().map(|node| self.servers[*node].pid()).collect()
    }

    /// Stops the nodes cleanly.
    pub async fn stop(mut self) -> Result<()> {
        for server in &mut self.servers {
            server.end(End::Stop).await?;
        }
        Ok(())
    }
}
