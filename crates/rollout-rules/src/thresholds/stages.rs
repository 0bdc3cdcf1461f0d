//! How a cohort is filled, and how long a stage waits for reports and metric checks.

use std::time::Duration;

/// Maximum number of service groups in one environment, besides the pool of the smallest ones. Each wave replicates the
/// baseline of every service group.
pub(crate) const GROUPS_MAX: usize = 100;
/// An instance that has shut down keeps its place for this long, but for at most a quarter of the timeout, because it
/// may restart under the same id.
pub(crate) const PLACE_KEPT_FOR: Duration = Duration::from_secs(5);
/// For this long after its admission, an unhealthy instance that still serves may keep others waiting. It may never
/// answer.
pub(crate) const UNHEALTHY_SWITCH_TIME: Duration = Duration::from_mins(1);
/// For this long, the leader remembers that it has removed an instance from the cohort. Nodes forget a silent instance
/// after the same time.
pub(crate) const REMOVAL_MEMORY: Duration = Duration::from_hours(1);

/// A small wave waits for this long after the previous one, because each wave is a command in the cluster's log.
pub(crate) const SMALL_WAVE_PAUSE: Duration = Duration::from_secs(5);
/// The pause after the cluster has refused a step, which each of the leader's decisions would otherwise propose again.
pub(crate) const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The time in which a report reaches the leader from another node. A new leader waits for it before its first step.
pub(crate) const REPORT_TRANSIT_TIME: Duration = Duration::from_millis(200);
/// A running instance reports within this time after an election, a restart of the nodes, or the loss of its node.
pub(crate) const READER_WAIT: Duration = Duration::from_mins(1);
/// Wall clocks that differ by no more count as equal, because correcting the start of a stage costs a step.
pub(crate) const CLOCK_TOLERANCE: Duration = Duration::from_secs(1);

/// For this long after the bake, a missing report is normal, and does not start the timeout. The reply to each report
/// asks for the next one in time.
pub(crate) const REPORT_DELAY: Duration = Duration::from_secs(3);
/// The same for a client that may not report early when it is asked to, and so reports only every 15 seconds.
pub(crate) const OLDER_CLIENT_REPORT_DELAY: Duration = Duration::from_secs(20);
/// Where processes are recycled before a bake is over, none could complete it. This share of their usual lifetime then
/// counts as a whole bake.
pub(crate) const LIFETIME_PERCENT: u32 = 60;
/// Fewer earlier ends give no usual lifetime.
pub(crate) const LIFETIME_ENDS_MIN: u64 = 3;

/// A metric check aborts the rollout when it fails this often in a row, so that one bad measurement does not.
pub const CHECK_FAILURES_MAX: u32 = 3;
/// A check holds the stage while at least one in so many of its measurements has failed. A check that keeps alternating
/// would otherwise pass.
pub(crate) const MEASUREMENTS_PER_FAILURE: u32 = 3;
