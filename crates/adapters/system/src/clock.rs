//! The clocks of the operating system.

use application::ports::Clock;
use domain::Timestamp;
use std::sync::OnceLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::Instant;

/// The clocks of the operating system.
#[derive(Clone, Copy, Debug, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> Timestamp {
        #[expect(clippy::disallowed_methods, reason = "only this adapter may read the wall clock")]
        let now = SystemTime::now();
        // A clock before 1970 reads as 1970.
        let since = now.duration_since(UNIX_EPOCH).unwrap_or_default();
        Timestamp(i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
    }

    fn steady(&self) -> Duration {
        static START: OnceLock<Instant> = OnceLock::new();
        START.get_or_init(Instant::now).elapsed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_is_in_milliseconds_since_1970() {
        let now = SystemClock.now();
        assert!(now > Timestamp(1_700_000_000_000), "{now:?} is before 2024");
        assert!(now < Timestamp(4_102_444_800_000), "{now:?} is after 2099");
    }
}
