//! Real faults on real `guardian server` processes: kills, pauses, partitions, disks that fail, fill up or lose power.
//! Each scenario runs the clients of `proof` against three nodes and checks their history. Most scenarios need root;
//! scenarios that cannot run are reported as not run.

mod caller;
mod cluster;
mod disk;
mod load;
mod network;
mod oracle;
mod print;
mod report;
mod run;
mod scenario;
mod shell;
mod stage;
mod tool;
mod trace;
mod wal;

use anyhow::Context as _;
use clap::{Parser, ValueEnum};
use network::Network;
use print::print;
use rand::RngExt as _;
use report::{Report, Row, Verdict};
use run::{Conditions, explain};
use scenario::{SCENARIOS, Scenario};
use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};
use tool::Tool;

const SECONDS: u64 = 12;
const SECONDS_CI: u64 = 6;
const EXIT_BROKEN_OFF: u8 = 130;

/// Injects faults into clusters of real processes and checks the histories of their clients.
#[derive(Debug, Parser)]
struct Cli {
    /// The program under test.
    #[arg(long, env = "GUARDIAN_BIN", default_value = "target/debug/guardian")]
    binary: PathBuf,
    /// Print the scenarios and exit.
    #[arg(long)]
    list: bool,
    /// Run only these scenarios, such as `F1,F9-leader`. `F9` selects all scenarios with that prefix.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// Run only this part of the scenarios.
    #[arg(long, value_enum)]
    slice: Option<Slice>,
    /// The seed of random choices. By default, a random seed is used and printed.
    #[arg(long)]
    seed: Option<u64>,
    /// How long each scenario injects faults, in seconds.
    #[arg(long)]
    seconds: Option<u64>,
    /// The file to which the table is written as JSON.
    #[arg(long)]
    report: Option<PathBuf>,
    /// The folder for the files of runs.
    #[arg(long, default_value = "target/faults")]
    out: PathBuf,
    /// Fail if a scenario cannot run on this machine. `CI=true` implies this. A run in which none can run always fails.
    #[arg(long)]
    require_all: bool,
}

/// A part of the scenarios.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
enum Slice {
    /// Short versions of the most important scenarios. They take about three minutes.
    Ci,
}

fn main() -> anyhow::Result<ExitCode> {
    let cli = Cli::parse();
    let chosen: Vec<&Scenario> = SCENARIOS.iter().filter(|scenario| cli.wants(scenario)).collect();
    for name in &cli.only {
        anyhow::ensure!(
            chosen.iter().any(|scenario| has_name(scenario, name)),
            "no scenario has such a name: {name}"
        );
    }
    if cli.list {
        for scenario in chosen {
            let needs: Vec<String> = scenario.needs.iter().map(|tool| format!("{tool:?}")).collect();
            print(format_args!("{:<13} {} [{}]", scenario.id, scenario.what, needs.join(" ").to_lowercase()));
        }
        return Ok(ExitCode::SUCCESS);
    }
    let _one_at_a_time = claim()?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(async {
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        // A signal drops the future of `play`, which stops the nodes and removes their disks and namespaces.
        tokio::select! {
            done = play(&cli, &chosen) => done,
            _ = terminate.recv() => Ok(ExitCode::from(EXIT_BROKEN_OFF)),
            _ = interrupt.recv() => Ok(ExitCode::from(EXIT_BROKEN_OFF)),
        }
    })
}

impl Cli {
    fn wants(&self, scenario: &Scenario) -> bool {
        let by_name = self.only.is_empty() || self.only.iter().any(|name| has_name(scenario, name));
        by_name && (self.slice.is_none() || scenario.ci)
    }
}

/// Whether `name` is the scenario's id, or the part of it before a dash.
fn has_name(scenario: &Scenario, name: &str) -> bool {
    scenario.id.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
}

/// Takes a lock against a concurrent run by the same user, because both runs would use the same resource names.
fn claim() -> anyhow::Result<File> {
    let user = rustix::process::geteuid().as_raw();
    let path = std::env::temp_dir().join(format!("{}-{user}.lock", network::PREFIX));
    let lock = File::options().create(true).truncate(false).write(true).open(&path);
    let lock = lock.with_context(|| format!("{} cannot be opened", path.display()))?;
    lock.try_lock().with_context(|| format!("another run holds {}", path.display()))?;
    Ok(lock)
}

async fn play(cli: &Cli, chosen: &[&Scenario]) -> anyhow::Result<ExitCode> {
    let unusable = tool::unusable(&Tool::ALL);
    let spaces = !unusable.contains_key(&Tool::Network);
    if !unusable.contains_key(&Tool::Disk) {
        disk::sweep();
    }
    if spaces {
        network::sweep();
    }
    let _network = if spaces { Some(Network::create()?) } else { None };
    let ci = cli.slice == Some(Slice::Ci);
    let seconds = cli.seconds.unwrap_or(if ci { SECONDS_CI } else { SECONDS });
    let conditions = Conditions {
        program: std::path::absolute(&cli.binary)?,
        out: std::path::absolute(&cli.out)?,
        seed: cli.seed.unwrap_or_else(|| rand::rng().random_range(0..1_000_000)),
        time: Duration::from_secs(seconds),
        spaces,
    };
    anyhow::ensure!(conditions.program.exists(), "{} does not exist", conditions.program.display());
    print(format_args!("faults: {} scenarios, --seed {} --seconds {seconds}", chosen.len(), conditions.seed));
    let mut rows = Vec::new();
    for scenario in chosen {
        let row = run_scenario(scenario, &conditions, &unusable).await;
        print(row.line());
        explain(&row, &conditions);
        rows.push(row);
        if let Some(path) = &cli.report {
            write(path, &conditions, seconds, &rows)?;
        }
    }
    if cli.only.is_empty() {
        for scenario in
            SCENARIOS.iter().filter(|scenario| !chosen.iter().any(|other| other.id == scenario.id))
        {
            print(format_args!("{:<13} not run: not in this slice  ({})", scenario.id, scenario.what));
        }
    }
    let bad = rows.iter().filter(|row| !row.verdict.is_good()).count();
    let left = rows.iter().filter(|row| row.verdict == Verdict::NotRun).count();
    print(format_args!("faults: {} run, {left} not run, {bad} bad", rows.len() - left));
    print(sums(&rows));
    let may_skip = !cli.require_all && !testkit::skips_fail();
    let good = bad == 0 && left < rows.len() && (left == 0 || may_skip);
    Ok(if good { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The line that `scripts/prove` parses: the numbers of faults, histories, operations and violations. The expected
/// violations of control scenarios do not count.
fn sums(rows: &[Row]) -> String {
    let run: Vec<&Row> = rows.iter().filter(|row| row.verdict != Verdict::NotRun).collect();
    let faults: u64 = run.iter().map(|row| row.injected).sum();
    let operations: usize = run.iter().map(|row| row.operations).sum();
    let bad = run.iter().filter(|row| !row.verdict.is_good());
    let violations: usize = bad.map(|row| row.violations.len().max(1)).sum();
    format!("sums: {faults} {} {operations} {violations}", run.len())
}

async fn run_scenario(
    scenario: &Scenario,
    conditions: &Conditions,
    unusable: &BTreeMap<Tool, String>,
) -> Row {
    let missing = scenario.needs.iter().find_map(|tool| unusable.get(tool));
    if let Some(why) = missing {
        // Where a skip fails, the run fails at its end, after the other scenarios.
        if !testkit::skips_fail() {
            testkit::skip(format_args!("the fault scenario {}", scenario.id), why);
        }
        return Row::not_run(scenario.id, scenario.what, conditions.seed, why.clone());
    }
    let row = run::run(scenario, conditions).await;
    // A control scenario must show lost writes. But if disks ignore flushes, the Raft logs can conflict and make nodes
    // panic. The checker then cannot read the data and finds no lost writes, so the scenario is repeated once.
    if row.verdict == Verdict::Missed && row.violations.iter().any(|text| text.contains("panicked at")) {
        print(format_args!("{}: nodes panicked before the check; repeating the control once", scenario.id));
        return run::run(scenario, conditions).await;
    }
    row
}

fn write(path: &Path, conditions: &Conditions, seconds: u64, rows: &[Row]) -> anyhow::Result<()> {
    let binary = conditions.program.to_string_lossy();
    let report = Report { seed: conditions.seed, seconds, binary: &binary, rows };
    std::fs::write(path, serde_json::to_string_pretty(&report)? + "\n")
        .with_context(|| format!("{} cannot be written", path.display()))
}
