//! Deterministic simulation of whole clusters in one thread under virtual time: the seed determines the run.
//! Build with `scripts/sim`, which sets the required compiler flags.

mod audit;
mod backups;
mod client;
mod coverage;
mod disk;
mod driver;
mod history;
mod invariants;
mod large;
mod layers;
mod log;
mod many;
mod nemesis;
mod network;
mod node;
mod observer;
mod operator;
mod platform;
mod purges;
mod queue;
mod reviews;
mod rollouts;
mod run;
mod secrets;
mod stage;
mod stale_members;
mod sums;
mod trace;
mod watch;

use anyhow::{Context as _, bail};
use clap::{Args, Parser, Subcommand};
use mad_turmoil::time::SimClocksGuard;
use rand::SeedableRng as _;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Debug, Parser)]
#[command(about = "Simulates whole Guardian clusters from a seed")]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Runs one seed; prints a line of JSON and the violations.
    Run(RunArgs),
    /// Runs many seeds, each in a separate process, and prints a table.
    Many(many::ManyArgs),
    /// Runs each seed twice and compares the traces byte by byte. A violation is a failure too.
    Twice(many::ManyArgs),
    /// Runs the seeds of CI, the first one twice. Fails unless every situation occurs.
    Cover(coverage::CoverArgs),
    /// Activates each planted fault (a deliberate bug) in turn and prints the seed that detects it.
    Mutants(many::MutantArgs),
}

#[derive(Args, Debug)]
struct RunArgs {
    /// The seed, which determines the whole run.
    #[arg(long)]
    seed: u64,
    /// Duration of fault injection, in virtual seconds.
    #[arg(long, default_value_t = many::SECONDS)]
    seconds: u64,
    /// Number of nodes. By default, the seed determines it.
    #[arg(long)]
    nodes: Option<usize>,
    /// The file to which the trace is written.
    #[arg(long)]
    trace: Option<PathBuf>,
    /// Prints the log of the nodes at this level and above.
    #[arg(long)]
    log: Option<String>,
}

fn main() -> anyhow::Result<ExitCode> {
    let cli = Cli::parse();
    if !cfg!(tokio_unstable) {
        bail!("this build has no seeded runtime, so the seed has no effect: use scripts/sim");
    }
    planted::run_in_place();
    match cli.command {
        Command::Run(args) => run_one(&args),
        Command::Many(args) => many::many(&args),
        Command::Twice(args) => many::twice(&args),
        Command::Cover(args) => coverage::cover(&args),
        Command::Mutants(args) => many::mutants(&args),
    }
}

fn run_one(args: &RunArgs) -> anyhow::Result<ExitCode> {
    // Before the seeding and on another thread: how often a name is taken depends on other processes, so choosing one
    // must not use a random source of the run.
    let dir = std::thread::spawn(tempfile::tempdir).join().expect("making a folder does not panic");
    let dir = dir.context("a folder for the nodes")?;
    mad_turmoil::rand::set_rng(rand::rngs::StdRng::seed_from_u64(args.seed));
    if let Some(filter) = &args.log {
        tracing_subscriber::fmt()
            .with_env_filter(filter)
            .with_ansi(false)
            .without_time()
            .with_writer(std::io::stderr)
            .init();
    }
    let clocks = SimClocksGuard::init();
    let options = run::Options { seed: args.seed, seconds: args.seconds, nodes: args.nodes };
    let report = run::run(&options, dir.path())?;
    drop(clocks);
    if let Some(path) = &args.trace {
        std::fs::write(path, &report.trace)
            .with_context(|| format!("{} cannot be written", path.display()))?;
    }
    writeln!(std::io::stdout(), "{}", report.json)?;
    for violation in report.violations.iter().take(20) {
        writeln!(std::io::stderr(), "seed {}: {violation}", args.seed)?;
    }
    Ok(if report.violations.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
