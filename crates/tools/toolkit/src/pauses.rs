//! The pauses between attempts.

use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use std::time::Duration;

/// Pauses that double from `min` to `max`, without jitter. The iterator never ends.
pub fn doubling(min: Duration, max: Duration) -> ExponentialBackoff {
    ExponentialBuilder::new().with_min_delay(min).with_max_delay(max).without_max_times().build()
}

/// `min`, doubled so many times, but at most `max`.
pub fn doubled(min: Duration, max: Duration, times: u32) -> Duration {
    // The count may be huge, and 64 steps reach any maximum.
    doubling(min, max).nth(times.min(64) as usize).unwrap_or(max)
}
