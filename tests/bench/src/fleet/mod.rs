//! Benchmarks with a fleet: thousands of instances that have the same configs, and behave as the SDKs do.
//!
//! The generator starts the nodes itself, because it kills and restarts them. The instances are in worker processes.

mod configs;
mod crowd;
mod figures;
pub mod growth;
pub mod instance;
mod listing;
mod nodes;
pub mod storm;
mod writer;

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use crate::machine::Machine;
use crate::report::print_settings;
use configs::{BYTES, COUNT};
use nodes::{INSTANCES_PER_KEY, Launch};

/// The options of both benchmarks.
#[derive(Debug, Clone, clap::Args)]
pub struct Common {
    /// The number of instances. Set by the script.
    #[arg(long)]
    instances: usize,
    /// Seconds in which the nodes calm down before a measurement.
    #[arg(long, default_value_t = 3.0)]
    settling: f64,
    /// Also write the results to this file, as JSON.
    #[arg(long)]
    json: Option<PathBuf>,

    /// A file that says how to start each cluster. Set by the script.
    #[arg(long)]
    clusters: PathBuf,
    /// Folder that holds the data; its file system is measured. Set by the script.
    #[arg(long, default_value = ".")]
    data_dir: PathBuf,
    /// A setting of a server that differs from its default, for the header. Set by the script.
    #[arg(long)]
    changed: Vec<String>,
    /// Guardian's version, for the header. Set by the script.
    #[arg(long)]
    guardian_version: Option<String>,
    /// The command line, for the header. Set by the script.
    #[arg(long, default_value = "unknown")]
    command: String,
}

impl Common {
    fn launches(&self) -> Result<Vec<Launch>> {
        Ok(serde_json::from_slice(&fs::read(&self.clusters)?)?)
    }

    fn settling(&self) -> Duration {
        Duration::from_secs_f64(self.settling)
    }

    /// Prints the header of the report, and returns it as JSON.
    fn header(&self, etcd_version: Option<String>) -> Result<Value> {
        let machine = Machine::look(&self.data_dir).context("examine the machine")?;
        ensure!(
            machine.filesystem != "tmpfs",
            "{} is on tmpfs, where nothing is flushed",
            self.data_dir.display()
        );
        let guardian = self.guardian_version.iter().map(|version| format!("guardian {version}"));
        let versions: Vec<_> =
            guardian.chain(etcd_version.map(|version| format!("etcd {version}"))).collect();
        println!("command    {}", self.command);
        println!("versions   {}", versions.join(", "));
        machine.print();
        print_settings(&self.changed);
        println!("fleet      {} instances, each with {COUNT} configs of {BYTES} bytes", self.instances);
        println!(
            "guardian   up to {INSTANCES_PER_KEY} instances share an API key; they report with all measures"
        );
        Ok(json!({
            "command": self.command,
            "versions": versions,
            "machine": machine,
            "changed_settings": self.changed,
            "instances": self.instances,
        }))
    }

    fn write_json(&self, report: &Value) -> Result<()> {
        let Some(path) = &self.json else { return Ok(()) };
        fs::write(path, serde_json::to_vec_pretty(report)?).context("write the JSON report")
    }
}
