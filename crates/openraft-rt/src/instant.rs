//! The monotonic clock of a runtime.

use std::ops::{Add, AddAssign, Sub, SubAssign};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::time::Duration;

/// A reading of the clock.
pub trait Instant
where
    Self: Copy + Ord + std::fmt::Debug + Send + Sync + Unpin + UnwindSafe + RefUnwindSafe + 'static,
    Self: Add<Duration, Output = Self> + AddAssign<Duration>,
    Self: Sub<Duration, Output = Self> + SubAssign<Duration> + Sub<Self, Output = Duration>,
{
    fn now() -> Self;

    /// Zero for an instant in the future.
    fn elapsed(&self) -> Duration {
        Self::now().saturating_duration_since(*self)
    }

    /// Zero if `earlier` is later.
    fn saturating_duration_since(&self, earlier: Self) -> Duration {
        earlier.max(*self) - earlier
    }
}

/// For openraft's unit tests.
impl Instant for std::time::Instant {
    #[expect(clippy::disallowed_methods, reason = "this is the system's clock")]
    fn now() -> Self {
        Self::now()
    }
}
