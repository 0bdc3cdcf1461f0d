//! The load generator of the benchmarks. `scripts/bench etcd`, `scale` and `storm` use it to compare Guardian with its
//! peers. `scripts/bench growth`, `overload` and `snapshot` use it to measure only Guardian.
//!
//! Without a subcommand, the program compares running clusters. It puts load on the clusters in turn with the same
//! kind of client, checks every response, and prints one table. A wrong response fails the run.
#![expect(clippy::print_stdout, reason = "a command-line report")]

mod cluster;
mod consul;
mod contender;
mod cpu;
mod document;
mod etcd;
mod fleet;
mod guardian;
mod load;
mod machine;
mod nginx;
mod overload;
mod report;
mod run;
mod scale;
mod server;
mod settings;
mod snapshots;
mod stopwatch;
mod turns;
mod watch;
mod wire;
mod worker;

use anyhow::Result;
use clap::Parser;

fn main() -> Result<()> {
    let settings::CommandLine { command, settings } = settings::CommandLine::parse();
    let mut runtime = match settings.threads {
        1 => tokio::runtime::Builder::new_current_thread(),
        _ => tokio::runtime::Builder::new_multi_thread(),
    };
    if settings.threads > 1 {
        runtime.worker_threads(settings.threads);
    }
    let runtime = runtime.enable_all().build()?;
    match &command {
        Some(settings::Command::Scale(settings)) => runtime.block_on(scale::run(settings)),
        Some(settings::Command::Snapshots(settings)) => runtime.block_on(snapshots::run(settings)),
        Some(settings::Command::Overload(settings)) => runtime.block_on(overload::run(settings)),
        Some(settings::Command::Storm(settings)) => runtime.block_on(fleet::storm::run(settings)),
        Some(settings::Command::Growth(settings)) => runtime.block_on(fleet::growth::run(settings)),
        Some(settings::Command::Instances) => runtime.block_on(fleet::instance::serve()),
        Some(settings::Command::Listen) => runtime.block_on(watch::listen()),
        None => runtime.block_on(run::run(&settings)),
    }
}
