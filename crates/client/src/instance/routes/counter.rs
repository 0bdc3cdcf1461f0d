//! The table of routes with its lock and its clock.

use super::table::RouteTable;
use crate::instance::lock::locked;
use crate::instance::work::milliseconds;
#[cfg(feature = "flags")]
use arc_swap::ArcSwap;
use parking_lot::Mutex;
use std::collections::BTreeSet;
#[cfg(feature = "flags")]
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::time::Instant;

#[derive(Debug)]
pub(crate) struct RouteCounter {
    timed: Mutex<TimedRoutes>,
    watched: Box<WatchedFlags>,
}

/// What every evaluation of a flag reads. Every call writes the lock of the table, so this has cache lines of its own.
#[derive(Debug, Default)]
#[repr(align(128))]
struct WatchedFlags {
    /// Spares most calls the cost of collecting their flags.
    has_any: AtomicBool,
    #[cfg(feature = "flags")]
    keys: ArcSwap<BTreeSet<String>>,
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
        Self { timed: timed.into(), watched: Box::default() }
    }

    /// Calls a function with the table and the time. That is read under the lock, so it never runs backwards.
    pub(crate) fn with<T>(&self, function: impl FnOnce(&mut RouteTable, u64) -> T) -> T {
        let mut timed = locked(&self.timed);
        let now = timed.began_ms.saturating_add(milliseconds(timed.began.elapsed()));
        let result = function(&mut timed.table, now);
        if let Some(keys) = timed.table.changes.take_watched() {
            self.watch(keys);
        }
        result
    }

    pub(crate) fn may_watch_flags(&self) -> bool {
        self.watched.has_any.load(Ordering::Relaxed)
    }

    /// False if the flag is not watched. It takes no lock.
    #[cfg(feature = "flags")]
    pub(crate) fn may_watch(&self, flag: &str) -> bool {
        self.watched.keys.load().contains(flag)
    }

    #[cfg_attr(
        not(feature = "flags"),
        expect(clippy::needless_pass_by_value, reason = "the feature keeps the keys")
    )]
    fn watch(&self, keys: BTreeSet<String>) {
        self.watched.has_any.store(!keys.is_empty(), Ordering::Relaxed);
        #[cfg(feature = "flags")]
        self.watched.keys.store(Arc::new(keys));
    }

    /// Continues the table of another process, whose clock would show `now`.
    pub(super) fn resume(&self, table: RouteTable, now: u64) {
        self.watch(table.changes.watched());
        *locked(&self.timed) = TimedRoutes { table, began: Instant::now(), began_ms: now };
    }
}
