//! The systems that take turns in a comparison. A system takes part if the command line has its addresses.

use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::cluster::{Client as _, Cluster, Operation, System};
use crate::consul::Consul;
use crate::etcd::Etcd;
use crate::guardian::Guardian;
use crate::load::{Outcome, Window, create_keys, measure};
use crate::nginx::Nginx;
use crate::settings::{Endpoints, Settings};

/// The name of the system that is compared with each of the others.
pub const SUBJECT: &str = "guardian";
/// Connections that create the keys.
const CREATORS: usize = 64;
/// Time limit for a follower to have a created key.
const REPLICATED_WITHIN: Duration = Duration::from_mins(1);

pub enum Servers {
    Etcd(Etcd),
    Guardian(Guardian),
    Consul(Consul),
    Nginx(Nginx),
}

/// A running system, ready for load.
pub struct Contender {
    pub name: &'static str,
    pub version: String,
    pub servers: Servers,
}

impl Contender {
    /// Waits for all systems of the run. Guardian stands between etcd and its earlier build, so that the turns of the
    /// main ratios are adjacent.
    pub async fn all(settings: &Settings) -> Result<Vec<Self>> {
        let mut all = Vec::new();
        if settings.wants(System::Etcd) && !settings.etcd.is_empty() {
            let etcd = Etcd::new(&settings.etcd, settings.etcd_pids.clone())?;
            etcd.wait_ready().await.context("etcd")?;
            all.push(Self { name: "etcd", version: etcd.version().await?, servers: Servers::Etcd(etcd) });
        }
        for (name, path, version) in [
            (SUBJECT, &settings.guardian, &settings.guardian_version),
            ("before", &settings.before, &settings.before_version),
        ] {
            if let Some(path) = path.as_ref().filter(|_| settings.wants(System::Guardian)) {
                let mut guardian = Guardian::open(path)?;
                guardian.wait_ready().await.context(name)?;
                guardian.use_client_keys().await.context(name)?;
                all.push(Self { name, version: version.clone(), servers: Servers::Guardian(guardian) });
            }
        }
        if !settings.consul.is_empty() {
            let consul = Consul::new(&settings.consul, settings.consul_pids.clone())?;
            consul.wait_ready().await.context("consul")?;
            all.push(Self {
                name: "consul",
                version: consul.version().await?,
                servers: Servers::Consul(consul),
            });
        }
        if !settings.nginx.is_empty() {
            let nginx = Nginx::new(&settings.nginx, settings.nginx_pids.clone())?;
            nginx.wait_ready().await.context("nginx")?;
            all.push(Self { name: "nginx", version: nginx.version().await?, servers: Servers::Nginx(nginx) });
        }
        ensure!(!all.is_empty(), "no system to measure: `scripts/bench etcd` starts the servers");
        Ok(all)
    }

    pub fn pids(&self) -> &[u32] {
        match &self.servers {
            Servers::Etcd(etcd) => etcd.pids(),
            Servers::Guardian(guardian) => guardian.pids(),
            Servers::Consul(consul) => consul.pids(),
            Servers::Nginx(nginx) => nginx.pids(),
        }
    }

    pub fn supports(&self, operation: Operation) -> bool {
        operation.is_read() || !matches!(self.servers, Servers::Nginx(_))
    }

    /// Creates the keys, and waits until every node has them.
    pub async fn fill(&self, keys: usize) -> Result<()> {
        match &self.servers {
            Servers::Etcd(etcd) => fill(etcd, keys).await,
            Servers::Guardian(guardian) => {
                guardian.register_schema().await?;
                fill(guardian, keys).await
            }
            Servers::Consul(consul) => fill(consul, keys).await,
            Servers::Nginx(_) => Ok(()),
        }
    }

    /// Measures one turn, on new connections.
    pub async fn turn(&self, settings: &Settings, operation: Operation, clients: usize) -> Result<Outcome> {
        match &self.servers {
            Servers::Etcd(etcd) => turn(etcd, settings, operation, clients).await,
            Servers::Guardian(guardian) => turn(guardian, settings, operation, clients).await,
            Servers::Consul(consul) => turn(consul, settings, operation, clients).await,
            Servers::Nginx(nginx) => turn(nginx, settings, operation, clients).await,
        }
    }
}

async fn fill(cluster: &impl Cluster, keys: usize) -> Result<()> {
    create_keys(cluster.connect_clients(Endpoints::All, CREATORS).await?, keys).await?;
    for node in 0..cluster.nodes() {
        let check = || async move {
            let mut client = cluster.load_client(node).await?;
            // The last key of each creator.
            for key in keys.saturating_sub(CREATORS)..keys {
                client.call(Operation::StaleRead, key, 0).await?;
            }
            anyhow::Ok(())
        };
        testkit::until_ok(REPLICATED_WITHIN, Duration::from_millis(100), check).await?;
    }
    Ok(())
}

async fn turn(
    cluster: &impl Cluster,
    settings: &Settings,
    operation: Operation,
    clients: usize,
) -> Result<Outcome> {
    let window = Window {
        warm_up: settings.warm_up(),
        measured: settings.measured(),
        settling: settings.settling(operation),
        keys: settings.keys,
    };
    let clients = cluster.connect_clients(settings.endpoints, clients).await?;
    measure(clients, operation, window, cluster.pids()).await
}
