//! The rights version of the identity database, and the users who are locked because the database lacks their changes.

use super::{IdentityError, User};
use async_trait::async_trait;
use domain::{RightsVersion, Timestamp, UserId};

/// The version of the database and the lock of one user, from one snapshot of the database.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct UserLockStatus {
    pub version: RightsVersion,
    pub is_locked: bool,
}

/// The changes of rights that a database lacks.
#[derive(Clone, Debug)]
pub struct LostRightsChanges {
    /// The version of the database.
    pub from: RightsVersion,
    /// The version of the replicated state.
    pub to: RightsVersion,
    /// The users whose rights changed in between.
    pub users: Vec<UserId>,
    /// The time at which this was noticed.
    pub at: Timestamp,
}

/// What an operator needs to know of the locks.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct LockSummary {
    /// The number of active users who are locked.
    pub locked: u64,
    /// The last time that the database was found to be older than the cluster.
    pub older_at: Option<Timestamp>,
}

/// Stores the rights version and the locks. Each method is one transaction.
#[async_trait]
pub trait LockStore: Send + Sync {
    /// The version of the database, and whether the user is locked.
    async fn lock_status(&self, user: Option<&UserId>) -> Result<UserLockStatus, IdentityError>;

    /// Raises the version by one and returns it. Changes nothing and returns `None` if the version is below `known`.
    async fn advance(&self, known: RightsVersion) -> Result<Option<RightsVersion>, IdentityError>;

    /// Locks the users and adds them to the epoch outbox, ends all sessions, revokes all invitations, and sets the
    /// version to `lost.to`. Returns those of the users that exist. Changes nothing and returns `None` if the version is
    /// not `lost.from`.
    async fn lock(&self, lost: &LostRightsChanges) -> Result<Option<Vec<UserId>>, IdentityError>;

    /// Stores that the audit log lacks the record `number`. False if that is stored already.
    async fn note_lost_record(&self, number: u64, at: Timestamp) -> Result<bool, IdentityError>;

    /// Up to `limit` active users who are locked, sorted by id, after the id `after`.
    async fn locked(&self, after: Option<&UserId>, limit: u32) -> Result<Vec<User>, IdentityError>;

    async fn summary(&self) -> Result<LockSummary, IdentityError>;

    /// Removes the lock of a user, and ends the user's sessions. False if the user was not locked.
    async fn unlock(&self, user: &UserId) -> Result<bool, IdentityError>;
}
