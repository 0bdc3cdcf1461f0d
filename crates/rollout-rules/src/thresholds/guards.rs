//! Guards beside other changes, and guards that have tested nothing.

use std::time::Duration;

/// After another change was taken back, a guard leaves its instances alone for this long. That is the time of two reports,
/// in which health checks pass again, and the last failures are reported.
pub(crate) const RECOVERY_TIME: Duration = Duration::from_secs(30);
/// The guard then judges for at least this long, in which a signal can fail.
pub(crate) const FRESH_JUDGEMENT_TIME: Duration = Duration::from_mins(1);
/// A guard that fails waits for this long to see whether a newer one fails too. Their windows do not close together.
pub(crate) const NEWER_GUARD_WAIT: Duration = Duration::from_secs(10);

/// Readers that together finished so much work in a second before the change are busy, and their idleness is no chance.
pub(crate) const BUSY_EVENTS_PER_SECOND: f64 = 1.0;
/// Busy readers have no work any more if none has reported any for this long.
pub(crate) const IDLE_AFTER: Duration = Duration::from_secs(30);

/// A guard that watches again judges what has happened since the first start, but at most this far back.
pub(crate) const START_LOOKBACK: Duration = Duration::from_mins(2);
/// A process has tested a value for the start once it has run for this long, or for half of a shorter guard.
pub(crate) const TESTED_RUN: Duration = Duration::from_mins(1);
