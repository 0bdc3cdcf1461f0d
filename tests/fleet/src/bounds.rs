//! How well the controller must do over many scenarios. Only the ends of the rollouts count here, so no excuse of
//! `promises.rs` can hide a controller that stops too little.

use crate::summary::SeedRun;

/// The shares in 10,000 scenarios, which `docs/testing.md` has.
const FALSE_ABORT_RATE: f64 = 16.0 / 5107.0;
const STOPPED_HARM_RATE: f64 = 4238.0 / 4893.0;
/// A sample may miss these shares by so many standard deviations.
const DEVIATIONS_MAX: f64 = 4.0;

#[derive(Clone, Copy)]
pub struct Bounds {
    /// The most harmless changes that may be stopped.
    false_aborts_max: f64,
    /// The fewest harmful changes that must be stopped.
    stopped_harm_min: f64,
}

impl Bounds {
    /// The bounds for any seeds, with room for the chance in their choice.
    pub fn for_sample(runs: &[SeedRun]) -> Self {
        let harmful = count(runs, SeedRun::is_harmful);
        let harmless = count(runs, |run| !run.is_harmful());

        Self {
            false_aborts_max: (harmless * FALSE_ABORT_RATE + margin(harmless, FALSE_ABORT_RATE)).ceil(),
            stopped_harm_min: (harmful * STOPPED_HARM_RATE - margin(harmful, STOPPED_HARM_RATE))
                .floor()
                .max(0.0),
        }
    }

    /// Prints each figure beside its bound, and returns whether both hold.
    pub fn check(self, runs: &[SeedRun]) -> bool {
        let false_aborts = count(runs, SeedRun::is_false_alarm);
        let has_few_aborts = false_aborts <= self.false_aborts_max;
        println!(
            "{}: {false_aborts} false aborts, of at most {}",
            verdict(has_few_aborts),
            self.false_aborts_max
        );

        let stopped = count(runs, SeedRun::is_stopped_harm);
        let stops_enough = stopped >= self.stopped_harm_min;
        println!(
            "{}: {stopped} harmful changes stopped, of at least {}",
            verdict(stops_enough),
            self.stopped_harm_min
        );

        has_few_aborts && stops_enough
    }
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
