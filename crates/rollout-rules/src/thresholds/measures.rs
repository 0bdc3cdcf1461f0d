//! When the work of a cohort is worse than its references.
//!
//! These thresholds are wide, such as a tenth or three times. Outages exceed them, and uneven workers do not. The
//! shares of harm that was caught before the last stage, and of harmless rollouts that aborted, come from a model with
//! fleets of 2, 8 and 60 instances, assumed disturbances, and a simpler rule for hangs.

use std::time::Duration;

/// Fewer events, seen or expected, say nothing.
pub(crate) const VERDICT_EVENTS: f64 = 5.0;
/// So many are enough for an abort. Too little work never aborts, because a change at night must pass.
pub(crate) const ABORT_EVENTS: f64 = 20.0;
/// The work that a plan demands which refuses untested changes. It is enough for a verdict.
pub(crate) const DEMANDED_EVENTS: u64 = 5;
/// A signal with fewer events has not shown that the errors of a cohort pass.
pub(crate) const SHOWN_EVENTS_MIN: u64 = 5;
/// The time that a verdict on the CPU needs.
pub(crate) const CPU_SECONDS_MIN: u32 = 10;
/// A cold cache warms up in this time. Aborting after four windows instead stopped 38 % of the harmless rollouts in the
/// model.
pub(crate) const CONFIRMATION_TIME: Duration = Duration::from_mins(2);
/// A hang aborts after this time, so that it does not last for the whole of a long bake.
pub(crate) const UNBROKEN_HARM_TIME: Duration = Duration::from_mins(3);
/// For this long, a hang explains the end of a process. A restart ends the signs of a hang, but shows no recovery.
pub(crate) const HANG_MEMORY: Duration = Duration::from_mins(2);

/// Work has all but ended below this share of its earlier rate. The model caught 99 % of hangs and 96 % of lost
/// traffic, each with 0.3 % of false aborts.
pub(crate) const ENDED_SHARE: f64 = 0.1;
/// Work piles up if it stays unfinished at so many times its earlier rate. Some callers always leave before their
/// response.
pub(crate) const UNFINISHED_FACTOR: f64 = 2.0;
/// Open work is stuck after so many times the longest earlier duration, so that a service with long jobs can pass.
pub(crate) const STUCK_FACTOR: u64 = 3;
/// It is never stuck sooner. This is below the 30 seconds after which servers and probes commonly end a hung process
/// (ADR 42).
pub(crate) const STUCK_AFTER_MIN_MS: u64 = 10_000;
/// Long jobs are usual if they fill at least this share of the time. A single slow request does not.
pub(crate) const LONG_JOB_TIME_SHARE: f64 = 0.005;
/// A stable instance has kept its traffic if it has more than this share of it. In a switch from blue to green, it
/// loses it too.
pub(crate) const KEPT_TRAFFIC_MIN: f64 = 0.25;
/// 4xx responses displace the others if those have fallen by this factor, in share and in rate.
pub(crate) const DISPLACED_FACTOR: f64 = 2.0;
/// A cohort is too busy with so many times the CPU time, also for each unit of good work, and [`CPU_MARGIN_CORES`]
/// more. The model caught 97 %, without false aborts.
pub(crate) const CPU_FACTOR: f64 = 2.0;
pub(crate) const CPU_MARGIN_CORES: f64 = 0.5;
/// A change repairs an outage if its share of good work is so much above that of the stable instances. Failures are
/// quick and cheap, so the repair would look slow and busy (ADR 42).
pub(crate) const REPAIR_MARGIN: f64 = 0.2;
/// With this share of 4xx responses, the stable instances may have a scanner instead of an outage. That must not excuse
/// the cohort.
pub(crate) const SCANNED_SHARE_MIN: f64 = 0.2;

/// The recent work that is compared. It grows where it has too few events.
pub(crate) const WINDOW: Duration = Duration::from_secs(30);
/// It grows up to this length. A service that has too few events even then is untested.
pub(crate) const WINDOW_MAX: Duration = Duration::from_mins(10);
/// It shows harm that has begun only just before the end of the bake.
pub(crate) const SHORT_WINDOW: Duration = Duration::from_secs(6);
/// Reports that follow each other more quickly are added up, which bounds the samples in a window.
pub(crate) const SAMPLE_MIN_MS: u64 = 4_000;
/// Without new reports, the measures are compared at this interval, and not in every decision.
pub(crate) const COMPARISON_INTERVAL: Duration = Duration::from_secs(5);
/// So many instances of the cohort speak for all of it, and so many stable ones for the rest. This bounds the cost of a
/// comparison.
pub(crate) const MEASURED_INSTANCES_MAX: usize = 200;
/// The id of a recycled worker returns within this time, so its window is kept.
pub(crate) const RESTART_TIME: Duration = Duration::from_secs(5);
/// Open work that began this long before the admission of its instance is not the change's.
pub(crate) const EARLIER_WORK_LEAD: Duration = Duration::from_secs(5);

/// The past of an instance is the work of one to two such periods, so it never starts from nothing.
pub(crate) const PERIOD_MS: u64 = 120_000;
/// With little work, a period lasts until it has enough events, but no longer than this.
pub(crate) const PERIOD_MAX_MS: u64 = 600_000;
/// A shorter past is no reference.
pub(crate) const PAST_MIN_MS: u64 = 10_000;
/// The latest work is that of at least this time, because reports can follow each other at once.
pub(crate) const LATEST_MIN_MS: u64 = 4_000;
/// An aborted change still harms an instance if its error rate exceeds the earlier one times this, plus
/// [`HARM_MARGIN`]. Its errors would excuse a second attempt at that change.
pub(crate) const HARM_FACTOR: f64 = 2.0;
pub(crate) const HARM_MARGIN: f64 = 0.05;
