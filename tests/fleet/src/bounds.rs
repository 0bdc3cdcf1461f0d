//! How well the controller must do over many new scenarios. CI compares its fixed ones exactly, in `fixed.rs`. Only
//! the ends of the rollouts count here, so no excuse of `promises.rs` can hide a controller that stops too little.

use crate::summary::SeedRun;
use crate::workload::QUIET_HARMS;

/// The best shares that were measured in 10,000 scenarios of each family.
const FALSE_ABORT_RATE: f64 = 36.0 / 5012.0;
const STOPPED_HARM_RATE: f64 = 2159.0 / 2434.0;
/// Most of this harm shows only to clients with measures, so it has a bound of its own.
const STOPPED_QUIET_HARM_RATE: f64 = 1479.0 / 2413.0;
const ROUTE_FALSE_ABORT_RATE: f64 = 21.0 / 6192.0;
const STOPPED_ROUTE_HARM_RATE: f64 = 3693.0 / 3808.0;
/// A sample may miss these shares by so many standard deviations.
const DEVIATIONS_MAX: f64 = 4.0;

/// Prints each figure beside its bound, and returns whether all hold. The bounds have room for the chance in the seeds.
pub fn check(runs: &[SeedRun]) -> bool {
    let has_harm = |run: &SeedRun, is_quiet| {
        run.scenario.harm.is_some_and(|harm| QUIET_HARMS.contains(&harm.kind) == is_quiet)
    };
    let bounds = [
        check_false_aborts(runs, "in fleets", FALSE_ABORT_RATE, |run| !run.has_routes()),
        check_stopped(runs, "open failures", STOPPED_HARM_RATE, |run| has_harm(run, false)),
        check_stopped(runs, "quiet harm", STOPPED_QUIET_HARM_RATE, |run| has_harm(run, true)),
        check_false_aborts(runs, "with routes", ROUTE_FALSE_ABORT_RATE, SeedRun::has_routes),
        check_stopped(runs, "harm to routes", STOPPED_ROUTE_HARM_RATE, |run| {
            run.has_routes() && run.is_harmful()
        }),
    ];
    !bounds.contains(&false)
}

fn check_false_aborts(
    runs: &[SeedRun],
    family: &str,
    rate: f64,
    is_of_family: impl Fn(&SeedRun) -> bool,
) -> bool {
    let harmless = count(runs, |run| is_of_family(run) && !run.is_harmful());
    let most = (harmless * rate + margin(harmless, rate)).ceil();
    let false_aborts = count(runs, |run| is_of_family(run) && run.is_false_alarm());

    println!(
        "{}: {false_aborts} of {harmless} harmless changes {family} stopped, of at most {most}",
        verdict(false_aborts <= most)
    );
    false_aborts <= most
}

fn check_stopped(runs: &[SeedRun], harm: &str, rate: f64, has_harm: impl Fn(&SeedRun) -> bool) -> bool {
    let harmful = count(runs, &has_harm);
    let least = (harmful * rate - margin(harmful, rate)).floor().max(0.0);
    let stopped = count(runs, |run| has_harm(run) && run.is_stopped_harm());

    println!(
        "{}: {stopped} of {harmful} changes with {harm} stopped, of at least {least}",
        verdict(stopped >= least)
    );
    stopped >= least
}

fn count(runs: &[SeedRun], counts: impl Fn(&SeedRun) -> bool) -> f64 {
    runs.iter().map(|run| f64::from(counts(run))).sum()
}

/// By how much the number of hits in `trials` may differ from its mean.
fn margin(trials: f64, rate: f64) -> f64 {
    DEVIATIONS_MAX * (trials * rate * (1.0 - rate)).sqrt()
}

fn verdict(holds: bool) -> &'static str {
    if holds { "ok" } else { "FAILED" }
}
