//! Many runs, each in a separate process, because a process has one random source and one clock.

use crate::sums::Sums;
use anyhow::Context as _;
use clap::Args;
use planted::Fault;
use serde_json::Value;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Child, Command, ExitCode, Stdio};

/// The default duration of faults in a run, in virtual seconds.
pub const SECONDS: u64 = 30;
/// In so many runs of that duration, every situation must occur.
const COVERAGE_SEEDS: u64 = 20;

#[derive(Args, Debug)]
pub struct ManyArgs {
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    from: u64,
    /// Number of seeds.
    #[arg(long, default_value_t = COVERAGE_SEEDS, value_parser = clap::value_parser!(u64).range(1..))]
    count: u64,
    /// Number of concurrent runs.
    #[arg(long, default_value_t = 2)]
    jobs: usize,
    /// Duration of fault injection in each run, in virtual seconds.
    #[arg(long, default_value_t = SECONDS)]
    seconds: u64,
    /// The file to which the sums are written as JSON.
    #[arg(long)]
    report: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub struct MutantArgs {
    /// Test only this planted fault.
    #[arg(long)]
    only: Option<String>,
    /// Maximum number of seeds for each planted fault. Some faults are found by less than half of the seeds.
    #[arg(long, default_value_t = 20)]
    seeds: u64,
    /// Number of concurrent runs.
    #[arg(long, default_value_t = 2)]
    jobs: usize,
    /// Duration of fault injection in each run, in virtual seconds.
    #[arg(long, default_value_t = SECONDS)]
    seconds: u64,
}

/// A run in a separate process.
struct Run {
    seed: u64,
    child: Child,
}

pub struct RunResult {
    pub seed: u64,
    pub good: bool,
    pub report: Value,
    errors: String,
}

impl RunResult {
    fn print_failure(&self, seconds: u64) -> anyhow::Result<()> {
        out(format_args!("seed {} failed:\n{}", self.seed, self.errors.trim_end()))?;
        out(format_args!("  repeat with: scripts/sim run --seed {} --seconds {seconds}", self.seed))
    }
}

fn start(seed: u64, seconds: u64, fault: Option<Fault>, more: &[&str]) -> anyhow::Result<Run> {
    let own = std::env::current_exe().context("the path of this program")?;
    let mut command = Command::new(own);
    command.args(["run", "--seed", &seed.to_string(), "--seconds", &seconds.to_string()]).args(more);
    command.env_remove("GUARDIAN_PLANTED");
    if let Some(fault) = fault {
        command.env("GUARDIAN_PLANTED", fault.name());
    }
    let child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    Ok(Run { seed, child })
}

impl Run {
    fn wait(self) -> anyhow::Result<RunResult> {
        let output = self.child.wait_with_output()?;
        let report = serde_json::from_slice(&output.stdout).unwrap_or(Value::Null);
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        Ok(RunResult { seed: self.seed, good: output.status.success() && !report.is_null(), report, errors })
    }
}

/// Runs seeds in order, a limited number at a time, until no seed is left or `each` stops the loop.
fn for_each(
    seeds: impl Iterator<Item = u64>,
    jobs: usize,
    begin: impl Fn(u64) -> anyhow::Result<Run>,
    mut each: impl FnMut(RunResult) -> anyhow::Result<bool>,
) -> anyhow::Result<()> {
    let mut running = std::collections::VecDeque::new();
    let mut seeds = seeds.peekable();
    let mut more = true;
    while more && seeds.peek().is_some() || !running.is_empty() {
        while more
            && running.len() < jobs.max(1)
            && let Some(seed) = seeds.next()
        {
            running.push_back(begin(seed)?);
        }
        let Some(first) = running.pop_front() else { break };
        let ended = first.wait()?;
        if more {
            more = each(ended)?;
        }
        if !more {
            for Run { mut child, .. } in running.drain(..) {
                child.kill()?;
                child.wait()?;
            }
        }
    }
    Ok(())
}

/// Runs seeds without a planted fault, and prints their failures.
pub fn run_all(
    seeds: impl Iterator<Item = u64>,
    jobs: usize,
    seconds: u64,
    mut each: impl FnMut(&RunResult),
) -> anyhow::Result<()> {
    for_each(
        seeds,
        jobs,
        |seed| start(seed, seconds, None, &[]),
        |ended| {
            if !ended.good {
                ended.print_failure(seconds)?;
            }
            each(&ended);
            Ok(true)
        },
    )
}

pub fn out(line: std::fmt::Arguments<'_>) -> anyhow::Result<()> {
    Ok(writeln!(std::io::stdout(), "{line}")?)
}

pub fn many(args: &ManyArgs) -> anyhow::Result<ExitCode> {
    let mut sums = Sums::default();
    run_all(args.from..args.from + args.count, args.jobs, args.seconds, |ended| sums.add(ended))?;

    if let Some(path) = &args.report {
        std::fs::write(path, sums.to_json().to_string())?;
    }
    sums.conclude(args.count * args.seconds >= COVERAGE_SEEDS * SECONDS)
}

/// Runs a seed twice at the same time. The result is good only if both runs are, and their traces are equal.
pub fn repeat(seed: u64, seconds: u64) -> anyhow::Result<RunResult> {
    let dir = tempfile::tempdir()?;
    let paths = ["first", "second"].map(|name| dir.path().join(name));
    let mut runs = Vec::new();
    for path in &paths {
        let path = path.to_str().context("a path in UTF-8")?;
        runs.push(start(seed, seconds, None, &["--trace", path])?);
    }

    let ended = runs.into_iter().map(Run::wait).collect::<anyhow::Result<Vec<_>>>()?;
    let mut worse = ended.into_iter().min_by_key(|run| run.good).context("no run has ended")?;
    if !worse.good {
        worse.print_failure(seconds)?;
        return Ok(worse);
    }

    let first = std::fs::read(&paths[0])?;
    let second = std::fs::read(&paths[1])?;
    worse.good = first == second && !first.is_empty();
    if worse.good {
        out(format_args!("seed {seed}: the two traces are equal ({} bytes)", first.len()))?;
    } else {
        let differ = first.iter().zip(&second).position(|(a, b)| a != b);
        out(format_args!("seed {seed}: the traces differ from byte {differ:?} on"))?;
    }
    Ok(worse)
}

pub fn twice(args: &ManyArgs) -> anyhow::Result<ExitCode> {
    let mut failed = 0;
    for seed in args.from..args.from + args.count {
        failed += u64::from(!repeat(seed, args.seconds)?.good);
    }
    out(format_args!("sums: - {} - {failed}", 2 * args.count))?;
    Ok(if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// A seed has found a planted fault only if it passes without that fault.
fn require_good(seed: u64, seconds: u64) -> anyhow::Result<()> {
    for_each(
        seed..=seed,
        1,
        |seed| start(seed, seconds, None, &[]),
        |ended| {
            anyhow::ensure!(ended.good, "seed {seed} also fails without a planted fault");
            Ok(true)
        },
    )
}

pub fn mutants(args: &MutantArgs) -> anyhow::Result<ExitCode> {
    let only = args.only.as_deref().map(|name| planted::named(name).context("unknown planted fault"));
    let only = only.transpose()?;
    let mut missed = 0;
    let mut good_seeds = std::collections::BTreeSet::new();
    for fault in Fault::ALL.iter().copied().filter(|fault| only.is_none_or(|only| only == *fault)) {
        let mut found = None;
        for_each(
            1..=args.seeds,
            args.jobs,
            |seed| start(seed, args.seconds, Some(fault), &[]),
            |ended| {
                if !ended.good {
                    let mut lines = ended.errors.lines().filter(|line| !line.trim().is_empty());
                    let why = lines.next().unwrap_or("no violation was printed").to_owned();
                    found = Some((ended.seed, why));
                }
                Ok(found.is_none())
            },
        )?;
        if let Some((seed, why)) = found {
            if good_seeds.insert(seed) {
                require_good(seed, args.seconds)?;
            }
            out(format_args!("{:<26} found by seed {seed:>3}: {why}", fault.name()))?;
        } else {
            missed += 1;
            out(format_args!("{:<26} NOT FOUND in {} seeds: {}", fault.name(), args.seeds, fault.what()))?;
        }
    }
    Ok(if missed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
