//! The wall clock and the steady clock.

use domain::Timestamp;
use std::time::Duration;

pub trait Clock: Send + Sync {
    /// The wall clock. Only for stamping commands and checking expiry, never for ordering.
    fn now(&self) -> Timestamp;

    /// The time since an arbitrary start, for measuring ages. A clock whose [`Self::now`] can jump must override it.
    fn steady(&self) -> Duration {
        Duration::from_millis(u64::try_from(self.now().0).unwrap_or_default())
    }
}
