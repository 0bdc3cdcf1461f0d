//! The table of routes with its lock and its clock.

use super::table::RouteTable;
use crate::instance::lock::locked;
use crate::instance::work::milliseconds;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::time::Instant;

#[derive(Debug)]
pub(crate) struct RouteCounter {
    timed: Mutex<TimedRoutes>,
    /// Spares most calls the cost of collecting their flags.
    may_watch_flags: AtomicBool,
}

#[derive(Debug)]
struct TimedRoutes {
    table: RouteTable,
    began: Instant,
    /// The table's time at `began`.
    began_ms: u64,
}

impl RouteCounter {
    pub(crate) fn new() -> Self {
        let timed = TimedRoutes { table: RouteTable::default(), began: Instant::now(), began_ms: 0 };
        Self { timed: timed.into(), may_watch_flags: false.into() }
    }

    /// Calls a function with the table and the time. That is read under the lock, so it never runs backwards.
    pub(crate) fn with<T>(&self, function: impl FnOnce(&mut RouteTable, u64) -> T) -> T {
        let mut timed = locked(&self.timed);
        let now = timed.began_ms.saturating_add(milliseconds(timed.began.elapsed()));
        let result = function(&mut timed.table, now);
        self.may_watch_flags.store(timed.table.changes.may_watch_flags(), Ordering::Relaxed);
        result
    }

    pub(crate) fn may_watch_flags(&self) -> bool {
        self.may_watch_flags.load(Ordering::Relaxed)
    }

    /// Continues the table of another process, whose clock would show `now`.
    pub(super) fn resume(&self, table: RouteTable, now: u64) {
        self.may_watch_flags.store(table.changes.may_watch_flags(), Ordering::Relaxed);
        *locked(&self.timed) = TimedRoutes { table, began: Instant::now(), began_ms: now };
    }
}
