//! When an error rate that instances count is too high.
//!
//! With the windows, the limit and the ratio of an abort, a model of one instance at 20 events a second and a bake of a
//! minute caught a rise from 1 % to 10 % in all of 1,000 runs, and one to 5 % in 271. A burst of ten seconds
//! aborted 13.

use std::time::Duration;

/// The limit is the reference rate times this, plus [`LIMIT_MARGIN`].
pub(crate) const LIMIT_FACTOR: f64 = 2.0;
/// Without it, a service that had no errors could not have any.
pub(crate) const LIMIT_MARGIN: f64 = 0.01;
/// The reference rate of a service group that has none, such as one that could not start before. It gives a limit of
/// 5 %.
pub(crate) const ASSUMED_ERROR_RATE: f64 = 0.02;
/// Fewer events are no reference.
pub(crate) const REFERENCE_EVENTS_MIN: f64 = 20.0;
/// With so many events, a rate is known well.
pub(crate) const RELIABLE_EVENTS: f64 = 500.0;
/// The true rate of a reference may be so many standard deviations above its measured one, because few events may have
/// been lucky.
pub(crate) const REFERENCE_DEVIATIONS: f64 = 2.0;
/// An earlier rate was an incident if it exceeds that of the stable instances times this, plus [`INCIDENT_MARGIN`]. An
/// incident before the rollout must not excuse the change.
pub(crate) const INCIDENT_FACTOR: f64 = 2.0;
pub(crate) const INCIDENT_MARGIN: f64 = 0.04;
/// The counters of an instance that has been silent for this long no longer show the rate of the last minutes.
pub(crate) const COUNTERS_OUTDATED_AFTER: Duration = Duration::from_mins(4);

/// A window lasts at least this long, so an abort needs errors for 20 seconds.
pub(crate) const WINDOW_LENGTH_MIN: Duration = Duration::from_secs(5);
/// It also needs so many events from the cohort, because fewer give no rate.
pub(crate) const WINDOW_EVENTS_MIN: f64 = 10.0;
/// A window without a report from the cohort is dropped after this time, so that the stable rate stays recent.
pub(crate) const EMPTY_WINDOW_LENGTH_MAX: Duration = Duration::from_secs(15);
/// An abort needs so many of the last [`WINDOWS_KEPT`] windows above the limit. A burst of ten seconds touches fewer.
pub(crate) const BAD_WINDOWS_MIN: usize = 4;
pub(crate) const WINDOWS_KEPT: usize = 6;
/// Errors are a burst, and do not abort, if the worst window has more than so many times the rate of the fourth worst.
pub(crate) const BURST_FACTOR: f64 = 4.0;
/// The evidence against chance that an abort needs.
pub(crate) const ABORT_LIKELIHOOD_RATIO: f64 = 1000.0;
/// Less is enough to hold the stage, which costs only time.
pub(crate) const SUSPICION_LIKELIHOOD_RATIO: f64 = 20.0;

/// An instance weighs at most so many times the events of the median one, or [`WEIGHT_CAP_MIN`] if that is more. A
/// single busy instance must not decide the result.
pub(crate) const WEIGHT_CAP_MEDIANS: u64 = 4;
pub(crate) const WEIGHT_CAP_MIN: u64 = 100;
/// Among fewer instances, no majority shows which one is the outlier.
pub(crate) const OUTLIER_INSTANCES_MIN: usize = 3;
/// An instance is noisy if its rate exceeds that of its service group times this, plus [`NOISY_MARGIN`]. The errors
/// that it had before its admission are not the change's.
pub(crate) const NOISY_FACTOR: f64 = 1.25;
pub(crate) const NOISY_MARGIN: f64 = 0.005;
/// Fewer bad events may be chance.
pub(crate) const NOISY_BAD_EVENTS_MIN: u64 = 5;

/// Shared errors that show this soon after an instance has applied the change began with it.
pub(crate) const ONSET_TIME: Duration = Duration::from_secs(30);
/// They did not if they were rising already: if the latest rate exceeded the recent one times this, plus
/// [`RISE_MARGIN`].
pub(crate) const RISE_FACTOR: f64 = 1.5;
pub(crate) const RISE_MARGIN: f64 = 0.01;

/// An instance has begun to fail once it has had so many bad events more than the limit allows. Fewer are often chance.
pub(crate) const ONSET_BAD_EVENTS: f64 = 3.0;
/// For that, the limit is at least this. With one close to the usual rate, healthy instances would often seem to fail.
pub(crate) const ONSET_RATE_MIN: f64 = 0.05;
/// Failures that show within this time have begun at one moment. Instances need different times to count those events.
pub(crate) const ONE_MOMENT: Duration = Duration::from_secs(20);
/// Such failures may last for two minutes. After their end, the newest windows have them for another 20 seconds.
pub(crate) const OUTAGE_TIME: Duration = Duration::from_secs(140);
/// An instance without any event for this long says nothing about a failure.
pub(crate) const WITNESS_IDLE_MAX: Duration = Duration::from_secs(30);
