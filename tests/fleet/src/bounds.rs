//! How well the controller must do over many new scenarios. CI compares its fixed ones exactly, in `fixed.rs`. Only
//! the ends of the rollouts count here, so no excuse of `promises.rs` can hide a controller that stops too little.

use crate::summary::SeedRun;
use crate::workload::QUIET_HARMS;

/// The shares in 10,000 scenarios, which `docs/testing.md` has.
const FALSE_ABORT_RATE: f64 = 64.0 / 5167.0;
const STOPPED_HARM_RATE: f64 = 2059.0 / 2321.0;
/// Most of this harm shows only to clients with measures, so it has a bound of its own.
const STOPPED_QUIET_HARM_RATE: f64 = 1502.0 / 2512.0;
/// A sample may miss these shares by so many standard deviations.
const DEVIATIONS_MAX: f64 = 4.0;

/// Prints each figure beside its bound, and returns whether all hold. The bounds have room for the chance in the seeds.
pub fn check(runs: &[SeedRun]) -> bool {
    let harmless = count(runs, |run| !run.is_harmful());
    let most = (harmless * FALSE_ABORT_RATE + margin(harmless, FALSE_ABORT_RATE)).ceil();
    let false_aborts = count(runs, SeedRun::is_false_alarm);
    let mut all_hold = false_aborts <= most;
    println!("{}: {false_aborts} false aborts, of at most {most}", verdict(all_hold));

    for (is_quiet, rate) in [(false, STOPPED_HARM_RATE), (true, STOPPED_QUIET_HARM_RATE)] {
        let is_of_kind = |run: &SeedRun| {
            run.scenario.harm.is_some_and(|harm| QUIET_HARMS.contains(&harm.kind) == is_quiet)
        };
        let harmful = count(runs, is_of_kind);
        let least = (harmful * rate - margin(harmful, rate)).floor().max(0.0);
        let stopped = count(runs, |run| is_of_kind(run) && run.is_stopped_harm());

        let kind = if is_quiet { "quiet harm" } else { "open failures" };
        println!("{}: {stopped} changes with {kind} stopped, of at least {least}", verdict(stopped >= least));
        all_hold &= stopped >= least;
    }
    all_hold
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
