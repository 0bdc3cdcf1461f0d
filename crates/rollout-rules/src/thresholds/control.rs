//! When the calls of a cohort are worse than those of the stable instances.

use std::time::Duration;

/// A window lasts at least this long, and has so many calls on each side.
pub(crate) const WINDOW_LENGTH_MIN: Duration = Duration::from_secs(10);
pub(crate) const WINDOW_CALLS_MIN: u64 = 5;
/// For an abort, so many of the worst windows count with the rate of the next one. A burst of 20 seconds touches no more.
pub(crate) const BURST_WINDOWS: usize = 3;

/// The limit of refusals is twice their earlier share plus this. One client with an expired token stays below it.
pub(crate) const REFUSAL_MARGIN: f64 = 0.1;

/// The evidence that an abort needs against the past, and against the stable instances or a scanner.
pub(crate) const PAST_EVIDENCE: f64 = 200.0;
pub(crate) const CONTROL_EVIDENCE: f64 = 50.0;
/// So little holds the stage, because a bake has only a few failures at a request a second.
pub(crate) const HOLDING_EVIDENCE: f64 = 3.0;
/// The earlier windows are forgotten once the newest ones have so little.
pub(crate) const CALM_EVIDENCE: f64 = 0.05;
/// With so little against a scanner, refusals do not even hold the stage.
pub(crate) const SCANNER_EVIDENCE: f64 = 0.001;
/// A scanner rarely stays with the cohort alone for so many windows. After them, [`HOLDING_EVIDENCE`] against it is enough.
pub(crate) const SCANNER_WINDOWS_MAX: usize = 15;
