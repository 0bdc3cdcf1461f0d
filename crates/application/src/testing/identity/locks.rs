//! The rights version and the locked users.

use super::MemoryIdentityStore;
use super::tables::Tables;
use crate::ports::identity::{
    IdentityError, LockStore, LockSummary, LostRightsChanges, User, UserLockStatus, UserStatus,
};
use async_trait::async_trait;
use domain::{RightsVersion, Timestamp, UserId};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Default)]
pub(super) struct LockTables {
    version: RightsVersion,
    users: BTreeSet<UserId>,
    older_at: Option<Timestamp>,
    lost_record: u64,
}

impl Tables {
    fn locked_users(&self) -> impl Iterator<Item = &User> {
        let users = self.locks.users.iter().filter_map(|id| self.user(id).ok());
        users.filter(|user| user.status == UserStatus::Active)
    }
}

#[async_trait]
impl LockStore for MemoryIdentityStore {
    async fn lock_status(&self, user: Option<&UserId>) -> Result<UserLockStatus, IdentityError> {
        self.read(|tables| UserLockStatus {
            version: tables.locks.version,
            is_locked: user.is_some_and(|user| tables.locks.users.contains(user)),
        })
    }

    async fn advance(&self, known: RightsVersion) -> Result<Option<RightsVersion>, IdentityError> {
        self.change(|tables| {
            if tables.locks.version < known {
                return Ok(None);
            }
            tables.locks.version = tables.locks.version.next();
            Ok(Some(tables.locks.version))
        })
    }

    async fn lock(&self, lost: &LostRightsChanges) -> Result<Option<Vec<UserId>>, IdentityError> {
        self.change(|tables| {
            if tables.locks.version != lost.from {
                return Ok(None);
            }
            let found = lost.users.iter().filter(|user| tables.users.contains_key(*user));
            let found: Vec<UserId> = found.cloned().collect();
            tables.locks.users.extend(found.clone());
            tables.raise(tables.locks.users.clone());
            tables.revoke_sessions(|_| true);
            tables.invitations.clear();
            tables.locks.version = lost.to;
            tables.locks.older_at = Some(lost.at);
            Ok(Some(found))
        })
    }

    async fn note_lost_record(&self, number: u64, at: Timestamp) -> Result<bool, IdentityError> {
        self.change(|tables| {
            let is_new = tables.locks.lost_record != number;
            if is_new {
                tables.locks.lost_record = number;
                tables.locks.older_at = Some(at);
            }
            Ok(is_new)
        })
    }

    async fn locked(&self, after: Option<&UserId>, limit: u32) -> Result<Vec<User>, IdentityError> {
        self.read(|tables| {
            let later = tables.locked_users().filter(|user| after.is_none_or(|after| user.id > *after));
            later.take(limit as usize).cloned().collect()
        })
    }

    async fn summary(&self) -> Result<LockSummary, IdentityError> {
        self.read(|tables| LockSummary {
            locked: tables.locked_users().count() as u64,
            older_at: tables.locks.older_at,
        })
    }

    async fn unlock(&self, user: &UserId) -> Result<bool, IdentityError> {
        self.change(|tables| {
            let was_locked = tables.locks.users.remove(user);
            if was_locked {
                tables.revoke_sessions(|session| session.user == *user);
            }
            Ok(was_locked)
        })
    }
}
