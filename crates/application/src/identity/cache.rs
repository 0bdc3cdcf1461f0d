//! A cache of users' rights. Used when the rights in an access token are too old, or did not fit into the token.

use domain::{Epoch, Timestamp, UserId, UserRights};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;

/// Maximum number of users in the cache. `CACHED_GRANTS_MAX` limits the total number of their grants.
pub(super) const CACHED_USERS_MAX: usize = 10_000;
const CACHED_GRANTS_MAX: usize = 200_000;

/// The time at which the rights were resolved, and the rights.
type CachedRights = (Timestamp, Arc<UserRights>);

#[derive(Debug, Default)]
pub(super) struct GrantCache(Mutex<HashMap<(UserId, Epoch), CachedRights>>);

impl GrantCache {
    /// The user's cached rights, if they were resolved after `since` and belong to this token epoch.
    pub(super) fn get(&self, user: &UserId, epoch: Epoch, since: Timestamp) -> Option<Arc<UserRights>> {
        let cache = self.0.lock();
        let (found_at, user_rights) = cache.get(&(user.clone(), epoch))?;
        (*found_at > since).then(|| user_rights.clone())
    }

    /// Stores rights that were resolved at the time `at`. If the cache is full, removes entries older than `since`, and
    /// then all entries if it is still full.
    pub(super) fn put(&self, user: UserId, user_rights: Arc<UserRights>, at: Timestamp, since: Timestamp) {
        let mut cache = self.0.lock();
        let is_full = |cache: &HashMap<(UserId, Epoch), CachedRights>| {
            let grants: usize = cache.values().map(|(_, user_rights)| user_rights.grants.len()).sum();
            cache.len() >= CACHED_USERS_MAX || grants + user_rights.grants.len() > CACHED_GRANTS_MAX
        };
        if is_full(&cache) {
            cache.retain(|_, (found_at, _)| *found_at > since);
        }
        if is_full(&cache) {
            cache.clear();
        }
        cache.insert((user, user_rights.epoch), (at, user_rights));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{Grant, RoleName};

    #[test]
    fn the_cache_stays_within_its_limits() {
        let cache = GrantCache::default();
        for n in 0..=CACHED_USERS_MAX {
            let user = UserId::parse(&format!("u{n}")).expect("an id");
            cache.put(user, Arc::new(UserRights::default()), Timestamp(1), Timestamp(0));
        }
        assert!(cache.0.lock().len() <= CACHED_USERS_MAX);
        let last = UserId::parse(&format!("u{CACHED_USERS_MAX}")).expect("an id");
        assert!(cache.get(&last, Epoch(0), Timestamp(0)).is_some());
        assert!(cache.get(&last, Epoch(1), Timestamp(0)).is_none(), "resolved at another epoch");
        assert!(cache.get(&last, Epoch(0), Timestamp(1)).is_none(), "too old");
        let grant = Grant {
            role: RoleName::parse("viewer").expect("a name"),
            permissions: [].into(),
            project: None,
            environments: None,
            key_prefixes: None,
        };
        let user_rights = Arc::new(UserRights { epoch: Epoch(0), grants: vec![grant; 2000], as_of: None });
        for n in 0..101 {
            let user = UserId::parse(&format!("many{n}")).expect("an id");
            cache.put(user, user_rights.clone(), Timestamp(1), Timestamp(0));
        }
        assert_eq!(cache.0.lock().len(), 1, "the cache is emptied when it reaches its limit of grants");
    }
}
