//! When an instance counts as silent, unhealthy or a short job.

use std::time::Duration;

/// An instance that is silent for this long has missed a report, which is due every 15 seconds. It holds a stage, and
/// no new cohort counts on it.
pub const OVERDUE: Duration = Duration::from_secs(25);
/// An instance that is silent for this long is lost. That is the time of three reports.
pub const LOST_AFTER: Duration = Duration::from_secs(45);
/// An instance that is silent for this long is not expected back. A crash loop pauses for up to five minutes.
pub(crate) const GONE_AFTER: Duration = Duration::from_mins(10);
/// Longer than any pause between the starts of a crash loop, which tells a loop from a service that was scaled to zero.
pub(crate) const CRASH_LOOP_PAUSE_MAX: Duration = Duration::from_mins(6);
/// For this long, but for at most half of the timeout, an instance may turn up at a node that the leader does not hear.
/// After that, it was probably lost in the same outage.
pub(crate) const UNHEARD_NODE_WAIT: Duration = Duration::from_mins(5);

/// An instance that has been starting for this long is stuck. Until then, a health check that fails from the start
/// looks like a slow start.
pub(crate) const STUCK_AFTER: Duration = Duration::from_mins(5);
/// One crash after a shorter life than this is the start of a crash loop, whose next crash must not count against a
/// change.
pub(crate) const LOOP_LIFE_OF_ONE_CRASH: Duration = Duration::from_mins(1);
/// So are two crashes in a row, each after a shorter life than this.
pub(crate) const LOOP_LIFE_OF_TWO_CRASHES: Duration = Duration::from_mins(5);

/// An instance that still lacks an earlier change this long after the start of a rollout is stuck. It would not take
/// the candidate either.
pub(crate) const CATCH_UP_TIME: Duration = Duration::from_secs(10);
/// Among more instances, clients spread the reports of an applied change over up to [`REPORT_WAIT_MAX`].
pub(crate) const PROMPT_INSTANCES_MAX: usize = 200;
/// An instance whose report only waits must not count as stuck, because its failure would be excused.
pub(crate) const REPORT_WAIT_MAX: Duration = Duration::from_secs(10);
/// The time for a change to reach an instance, and for its report to reach the leader.
pub(crate) const ROUND_TRIP_TIME: Duration = Duration::from_secs(2);

/// A process that has run for this long is no short job, and takes part whatever its predecessors did.
pub(crate) const RUNNING_JOB_AGE_MAX: Duration = Duration::from_mins(1);
/// So does one that has run twice as long as they did, and this time.
pub(crate) const RUNNING_JOB_MARGIN: Duration = Duration::from_secs(2);
/// The first run of a job may have begun this long before the rollout. An older service that has ended only with the
/// change may be its victim.
pub(crate) const FIRST_RUN_LEAD: Duration = Duration::from_secs(10);

/// A crash this long before a rollout may be the first of a series. Older ones only raise the usual restart rate.
pub(crate) const OWN_CRASH_LEAD: Duration = Duration::from_mins(10);
