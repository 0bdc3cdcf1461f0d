//! Second factors: time-based one-time passwords (RFC 6238), and recovery codes for a lost device.

use super::IdentityError;
use async_trait::async_trait;
use domain::{Digest, SessionId, Timestamp, UserId};
use secrecy::SecretString;

/// The stored second factor of a user.
#[derive(Clone, Debug)]
pub struct SecondFactor {
    /// The shared secret, sealed (encrypted) with the cluster key. Empty if the user has only security keys.
    pub sealed: Vec<u8>,
    /// Whether the user has confirmed the second factor with a code.
    pub confirmed: bool,
    /// The latest time step whose code was used. Codes of this and earlier steps are refused.
    pub last_step: Option<i64>,
    /// The number of unused recovery codes.
    pub recovery_left: u32,
}

/// Stores second factors. Confirming or removing one raises the user's epoch, which invalidates the user's access
/// tokens.
#[async_trait]
pub trait SecondFactorStore: Send + Sync {
    /// The second factor of a user.
    async fn get(&self, user: &UserId) -> Result<Option<SecondFactor>, IdentityError>;

    /// Whether the user must have a second factor. A second factor can be required by the account, or by an
    /// organisation in which the user has a role (directly, through a group, or in one of its projects). False for
    /// unknown users.
    async fn is_required(&self, user: &UserId) -> Result<bool, IdentityError>;

    /// Stores a new, unconfirmed secret and replaces an earlier unconfirmed secret. Fails with `Taken(SecondFactor)` if
    /// the user has a confirmed second factor.
    async fn begin(&self, user: &UserId, sealed: &[u8], at: Timestamp) -> Result<(), IdentityError>;

    /// Confirms the second factor, in one transaction: marks the code of `step` as used, stores the digests
    /// of the recovery codes, and ends all sessions of the user except `keep`. False if there is nothing to
    /// confirm.
    async fn confirm(
        &self,
        user: &UserId,
        step: i64,
        recovery: &[Digest],
        keep: Option<&SessionId>,
    ) -> Result<bool, IdentityError>;

    /// Marks the code of `step` as used. False if the code of this or a later step was already used; if several calls
    /// race, exactly one succeeds.
    async fn use_step(&self, user: &UserId, step: i64) -> Result<bool, IdentityError>;

    /// Consumes a recovery code. False if it does not exist; if several calls race, exactly one succeeds.
    async fn use_recovery(&self, user: &UserId, code: &Digest) -> Result<bool, IdentityError>;

    /// Replaces the recovery codes of a user. Fails with `Missing(SecondFactor)`.
    async fn set_recovery(&self, user: &UserId, recovery: &[Digest]) -> Result<(), IdentityError>;

    /// Removes the second factor; false if there was none.
    async fn remove(&self, user: &UserId) -> Result<bool, IdentityError>;
}

/// A new shared secret.
#[derive(Clone, Debug)]
pub struct TotpSecret {
    /// The sealed secret, for storage.
    pub sealed: Vec<u8>,
    /// The secret in base32, for manual entry.
    pub base32: SecretString,
    /// The `otpauth:` URI for an authenticator.
    pub uri: SecretString,
}

/// Generates secrets and checks codes. Pure computation.
pub trait Totp: Send + Sync {
    /// Generates a secret for the user. Authenticator apps label the secret with `account`. The secret is encrypted
    /// (sealed) so that it works only for this user.
    fn generate(&self, user: &UserId, account: &str) -> TotpSecret;

    /// Checks a code and returns its time step. The step may differ by at most one from the step of the time `at`.
    /// `None` if the code is wrong or the secret was not sealed for this user.
    fn check(&self, user: &UserId, sealed: &[u8], code: &str, at: Timestamp) -> Option<i64>;

    /// Whether this node can decrypt the secret. If not, [`Self::check`] refuses every code.
    fn can_open(&self, user: &UserId, sealed: &[u8]) -> bool;

    /// The same secret, sealed with the current cluster key; `None` if it cannot be decrypted.
    fn reseal(&self, user: &UserId, sealed: &[u8]) -> Option<Vec<u8>>;
}
