//! The command line of `agents`. `scripts/bench agents` adds the paths.

use std::path::PathBuf;

use clap::Args;

/// Measures many agents on one cluster, and the memory of a single agent.
#[derive(Debug, Clone, Args)]
pub struct Settings {
    /// Number of agents. Each has its own connection, files and on-disk copy of the state.
    #[arg(long, default_value_t = 1000)]
    pub agents: usize,
    /// Number of processes that run the agents.
    #[arg(long, default_value_t = 10)]
    pub processes: usize,
    /// Numbers of agents that subscribe to the changed config. The report has one line for each number.
    #[arg(long, value_delimiter = ',', default_value = "1,100,1000")]
    pub receivers: Vec<usize>,
    /// Number of changes for each line of the report.
    #[arg(long, default_value_t = 20)]
    pub changes: u64,
    /// Seconds for which the CPU time of idle nodes is measured, once without and once with agents.
    #[arg(long, default_value_t = 30.0)]
    pub idle: f64,

    /// Folder with the data of the cluster. Set by the script.
    #[arg(long, default_value = ".")]
    pub data_dir: PathBuf,
    /// Folder for the files of the agents. Set by the script.
    #[arg(long, default_value = "agents")]
    pub agents_dir: PathBuf,
    /// The `dev.json` of the cluster. Set by the script.
    #[arg(long, default_value = "guardian-dev/dev.json")]
    pub guardian: PathBuf,
    /// The program `guardian`. Set by the script.
    #[arg(long, default_value = "target/release/guardian")]
    pub program: PathBuf,
    /// Guardian's version, for the header. Set by the script.
    #[arg(long, default_value = "unknown")]
    pub guardian_version: String,
    /// The command line, for the header. Set by the script.
    #[arg(long)]
    pub command: Option<String>,
}
