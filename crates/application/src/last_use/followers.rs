//! The watches whose keys no report names. A watch can stay open for days without a request, so each day's use is
//! noted for it.
//!
//! An instance names its keys itself, but only with a routine report or at its goodbye. So its watch counts after all
//! if its reports do not arrive, or if it is a short job that ends without a word.

use crate::ports::identity::{ConfigUseKind, UseDay};
use domain::{EnvironmentId, KeyFilter, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

/// An instance has this long from the start of a watch to name its keys, in milliseconds.
const NAMING_MS: i64 = 90_000;

/// Whether a watcher's instance has had the occasion to name its keys.
pub(super) type HasNamedKeys = Box<dyn Fn() -> bool + Send + Sync>;

#[derive(Clone, Default)]
pub(super) struct UseFollowers(Arc<Mutex<FollowerTable>>);

#[derive(Default)]
struct FollowerTable {
    next: u64,
    followers: BTreeMap<u64, UseFollower>,
}

pub(super) struct UseFollower {
    pub(super) environment: EnvironmentId,
    pub(super) filter: Arc<KeyFilter>,
    pub(super) opened_at: Timestamp,
    pub(super) is_open: bool,
    /// `None` if the watcher is no instance.
    pub(super) has_named_keys: Option<HasNamedKeys>,
    pub(super) noted: Option<UseDay>,
}

/// Keeps a watch's keys in use until it is dropped.
pub(crate) struct FollowedKeys {
    followers: UseFollowers,
    number: u64,
}

impl UseFollowers {
    pub(super) fn add(&self, follower: UseFollower) -> FollowedKeys {
        let mut table = self.table();
        table.next += 1;
        let number = table.next;
        table.followers.insert(number, follower);
        FollowedKeys { followers: self.clone(), number }
    }

    /// The filters that have not been noted today, each with how its exact keys count.
    pub(super) fn take_due(&self, now: Timestamp) -> Vec<(EnvironmentId, ConfigUseKind, Arc<KeyFilter>)> {
        let today = Some(UseDay::of(now));
        let mut due = Vec::new();
        self.table().followers.retain(|_, follower| {
            let kind = match &follower.has_named_keys {
                Some(has_named_keys) if has_named_keys() => return false,
                Some(_) if now.0 - follower.opened_at.0 < NAMING_MS => return true,
                Some(_) => ConfigUseKind::Followed,
                None => ConfigUseKind::Used,
            };
            if follower.noted != today {
                follower.noted = today;
                due.push((follower.environment.clone(), kind, follower.filter.clone()));
            }
            follower.is_open
        });
        due
    }

    fn table(&self) -> MutexGuard<'_, FollowerTable> {
        self.0.lock()
    }
}

impl Drop for FollowedKeys {
    fn drop(&mut self) {
        /// No save runs while the database is down, so only so many ended watches wait for one.
        const WAITING_MAX: usize = 200_000;

        let mut table = self.followers.table();
        let has_room = table.followers.len() < WAITING_MAX;
        match table.followers.get_mut(&self.number) {
            Some(follower) if follower.has_named_keys.is_some() && has_room => follower.is_open = false,
            _ => drop(table.followers.remove(&self.number)),
        }
    }
}

impl fmt::Debug for FollowedKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FollowedKeys").finish_non_exhaustive()
    }
}
