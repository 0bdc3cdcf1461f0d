//! The fleet simulation. It drives the real controller of rollouts with simulated instances in virtual time, and judges
//! it by what those instances really ran. A seed determines the whole run.

#![expect(clippy::print_stdout, reason = "the program prints its results")]

mod bounds;
mod client;
mod cluster;
mod delay;
mod digest;
mod disturbances;
mod fixed;
mod groups;
mod harm;
mod mutants;
mod oracle;
mod promises;
mod routes;
mod scenario;
mod summary;
mod work;
mod work_promises;
mod workload;
mod world;

use clap::Parser;
use fixed::{RARE_SEEDS, RARE_WORK_SEEDS};
use oracle::{RunResult, Violation};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use rollout_rules::RolloutFault;
use routes::{FIRST_CONTROL_SEED, FIRST_ROUTE_SEED, FIRST_SERVICE_SEED};
use scenario::Scenario;
use std::process::ExitCode;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;
use summary::SeedRun;
use world::{Recording, World};

/// The most commands that a rollout to 10,000 instances may write.
const LARGE_COMMANDS_MAX: u64 = 50;
/// `many` prints its figures after so many seeds, so that a run that is cut short is of use.
const BATCH_SEEDS: usize = 500;

/// Simulates rollouts to fleets in virtual time.
#[derive(Parser)]
enum FleetCommand {
    /// Runs many seeds, and as many with routes, and prints their figures. Fails on a violation, on too many false
    /// aborts, and on too little stopped harm.
    Many {
        #[arg(long, default_value_t = 1000)]
        count: u64,
        #[arg(long, default_value_t = 0)]
        first: u64,
        #[arg(long, default_value_t = 2)]
        jobs: usize,
    },
    /// Runs many seeds whose cases concern all routes of a service, as many that need a control, and prints their figures. Fails on a violation.
    Services {
        #[arg(long, default_value_t = 1000)]
        count: u64,
        #[arg(long, default_value_t = 0)]
        first: u64,
        #[arg(long, default_value_t = 2)]
        jobs: usize,
    },
    /// Runs the seeds of CI. Fails unless each ends as `tests/fleet/outcomes.txt` says; `UPDATE=1` writes that file.
    Fixed {
        #[arg(long, default_value_t = 2)]
        jobs: usize,
    },
    /// Prints a digest of the controller's decisions for the rare seeds and the first others.
    Digests {
        #[arg(long, default_value_t = 2000)]
        count: u64,
        #[arg(long, default_value_t = 2)]
        jobs: usize,
    },
    /// Runs the seeds of rare situations. Fails on a violation.
    Rare,
    /// Prints the scenario of a seed, and what happens in it.
    One { seed: u64 },
    /// Finds, for each planted fault, a seed that fails only with it.
    Mutants {
        /// The most seeds to try for each fault.
        #[arg(long, default_value_t = 2000)]
        count: usize,
        /// Only the faults with these names.
        names: Vec<String>,
    },
    /// Counts the commands of a whole rollout to 10,000 instances.
    Large,
}

fn main() -> ExitCode {
    let has_passed = match FleetCommand::parse() {
        FleetCommand::Many { count, first, jobs } => many(count, first, jobs),
        FleetCommand::Services { count, first, jobs } => {
            let numbers = (0..count).map(|at| first.wrapping_add(at) % FIRST_ROUTE_SEED);
            let seeds = numbers.flat_map(|number| [FIRST_SERVICE_SEED + number, FIRST_CONTROL_SEED + number]);
            judge(&run_all(&seeds.collect::<Vec<_>>(), jobs, Recording::Nothing))
        }
        FleetCommand::Fixed { jobs } => fixed(jobs),
        FleetCommand::Digests { count, jobs } => digests(count, jobs),
        FleetCommand::Rare => judge(&run_all(&[RARE_SEEDS, RARE_WORK_SEEDS].concat(), 1, Recording::Nothing)),
        FleetCommand::One { seed } => one(seed),
        FleetCommand::Mutants { count, names } => mutants::find(count, &names),
        FleetCommand::Large => large(),
    };
    if has_passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn scenario_of(seed: u64) -> Scenario {
    if seed >= FIRST_ROUTE_SEED {
        return Scenario::with_routes(seed);
    }

    let mut scenario = Scenario::new(seed);
    if !RARE_SEEDS.contains(&seed) {
        scenario.add_work(&mut SmallRng::seed_from_u64(seed.rotate_left(32) ^ u64::from(u32::MAX)));
        // Further events would take the rare situation away from its seed.
        scenario.allows_delays = seed.is_multiple_of(3) && !RARE_WORK_SEEDS.contains(&seed);
    }
    scenario
}

fn run(seed: u64, fault: Option<RolloutFault>, recording: Recording) -> SeedRun {
    RolloutFault::plant(fault);
    let scenario = scenario_of(seed);
    let result =
        std::panic::catch_unwind(|| World::run(&scenario, recording)).unwrap_or_else(|_| RunResult {
            violations: [(Violation::Panic, "the message is on standard error".to_owned())].into(),
            ..RunResult::default()
        });
    SeedRun { scenario, result }
}

fn run_all(seeds: &[u64], jobs: usize, recording: Recording) -> Vec<SeedRun> {
    let next = AtomicUsize::new(0);
    let work = || {
        std::iter::from_fn(|| seeds.get(next.fetch_add(1, Ordering::Relaxed)))
            .map(|seed| run(*seed, None, recording))
            .collect::<Vec<_>>()
    };
    let mut runs: Vec<_> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..jobs).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("panics are caught")).collect()
    });

    runs.sort_by_key(|run| run.scenario.seed);
    runs
}

fn many(count: u64, first: u64, jobs: usize) -> bool {
    let seeds: Vec<_> = (0..count).map(|at| first.wrapping_add(at) % FIRST_ROUTE_SEED).collect();
    println!("The seeds begin at {first}.");

    let began = Instant::now();
    let mut runs = Vec::new();
    for batch in seeds.chunks(BATCH_SEEDS) {
        let with_routes: Vec<_> = batch.iter().map(|seed| FIRST_ROUTE_SEED + seed).collect();
        runs.extend(run_all(&[batch, &with_routes].concat(), jobs, Recording::Nothing));
        println!("{} scenarios in {:.0?}", runs.len(), began.elapsed());
        summary::print_totals(&runs);
    }

    let breaks_no_rule = judge(&runs);
    bounds::check(&runs) && breaks_no_rule
}

fn fixed(jobs: usize) -> bool {
    let began = Instant::now();
    let runs = run_all(&fixed::seeds(), jobs, Recording::Nothing);
    println!("{} scenarios in {:.0?}", runs.len(), began.elapsed());

    summary::print(&runs);
    fixed::check(&runs)
}

fn digests(count: u64, jobs: usize) -> bool {
    let seeds: Vec<_> = RARE_SEEDS.iter().copied().chain(0..count).collect();
    let runs = run_all(&seeds, jobs, Recording::Digest);

    for SeedRun { scenario, result } in &runs {
        let digest = result.digest.map_or("panicked".to_owned(), |digest| format!("{digest:016x}"));
        println!("{} {digest}", scenario.seed);
    }
    runs.iter().all(|run| run.result.digest.is_some())
}

fn judge(runs: &[SeedRun]) -> bool {
    summary::print(runs);
    !runs.is_empty() && !runs.iter().any(SeedRun::has_violation)
}

fn one(seed: u64) -> bool {
    let scenario = scenario_of(seed);
    let Scenario { layout, changes, disturbances, work_disturbance, harm, plan, allows_delays, .. } =
        &scenario;
    println!(
        "{layout:?}, changes {changes:?}, disturbances {disturbances:?}, {work_disturbance:?}\nharm: {harm:?}"
    );
    println!(
        "times above are milliseconds of the simulation; the trace counts seconds from the first rollout"
    );
    println!("reports may wait: {allows_delays}");
    let stages: Vec<_> = plan.stages.iter().map(|stage| (stage.percent, &stage.environments)).collect();
    println!(
        "stages {stages:?}, bake {} ms, pace {} %, guard {:?}, timeout {} s, abort after {} failures",
        scenario.bake(),
        scenario.pace(100),
        plan.guard_seconds,
        plan.timeout_seconds,
        plan.abort_after_failures
    );
    for deployment in &scenario.deployments {
        println!("{deployment:?}");
    }
    if let Some(routes) = &scenario.routes {
        println!("{routes:?}");
    }

    let result = World::run(&scenario, Recording::Trace);
    println!(
        "{}\n{} commands, violations: {:?}",
        result.trace.join("\n"),
        result.commands,
        result.violations.keys()
    );
    result.violations.is_empty()
}

fn large() -> bool {
    let RunResult { commands, violations, stops, duration_ratio, .. } =
        World::run(&Scenario::large(), Recording::Nothing);
    println!(
        "{commands} commands; duration ratio {duration_ratio:.2?}; stops {stops:?}; violations {violations:?}"
    );
    commands <= LARGE_COMMANDS_MAX && violations.is_empty() && stops.is_empty()
}
