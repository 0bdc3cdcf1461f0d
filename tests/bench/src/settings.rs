//! The command line. `scripts/bench etcd` adds the addresses of the servers; the user sets the rest.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::{Parser, Subcommand, ValueEnum};

use crate::cluster::{Operation, System};
use crate::document::{KEYS, KEYS_MAX};
use crate::{fleet, overload, scale, snapshots};

/// The nodes that the clients use; always the same choice for all systems.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Endpoints {
    /// Every client talks to the leader.
    Leader,
    /// Clients go round-robin over all nodes, the leader first.
    All,
}

impl Endpoints {
    pub fn description(self) -> &'static str {
        match self {
            Self::Leader => "the leader only",
            Self::All => "all nodes in turn, the leader first",
        }
    }
}

/// A part of the comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Load {
    Idle,
    Write,
    LinearizableRead,
    StaleRead,
}

impl From<Operation> for Load {
    fn from(operation: Operation) -> Self {
        match operation {
            Operation::Create | Operation::Write => Self::Write,
            Operation::LinearizableRead => Self::LinearizableRead,
            Operation::StaleRead => Self::StaleRead,
        }
    }
}

/// The measurement to run.
#[derive(Debug, Clone, Parser)]
#[command(name = "bench", args_conflicts_with_subcommands = true)]
pub struct CommandLine {
    #[command(subcommand)]
    pub command: Option<Command>,
    #[command(flatten)]
    pub settings: Settings,
}

/// A measurement other than the comparison of clusters.
#[derive(Debug, Clone, Subcommand)]
pub enum Command {
    /// One node of each system as the number of its configs grows.
    Scale(scale::Settings),
    /// Writes while the nodes make snapshots.
    Snapshots(snapshots::Settings),
    /// A cluster under more load than it can serve.
    Overload(overload::Settings),
    /// A fleet that starts at once, gets a change, and loses a node.
    Storm(fleet::storm::Settings),
    /// A rollout to a small fleet and to a large one.
    Growth(fleet::growth::Settings),
    /// Holds instances for the benchmark that starts it.
    #[command(hide = true)]
    Instances,
    /// Holds watchers for the comparison that starts it.
    #[command(hide = true)]
    Listen,
}

/// Guardian and its peers under the same closed-loop load, in one run on one machine.
#[derive(Debug, Clone, clap::Args)]
pub struct Settings {
    /// Measure one system only.
    #[arg(long)]
    pub only: Option<System>,
    /// Numbers of concurrent clients, each with its own connection.
    #[arg(long, value_delimiter = ',', default_value = "1,16,64,256")]
    pub clients: Vec<usize>,
    /// The measured operations; all by default.
    #[arg(long, value_delimiter = ',')]
    pub operations: Vec<Load>,
    /// The number of configs, or keys, in each system.
    #[arg(long, visible_alias = "configs", default_value_t = KEYS)]
    pub keys: usize,
    /// Measure watches instead, with these numbers of watchers, such as `1,100,1000,10000`.
    #[arg(long, value_delimiter = ',')]
    pub watchers: Vec<usize>,
    /// The nodes that the watchers use.
    #[arg(long, value_enum, default_value = "all")]
    pub watch_endpoints: Endpoints,
    /// Changes of the watched key in each turn.
    #[arg(long, default_value_t = 25)]
    pub changes: u64,
    /// Seconds for which idle watchers are measured; best a multiple of `http.watch_heartbeat_ms`. 0 skips this.
    #[arg(long, default_value_t = 15)]
    pub watch_idle: u64,
    /// Maximum number of watchers in one process of the generator. Must be below the limit of open files.
    #[arg(long, default_value_t = 10_000)]
    pub watchers_per_process: usize,
    /// Measured seconds for each system, round and cell (one operation with one number of clients).
    #[arg(long, default_value_t = 4.0)]
    pub seconds: f64,
    /// Seconds of load before each measurement.
    #[arg(long, default_value_t = 1.0)]
    pub warm_up: f64,
    /// Seconds after each write load during which background work (checkpoints, the audit) is still measured.
    #[arg(long, default_value_t = 6.0)]
    pub settling: f64,
    /// How often the systems take turns in each cell.
    #[arg(long, visible_alias = "turns", default_value_t = 4)]
    pub rounds: usize,
    /// The nodes that the clients use.
    #[arg(long, value_enum, default_value = "all")]
    pub endpoints: Endpoints,
    /// Threads of the load generator.
    #[arg(long, default_value_t = 1)]
    pub threads: usize,
    /// Also write the results to this file, as JSON.
    #[arg(long)]
    pub json: Option<PathBuf>,

    /// Folder that holds all systems' data; its file system is measured. Set by the script.
    #[arg(long, default_value = ".")]
    pub data_dir: PathBuf,
    /// Client URLs of the etcd nodes. Set by the script.
    #[arg(long, value_delimiter = ',')]
    pub etcd: Vec<String>,
    /// Process ids of the etcd nodes, for their CPU time. Set by the script.
    #[arg(long, value_delimiter = ',')]
    pub etcd_pids: Vec<u32>,
    /// URLs of the Consul servers. Set by the script.
    #[arg(long, value_delimiter = ',')]
    pub consul: Vec<String>,
    /// Process ids of the Consul servers. Set by the script.
    #[arg(long, value_delimiter = ',')]
    pub consul_pids: Vec<u32>,
    /// URLs of the nginx servers. Set by the script.
    #[arg(long, value_delimiter = ',')]
    pub nginx: Vec<String>,
    /// Process ids of the nginx servers. Set by the script.
    #[arg(long, value_delimiter = ',')]
    pub nginx_pids: Vec<u32>,
    /// The `dev.json` of a cluster of an earlier build. Set by the script.
    #[arg(long)]
    pub before: Option<PathBuf>,
    /// The version of the earlier build, for the header. Set by the script.
    #[arg(long, default_value = "unknown")]
    pub before_version: String,
    /// A setting of a server that differs from its default, for the header. Set by the script.
    #[arg(long)]
    pub changed: Vec<String>,
    /// The `dev.json` of the Guardian cluster. Set by the script.
    #[arg(long)]
    pub guardian: Option<PathBuf>,
    /// Guardian's version, for the header. Set by the script.
    #[arg(long, default_value = "unknown")]
    pub guardian_version: String,
    /// The command line, for the header. Set by the script.
    #[arg(long)]
    pub command: Option<String>,
}

impl Settings {
    /// Refuses numbers with which nothing can be measured.
    pub fn check(&self) -> Result<()> {
        ensure!(!self.clients.contains(&0) && self.threads > 0, "--clients and --threads: at least 1");
        ensure!(!self.watchers.contains(&0) && self.changes > 0, "--watchers and --changes: at least 1");
        ensure!(self.watchers_per_process > 0, "--watchers-per-process: at least 1");
        ensure!(self.seconds > 0.0 && self.rounds > 0, "--seconds and --rounds: more than 0");
        ensure!((1..=KEYS_MAX).contains(&self.keys), "--keys: 1 to {KEYS_MAX}");
        Ok(())
    }

    /// Whether this run measures `system`.
    pub fn wants(&self, system: System) -> bool {
        self.only.is_none_or(|only| only == system)
    }

    /// Whether this run measures `load`.
    pub fn measures(&self, load: Load) -> bool {
        self.operations.is_empty() || self.operations.contains(&load)
    }

    /// The measured part of a cell.
    pub fn measured(&self) -> Duration {
        Duration::from_secs_f64(self.seconds)
    }

    /// The time for background work after a cell.
    pub fn settling(&self, operation: Operation) -> Duration {
        if operation == Operation::Write { Duration::from_secs_f64(self.settling) } else { Duration::ZERO }
    }

    /// The part of a cell before the measurement.
    pub fn warm_up(&self) -> Duration {
        Duration::from_secs_f64(self.warm_up)
    }
}
