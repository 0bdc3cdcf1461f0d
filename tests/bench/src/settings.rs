//! The command line. `scripts/bench etcd` adds the addresses of the servers; the user sets the rest.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Parser, Subcommand, ValueEnum};

use crate::cluster::{Operation, System};
use crate::{agents, overload, scale, snapshots};

/// The nodes that the clients use; always the same choice for both systems.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Endpoints {
    /// Every client talks to the leader.
    Leader,
    /// Clients go round-robin over all nodes, the leader first.
    All,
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

/// A measurement other than the comparison of two clusters.
#[derive(Debug, Clone, Subcommand)]
pub enum Command {
    /// One node of each system as the number of its configs grows.
    Scale(scale::Settings),
    /// Many agents on one cluster.
    Agents(agents::Settings),
    /// Writes while the nodes make snapshots.
    Snapshots(snapshots::Settings),
    /// A cluster under more load than it can serve.
    Overload(overload::Settings),
}

/// Guardian and etcd under the same closed-loop load, in one run on one machine.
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
    pub operations: Vec<Operation>,
    /// Measure watches instead, with these numbers of watchers, such as `1,100,1000,10000`.
    #[arg(long, value_delimiter = ',')]
    pub watchers: Vec<usize>,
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

    /// Folder that holds both systems' data; its file system is measured. Set by the script.
    #[arg(long, default_value = ".")]
    pub data_dir: PathBuf,
    /// Client URLs of the etcd nodes. Set by the script.
    #[arg(long, value_delimiter = ',')]
    pub etcd: Vec<String>,
    /// Process ids of the etcd nodes, for their CPU time. Set by the script.
    #[arg(long, value_delimiter = ',')]
    pub etcd_pids: Vec<u32>,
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
    /// Whether this run measures `system`.
    pub fn wants(&self, system: System) -> bool {
        self.only.is_none_or(|only| only == system)
    }

    /// Whether this run measures `operation`.
    pub fn measures(&self, operation: Operation) -> bool {
        self.operations.is_empty() || self.operations.contains(&operation)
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
