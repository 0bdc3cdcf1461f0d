//! A few seeds that together reach every situation, so that no check passes for lack of material. A change of the
//! product shifts what each seed does. Further seeds then fill the gaps, until the few are chosen anew.

use crate::many::{self, COVERAGE_SEEDS, RunResult, SECONDS, out};
use crate::sums::Sums;
use anyhow::Context as _;
use clap::Args;
use std::collections::BTreeSet;
use std::process::ExitCode;

/// Read at run time, so that a new choice needs no build.
const SEEDS_FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/seeds.txt");

#[derive(Args, Debug)]
pub struct CoverArgs {
    /// Number of concurrent runs.
    #[arg(long, default_value_t = 2)]
    jobs: usize,
}

#[derive(Args, Debug)]
pub struct ChooseArgs {
    /// Number of seeds to choose from.
    #[arg(long, default_value_t = COVERAGE_SEEDS)]
    count: u64,
    /// Number of concurrent runs.
    #[arg(long, default_value_t = 2)]
    jobs: usize,
}

pub fn cover(args: &CoverArgs) -> anyhow::Result<ExitCode> {
    let chosen = read_seeds()?;
    let (first, others) = chosen.split_first().with_context(|| format!("{SEEDS_FILE} has no seed"))?;

    let mut sums = Sums::default();
    sums.add(&many::repeat(*first, SECONDS)?);
    many::run_all(others.iter().copied(), args.jobs, SECONDS, |ended| {
        sums.add(&ended);
        true
    })?;

    if sums.is_good() && !sums.missed().is_empty() {
        out(format_args!("the seeds {chosen:?} no longer reach: {}", sums.missed().join(", ")))?;
        out(format_args!("  further seeds run instead; `scripts/sim choose` makes this check short again"))?;
        let further = (1..=COVERAGE_SEEDS).filter(|seed| !chosen.contains(seed));
        many::run_all(further, args.jobs, SECONDS, |ended| {
            sums.add(&ended);
            sums.is_good() && !sums.missed().is_empty()
        })?;
    }

    sums.conclude(true)
}

pub fn choose(args: &ChooseArgs) -> anyhow::Result<ExitCode> {
    let mut all = Sums::default();
    let mut runs = Vec::new();
    many::run_all(1..=args.count, args.jobs, SECONDS, |ended| {
        all.add(&ended);
        runs.push(ended);
        true
    })?;
    if runs.is_empty() || !all.is_good() || !all.missed().is_empty() {
        all.conclude(true)?;
        return Ok(ExitCode::FAILURE);
    }

    let candidates: Vec<_> = runs.iter().map(Candidate::of).collect();
    let chosen = fewest(candidates).context("no seeds reach everything")?;
    let seeds: Vec<String> = chosen.iter().map(|run| run.seed.to_string()).collect();
    std::fs::write(SEEDS_FILE, seeds.join(" ") + "\n")
        .with_context(|| format!("{SEEDS_FILE} cannot be written"))?;
    out(format_args!("{SEEDS_FILE} now has the seeds {}", seeds.join(" ")))?;
    Ok(ExitCode::SUCCESS)
}

fn read_seeds() -> anyhow::Result<Vec<u64>> {
    let text = std::fs::read_to_string(SEEDS_FILE).with_context(|| format!("{SEEDS_FILE} cannot be read"))?;
    let seeds = text.split_whitespace().map(str::parse).collect::<Result<_, _>>();
    seeds.with_context(|| format!("{SEEDS_FILE} is no list of numbers"))
}

/// A run that may be chosen.
#[derive(Clone)]
struct Candidate {
    seed: u64,
    cost: u64,
    missed: BTreeSet<String>,
}

impl Candidate {
    fn of(run: &RunResult) -> Self {
        let mut sums = Sums::default();
        sums.add(run);
        Self {
            seed: run.seed,
            cost: run.cost(),
            missed: sums.missed().into_iter().map(str::to_owned).collect(),
        }
    }
}

/// Prefers short runs. The shortest of the result comes first, because `cover` runs that one twice.
fn fewest(mut candidates: Vec<Candidate>) -> Option<Vec<Candidate>> {
    candidates.sort_by_key(|run| run.cost);
    let mut chosen = (0..candidates.len()).find_map(|others| {
        candidates.iter().find_map(|first| complete(first, &first.missed, &candidates, others))
    })?;
    chosen.sort_by_key(|run| run.cost);
    Some(chosen)
}

/// Returns `run` with at most `others` of the candidates, which reach what is still `missed`.
fn complete(
    run: &Candidate,
    missed: &BTreeSet<String>,
    candidates: &[Candidate],
    others: usize,
) -> Option<Vec<Candidate>> {
    let Some(situation) = missed.first() else { return Some(vec![run.clone()]) };
    let others = others.checked_sub(1)?;

    let mut reaching = candidates.iter().filter(|next| !next.missed.contains(situation));
    let mut chosen =
        reaching.find_map(|next| complete(next, &(missed & &next.missed), candidates, others))?;
    chosen.push(run.clone());
    Some(chosen)
}
