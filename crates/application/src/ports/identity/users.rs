//! User accounts.

use super::{ExternalIdentity, IdentityError, PasswordHash};
use async_trait::async_trait;
use domain::{Email, KeyLabel, SessionId, Timestamp, UserId};

/// Whether a user may sign in.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum UserStatus {
    /// The user may sign in.
    Active,
    /// The user may not sign in; the history and the audit still name the user.
    Deactivated,
}

/// A user account.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct User {
    /// The permanent id.
    pub id: UserId,
    /// The e-mail address; unique.
    pub email: Email,
    /// The display name.
    pub name: KeyLabel,
    /// Whether the user may sign in.
    pub status: UserStatus,
    /// Whether this user must use a second factor.
    pub second_factor_required: bool,
    pub created_at: Timestamp,
    /// The time of the last change.
    pub updated_at: Timestamp,
}

/// A user account to create.
#[derive(Clone, Debug)]
pub struct NewUser {
    pub id: UserId,
    pub email: Email,
    /// The display name.
    pub name: KeyLabel,
    /// The password; `None` if the user only signs in through an identity provider.
    pub password: Option<PasswordHash>,
    /// The user's identity at a provider, stored in the same transaction as the account. If another user already has
    /// this identity, [`UserStore::create`] fails with `Taken(ExternalIdentity)`.
    pub identity: Option<ExternalIdentity>,
    /// Whether this user must use a second factor.
    pub second_factor_required: bool,
    /// The time of creation.
    pub at: Timestamp,
}

/// A change to a user account; `None` leaves a field unchanged.
#[derive(Clone, Debug, Default)]
pub struct UserChange {
    pub email: Option<Email>,
    /// The new display name.
    pub name: Option<KeyLabel>,
    /// The new status. Deactivating ends all sessions of the user, revokes the user's open invitations and
    /// raises the user's [`Epoch`](domain::Epoch), so rights that were resolved earlier are no longer accepted.
    pub status: Option<UserStatus>,
    /// Whether this user must use a second factor. Requiring a second factor raises the user's epoch, which invalidates
    /// the user's access tokens.
    pub second_factor_required: Option<bool>,
}

/// What happens to the user's sessions when a password is stored.
#[derive(Clone, Copy, Debug)]
pub enum SessionsOnPassword<'a> {
    /// All sessions stay open, because the same password is only hashed again.
    Stay,
    /// All sessions end.
    End,
    /// All sessions end except the given session.
    EndExcept(&'a SessionId),
}

/// Stores user accounts. A change that revokes rights or sessions of a user adds the user to the outbox
/// ([`super::EpochOutbox`]) in the same transaction.
#[async_trait]
pub trait UserStore: Send + Sync {
    /// Creates a user. Fails with `Taken(Email)` if the address is in use, and with `Full` beyond
    /// [`crate::identity::USERS_MAX`].
    async fn create(&self, new: &NewUser) -> Result<User, IdentityError>;

    /// The user with this id.
    async fn get(&self, id: &UserId) -> Result<Option<User>, IdentityError>;

    /// The user with this address, and the stored password.
    async fn by_email(&self, email: &Email) -> Result<Option<(User, Option<PasswordHash>)>, IdentityError>;

    /// Returns up to `limit` users, sorted by id. If `after` is given, the list starts after that id.
    async fn list(&self, after: Option<&UserId>, limit: u32) -> Result<Vec<User>, IdentityError>;

    /// Changes a user. Fails with:
    ///
    /// - `Missing(User)` if the user does not exist.
    /// - `Taken(Email)` if another user has the new address.
    /// - `LastAdministrator` if the change would deactivate the last active platform administrator.
    async fn change(&self, id: &UserId, change: &UserChange, at: Timestamp) -> Result<User, IdentityError>;

    /// The stored password of a user.
    async fn password(&self, id: &UserId) -> Result<Option<PasswordHash>, IdentityError>;

    /// Replaces the stored password hash. `before` is the hash that the caller last read.
    ///
    /// - Returns false and changes nothing if the stored password is no longer `before`.
    /// - If sessions are ended, raises the user's epoch, which invalidates the user's access tokens.
    /// - Fails with `Missing(User)`.
    async fn set_password(
        &self,
        id: &UserId,
        before: Option<&PasswordHash>,
        password: &PasswordHash,
        sessions: SessionsOnPassword<'_>,
        at: Timestamp,
    ) -> Result<bool, IdentityError>;
}
