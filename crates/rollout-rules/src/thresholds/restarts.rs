//! When crashes and shutdowns are the change's, and how often a cohort may be replaced.

use std::time::Duration;

/// Ends are unusual if the usual rate would cause as many with at most this chance. With only the threshold of the
/// abort, one deploy in the last hour would excuse the restarts by a liveness probe (ADR 37).
pub(crate) const UNUSUAL_CHANCE: f64 = 0.05;
/// With at most this chance they are unexplained, and can abort the rollout. With this chance and [`RATE_MARGIN`], a
/// model of one service group stopped all of 4,800 harmful changes in the first stage, and aborted 3 of 960 harmless
/// ones.
pub(crate) const UNEXPLAINED_CHANCE: f64 = 0.001;
/// The measured rate is multiplied by this, because it is an estimate.
pub(crate) const RATE_MARGIN: f64 = 2.0;
/// For the earlier rate of crashes, each instance counts as observed for at least this long. So one crash in a fleet
/// that has just started excuses little.
pub(crate) const OBSERVED_PER_INSTANCE_MIN: Duration = Duration::from_mins(5);
/// The past in which the usual rate is measured. It is a little less than the hour for which nodes remember instances.
pub(crate) const KNOWN_PAST: Duration = Duration::from_secs(3500);
/// In a long stage, only the ends of this last time count, so that a burst stands out.
pub(crate) const COUNTED_TIME_MIN: Duration = Duration::from_mins(10);
/// Or those of so many bakes, if that is longer.
pub(crate) const COUNTED_BAKES: u32 = 2;
/// With so many ends in the cohort, usual or not, its processes come and go all the time. One of them is then always
/// starting, and the stage does not wait for it.
pub(crate) const CONSTANT_TURNOVER_ENDS: usize = 3;

/// A restart loop has at least so many shutdowns: one of a first process, and the repetitions.
pub(crate) const LOOP_SHUTDOWNS_MIN: usize = 3;
/// So many of them must have stopped successors. A deploy stops each process only once, and a scale-in starts no
/// successors.
pub(crate) const LOOP_REPETITIONS_MIN: usize = 2;
/// Shutdowns that are only unusual are a loop too, once they have replaced the whole service group this often. A guard
/// needs this, because it cannot bake again.
pub(crate) const LOOP_GENERATIONS: usize = 5;
/// A successor is a part of a loop if it ends within so many bakes and [`PROBE_DELAY`].
pub(crate) const LOOP_BAKES: u32 = 2;
/// The time that a liveness probe needs to act.
pub(crate) const PROBE_DELAY: Duration = Duration::from_mins(1);
/// A process that began this long before another one ended may be its successor.
pub(crate) const SUCCESSOR_OVERLAP: Duration = Duration::from_secs(2);
/// A process that began in this stage may be a successor for this long. A vacant place waits for it, because its fate
/// tells a deploy from a restart loop.
pub(crate) const SUCCESSOR_AGE_MAX: Duration = Duration::from_secs(90);
/// For this long, a repeated bake waits for the successor of an instance that is leaving, because the successor must
/// bake too.
pub(crate) const SUCCESSOR_WAIT: Duration = Duration::from_secs(40);
/// If no new process appears this long after a shutdown, it was a scale-in.
pub(crate) const SCALE_IN_CERTAIN_AFTER: Duration = Duration::from_secs(15);
/// A shutdown this soon after the bake may still come from a hang within it. Servers and probes commonly end a hung
/// process after this time (ADR 42).
pub(crate) const HANG_DETECTION_TIME: Duration = Duration::from_secs(30);

/// A bake that begins again this often can abort the rollout. The timeout does not run during a bake, so the stage
/// would never end.
pub(crate) const REPETITIONS_MAX: u32 = 4;
/// A stage may replace so many instances for each place. This bounds how far a change that ends its processes can walk
/// through a service.
pub(crate) const REPLACEMENTS_PER_PLACE: usize = 2;
/// It may replace so many more, whatever its size.
pub(crate) const EXTRA_REPLACEMENTS: usize = 3;
/// So many unexplained shutdowns stop the admissions, because a crash can look like a shutdown. In a model, the rule
/// `repeated_exits` caught every such crash outside deploys, and scale-ins and lost instances aborted at most 1.3 % of
/// rollouts.
pub(crate) const EXITS_MIN: usize = 2;
/// A scale-in or a deploy is over once no stable instance has left for this long.
pub(crate) const QUIET_TIME: Duration = Duration::from_mins(1);
/// The longest wait for that, because some fleets are never quiet.
pub(crate) const QUIET_WAIT_MAX: Duration = Duration::from_mins(10);
