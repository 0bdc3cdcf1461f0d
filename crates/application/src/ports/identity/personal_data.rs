//! The personal data of users: the values whose digests are in the audit, their export and their erasure.

use super::IdentityError;
use async_trait::async_trait;
use domain::{Digest, Email, KeyLabel, Timestamp, UserId};

/// A value that the audit knows only by its digest.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PersonalValue {
    /// The id of a user, or an invited e-mail address.
    pub owner: String,
    pub salt: Digest,
    pub value: String,
    /// The time of the newest record that refers to the value.
    pub used_at: Timestamp,
}

impl PersonalValue {
    pub fn digest(&self) -> Digest {
        Digest::of(&[&[2], &self.salt.0, self.value.as_bytes()])
    }
}

/// Something that is stored about a user. Never a secret or its hash.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PersonalFact {
    pub kind: String,
    pub value: String,
    pub at: Option<Timestamp>,
}

/// What is left of an account after its erasure.
#[derive(Clone, Debug)]
pub struct ErasedAccount {
    pub id: UserId,
    pub email: Email,
    pub name: KeyLabel,
    pub at: Timestamp,
}

/// Stores personal values, and finds and erases the data of a user in all stores.
#[async_trait]
pub trait PersonalDataStore: Send + Sync {
    /// Stores values, or advances their `used_at`. Skips those of erased users.
    async fn keep_values(&self, values: &[PersonalValue]) -> Result<(), IdentityError>;

    /// The values that are stored under these digests, each with that digest. They are not verified.
    async fn values(&self, digests: &[Digest]) -> Result<Vec<(Digest, PersonalValue)>, IdentityError>;

    /// The value whose owner is this invited address.
    async fn invited(&self, email: &str) -> Result<Option<PersonalValue>, IdentityError>;

    /// What is stored about a user besides the account and the audit records.
    async fn facts(&self, user: &UserId) -> Result<Vec<PersonalFact>, IdentityError>;

    /// Replaces and deactivates the account, deletes its facts and raises its epoch, in one transaction. Fails with
    /// `Missing(User)`, `Taken(Email)` or `LastAdministrator`.
    async fn erase(&self, account: &ErasedAccount) -> Result<(), IdentityError>;

    async fn is_erased(&self, user: &UserId) -> Result<bool, IdentityError>;
}
