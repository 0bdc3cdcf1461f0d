//! When the calls of a cohort are worse than before, and worse than those of the control.

use std::time::Duration;

/// The limit of a rate is its earlier value times this, plus the margin of its kind. The same factor is tolerated between
/// the odds of the cohort and of the control.
pub(crate) const LIMIT_FACTOR: f64 = 2.0;
/// Without it, a service that had no failures could not have any.
pub(crate) const FAILURE_MARGIN: f64 = 0.01;
/// One client with an expired token stays below it.
pub(crate) const REFUSAL_MARGIN: f64 = 0.1;
/// Redirects, the status 429 and slow calls come in bursts, and are harm only if they strike most calls.
pub(crate) const MAJORITY_MARGIN: f64 = 0.5;
/// A call is slow if it takes so many times the earlier median, and [`SLOW_MARGIN_MS`] longer.
pub(crate) const SLOW_FACTOR: f64 = 3.0;
pub(crate) const SLOW_MARGIN_MS: f64 = 50.0;

/// Fewer earlier calls are no reference. A route needs less, because it has only a part of the calls.
pub(crate) const PAST_CALLS_MIN: u64 = 20;
pub(crate) const ROUTE_PAST_CALLS_MIN: u64 = 5;
/// The earlier rate of a signal that has none. It gives a limit of 5 %.
pub(crate) const ASSUMED_ERROR_RATE: f64 = 0.02;
/// With so many events, an earlier rate needs no further ones from a later wave or from the control.
pub(crate) const RELIABLE_EVENTS: u64 = 500;
/// The counters of an instance that has been silent for this long no longer show the rate of the last minutes.
pub(crate) const COUNTERS_OUTDATED_AFTER: Duration = Duration::from_mins(4);
/// An earlier rate was an incident if it exceeds twice the present one of the control by this much.
pub(crate) const INCIDENT_MARGIN: f64 = 0.04;
/// An instance was noisy if it had so many bad calls, and [`NOISY_FACTOR`] times the rate of its service group.
pub(crate) const NOISY_CALLS_MIN: u64 = 5;
pub(crate) const NOISY_FACTOR: f64 = 1.25;
/// Results in a row with a lower chance are no longer usual.
pub const UNUSUAL_RUN_CHANCE: f64 = 0.02;

/// An instance weighs at most so many times the calls of the median one, or [`WEIGHT_CAP_MIN`] if that is more.
pub(crate) const WEIGHT_CAP_MEDIANS: u64 = 4;
pub(crate) const WEIGHT_CAP_MIN: u64 = 100;
/// Among fewer instances, no majority shows which one is the outlier.
pub(crate) const OUTLIER_INSTANCES_MIN: usize = 3;

/// The evidence that makes the calls of a service suspect. A route needs it times the number of routes.
pub(crate) const SUSPECT_EVIDENCE: f64 = 200.0;
/// The evidence against the control that aborts.
pub(crate) const CONTROL_EVIDENCE: f64 = 50.0;
/// It confirms a suspicion, and holds the stage for a route. Its inverse speaks against harm.
pub(crate) const CLEAR_EVIDENCE: f64 = 20.0;
/// So little holds the stage for a whole service, because a bake has only a few failures at a request a second.
pub(crate) const WEAK_EVIDENCE: f64 = 3.0;

/// Instances that are compared report at this interval.
pub(crate) const WINDOW_LENGTH: Duration = Duration::from_secs(5);
/// A burst of ten seconds shows in reports that are at most so far apart.
pub(crate) const BURST_TIME: Duration = Duration::from_secs(17);
/// The same for an outage of two minutes.
pub(crate) const OUTAGE_TIME: Duration = Duration::from_secs(130);
/// Trouble has ended after this long without it. For as long, a change is watched after a switch back.
pub(crate) const CALM_TIME: Duration = Duration::from_mins(1);
/// Weak evidence holds a stage or a guard for at most this long beyond its end.
pub(crate) const HOLD_TIME_MAX: Duration = Duration::from_mins(3);
/// After this long, failures take a change back although it may be innocent. That costs less than a missed cause.
pub(crate) const SETTLING_TIME: Duration = Duration::from_mins(5);
/// Trouble that shows this soon after the first instance applied the change began with it.
pub(crate) const ONSET_TIME: Duration = Duration::from_secs(30);
/// If such trouble strikes this share of a signal's events, a cohort without a control does not wait for an outage to end.
pub(crate) const CLEAR_HARM_SHARE: f64 = 0.2;

/// A regular job has stopped once it has missed so many runs.
pub(crate) const MISSED_RUNS_MIN: f64 = 10.0;
/// A rarely called route may show its harm long after the change that has removed it.
pub(crate) const INTENT_LASTS: Duration = Duration::from_mins(15);
/// Instances stop listing older runs unasked. If the nodes went on asking, a removed route would be reported for ever.
pub(crate) const ASKED_RUN_AGE_MAX: Duration = Duration::from_mins(30);
