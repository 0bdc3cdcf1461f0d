//! The CPU time of an application.

use std::fmt;
use std::time::Duration;

type CpuSource = Box<dyn Fn() -> Option<Duration> + Send>;

/// Counts from its first reading, and never runs backwards.
pub(super) struct CpuClock {
    source: CpuSource,
    first: Option<Duration>,
    used: Duration,
}

impl CpuClock {
    pub(super) fn start(source: CpuSource) -> Self {
        Self { first: source(), source, used: Duration::ZERO }
    }

    pub(super) fn read(&mut self) -> Option<Duration> {
        let total = (self.source)()?;
        let first = *self.first.get_or_insert(total);
        self.used = self.used.max(total.saturating_sub(first));
        Some(self.used)
    }
}

impl fmt::Debug for CpuClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CpuClock").field("used", &self.used).finish_non_exhaustive()
    }
}

#[cfg(unix)]
pub(super) fn of_this_process() -> Option<Duration> {
    use nix::sys::resource::{UsageWho, getrusage};
    use nix::sys::time::TimeValLike as _;

    let usage = getrusage(UsageWho::RUSAGE_SELF).ok()?;
    let total = usage.user_time() + usage.system_time();
    Some(Duration::from_micros(total.num_microseconds().unsigned_abs()))
}

#[cfg(not(unix))]
pub(super) fn of_this_process() -> Option<Duration> {
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::RefCell;

    #[test]
    fn a_process_that_a_reading_misses_causes_neither_a_fall_nor_a_jump() {
        let readings = RefCell::new([100, 150, 20, 160].map(Duration::from_secs).into_iter());
        let mut clock = CpuClock::start(Box::new(move || readings.borrow_mut().next()));
        let used: Vec<u64> = std::iter::from_fn(|| clock.read()).map(|used| used.as_secs()).collect();
        assert_eq!(used, [50, 50, 60]);
    }
}
