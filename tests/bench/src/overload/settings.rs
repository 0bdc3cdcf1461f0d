//! The command line of `overload`. `scripts/bench overload` adds the paths.

use std::path::PathBuf;

use clap::Args;

/// Offers a cluster more requests than it can answer.
#[derive(Debug, Clone, Args)]
pub struct Settings {
    /// The offered load, as a multiple of the highest throughput.
    #[arg(long, default_value_t = 10.0)]
    pub factor: f64,
    /// Connections of the busy tenant for cheap writes, over all nodes. Each has at most one request in flight.
    #[arg(long, default_value_t = 3000)]
    pub connections: usize,
    /// Connections for measuring the highest throughput. Each sends one request after the other.
    #[arg(long, default_value_t = 128)]
    pub clients: usize,
    /// How often each load is applied.
    #[arg(long, default_value_t = 3)]
    pub turns: usize,
    /// Measured seconds of each load in a turn.
    #[arg(long, default_value_t = 5.0)]
    pub seconds: f64,
    /// The fraction of the highest throughput that must remain under overload.
    #[arg(long, default_value_t = 0.8)]
    pub good_min: f64,
    /// Limit of the peak resident memory of a node, in MB.
    #[arg(long, default_value_t = 1024)]
    pub memory_mb: u64,

    /// The `dev.json` of the cluster. Set by the script.
    #[arg(long, default_value = "guardian-dev/dev.json")]
    pub guardian: PathBuf,
    /// Folder with the data of the cluster. Set by the script.
    #[arg(long, default_value = ".")]
    pub data_dir: PathBuf,
    /// Guardian's version, for the header. Set by the script.
    #[arg(long, default_value = "unknown")]
    pub guardian_version: String,
    /// The command line, for the header. Set by the script.
    #[arg(long)]
    pub command: Option<String>,
}
