//! Instants on the steady clock of a node. Unlike the wall clock, it never jumps.

use serde::{Deserialize, Serialize};
use std::ops::{Add, Sub};
use std::time::Duration;

/// An instant, in microseconds since the start of a node. Other nodes tell of earlier ones, which are negative.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(transparent)]
pub struct SteadyTime(i64);

/// What converts the instants of one node to those of another.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct ClockOffset(i64);

impl SteadyTime {
    pub const START: Self = Self(0);
    pub const NEVER: Self = Self(i64::MAX);

    /// Zero if `earlier` is in fact later.
    pub fn since(self, earlier: Self) -> Duration {
        self.checked_since(earlier).unwrap_or_default()
    }

    pub fn checked_since(self, earlier: Self) -> Option<Duration> {
        (self.0 >= earlier.0).then(|| Duration::from_micros(self.0.abs_diff(earlier.0)))
    }

    pub fn as_millis(self) -> i64 {
        self.0 / 1000
    }
}

impl ClockOffset {
    /// The offset that turns `theirs` into `ours`.
    pub fn between(theirs: SteadyTime, ours: SteadyTime) -> Self {
        Self(ours.0.saturating_sub(theirs.0))
    }

    pub fn convert(self, theirs: SteadyTime) -> SteadyTime {
        SteadyTime(theirs.0.saturating_add(self.0))
    }
}

impl Add<Duration> for SteadyTime {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0.saturating_add(micros(duration)))
    }
}

impl Sub<Duration> for SteadyTime {
    type Output = Self;

    fn sub(self, duration: Duration) -> Self {
        Self(self.0.saturating_sub(micros(duration)))
    }
}

/// A duration of a plan.
pub(crate) fn seconds(number: u32) -> Duration {
    Duration::from_secs(number.into())
}

fn micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX)
}
