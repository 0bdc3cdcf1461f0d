//! Many runs, each in a separate process, because a process has one random source and one clock.

use crate::nemesis::STEP_KILLS;
use anyhow::Context as _;
use clap::Args;
use planted::Fault;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Child, Command, ExitCode, Stdio};

/// The default duration of faults in a run, in virtual seconds.
pub const SECONDS: u64 = 30;
/// In runs with so many virtual seconds of faults in total, every case of protected environments and of
/// rollouts must occur.
const COVERAGE_SECONDS: u64 = 20 * SECONDS;

#[derive(Args, Debug)]
pub struct ManyArgs {
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    from: u64,
    /// Number of seeds.
    #[arg(long, default_value_t = 20)]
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

struct RunResult {
    seed: u64,
    good: bool,
    report: Value,
    errors: String,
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

/// Sums of the counters of many runs.
#[derive(Default)]
struct Sums {
    runs: u64,
    numbers: BTreeMap<String, u64>,
    faults: BTreeMap<String, u64>,
    reviews: BTreeMap<String, u64>,
    rollouts: BTreeMap<String, u64>,
    bad: Vec<u64>,
}

impl Sums {
    fn add(&mut self, ended: &RunResult) {
        self.runs += 1;
        if !ended.good {
            self.bad.push(ended.seed);
        }
        for (name, value) in ended.report.as_object().into_iter().flatten() {
            if let Some(number) = value.as_u64().filter(|_| name != "seed" && name != "nodes") {
                *self.numbers.entry(name.clone()).or_default() += number;
            }
        }
        for (group, sums) in
            [("faults", &mut self.faults), ("reviews", &mut self.reviews), ("rollouts", &mut self.rollouts)]
        {
            for (name, value) in ended.report[group].as_object().into_iter().flatten() {
                *sums.entry(name.clone()).or_default() += value.as_u64().unwrap_or_default();
            }
        }
    }

    /// The cases of protected environments, rollouts and secrets that never occurred, although the runs were long enough.
    fn missed(&self, seconds: u64) -> Vec<&str> {
        let never = self
            .reviews
            .iter()
            .chain(&self.rollouts)
            .chain(
                self.numbers
                    .iter()
                    .filter(|(name, _)| matches!(name.as_str(), "resealed_versions" | "revealed_reads")),
            )
            .filter(|(_, count)| **count == 0)
            .map(|(name, _)| name.as_str());
        let never = never.chain(STEP_KILLS.into_iter().filter(|name| !self.faults.contains_key(*name)));
        if self.runs * seconds >= COVERAGE_SECONDS { never.collect() } else { Vec::new() }
    }
}

fn out(line: std::fmt::Arguments<'_>) -> anyhow::Result<()> {
    Ok(writeln!(std::io::stdout(), "{line}")?)
}

pub fn many(args: &ManyArgs) -> anyhow::Result<ExitCode> {
    let mut sums = Sums::default();
    for_each(
        args.from..args.from + args.count,
        args.jobs,
        |seed| start(seed, args.seconds, None, &[]),
        |ended| {
            sums.add(&ended);
            if !ended.good {
                out(format_args!("seed {} failed:\n{}", ended.seed, ended.errors.trim_end()))?;
                out(format_args!(
                    "  repeat with: scripts/sim run --seed {} --seconds {}",
                    ended.seed, args.seconds
                ))?;
            }
            Ok(true)
        },
    )?;
    let report = json!({
        "runs": sums.runs, "sums": sums.numbers, "faults": sums.faults, "reviews": sums.reviews,
        "rollouts": sums.rollouts, "bad_seeds": sums.bad,
    });
    if let Some(path) = &args.report {
        std::fs::write(path, report.to_string())?;
    }
    out(format_args!("{:<28} {:>9}", "histories checked", sums.runs))?;
    for (name, number) in &sums.numbers {
        out(format_args!("{name:<28} {number:>9}"))?;
    }
    for (title, group) in [
        ("protected environments", &sums.reviews),
        ("rollouts", &sums.rollouts),
        ("faults injected", &sums.faults),
    ] {
        out(format_args!("{title}"))?;
        for (name, number) in group {
            out(format_args!("  {name:<26} {number:>9}"))?;
        }
    }
    let missed = sums.missed(args.seconds);
    if !missed.is_empty() {
        out(format_args!("the runs never reached: {}", missed.join(", ")))?;
    }
    out(format_args!("{:<28} {:>9}", "histories with violations", sums.bad.len()))?;
    let (faults, operations) = (sums.faults.values().sum::<u64>(), sums.numbers.get("operations"));
    let operations = operations.copied().unwrap_or_default();
    out(format_args!("sums: {faults} {} {operations} {}", sums.runs, sums.bad.len()))?;
    Ok(if sums.bad.is_empty() && missed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

pub fn twice(args: &ManyArgs) -> anyhow::Result<ExitCode> {
    let mut failed = 0;
    let dir = tempfile::tempdir()?;
    for seed in args.from..args.from + args.count {
        let paths = ["first", "second"].map(|name| dir.path().join(format!("{seed}-{name}")));
        let mut runs = Vec::new();
        for path in &paths {
            let path = path.to_str().context("a path in UTF-8")?;
            runs.push(start(seed, args.seconds, None, &["--trace", path])?);
        }
        let ended = runs.into_iter().map(Run::wait).collect::<anyhow::Result<Vec<_>>>()?;
        if let Some(bad) = ended.iter().find(|run| !run.good) {
            failed += 1;
            out(format_args!("seed {seed} failed:\n{}", bad.errors.trim_end()))?;
        }
        let [first, second] = [std::fs::read(&paths[0])?, std::fs::read(&paths[1])?];
        if first == second && !first.is_empty() {
            out(format_args!("seed {seed}: the two traces are equal ({} bytes)", first.len()))?;
        } else {
            failed += 1;
            let differ = first.iter().zip(&second).position(|(a, b)| a != b);
            out(format_args!("seed {seed}: the traces differ from byte {differ:?} on"))?;
        }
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
