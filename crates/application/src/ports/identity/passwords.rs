//! Hashing and checking passwords.

use async_trait::async_trait;
use secrecy::SecretString;
use std::fmt;

/// A stored password hash. One string holds the scheme, cost, salt, digest and pepper id.
#[derive(Clone, Eq, PartialEq)]
pub struct PasswordHash(pub String);

impl fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PasswordHash")
    }
}

/// The result of checking a password.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum PasswordVerdict {
    /// The password is right, and its hash is up to date.
    Right,
    /// The password is right, but its hash uses outdated parameters: hash the password again.
    RightButOld,
    /// The password is wrong.
    Wrong,
}

/// The reason why a password was not hashed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum PasswordError {
    /// The queue of the hasher is full; nothing was done.
    #[error("too many sign-ins at once")]
    Busy,
}

/// Hashes and checks passwords. Deliberately slow, and limited to a few threads.
#[async_trait]
pub trait PasswordHasher: Send + Sync {
    /// Hashes a password for storage.
    async fn hash(&self, password: &SecretString) -> Result<PasswordHash, PasswordError>;

    /// Checks a password. Without a stored hash (unknown user, or no password) the check takes just as long and returns
    /// [`PasswordVerdict::Wrong`].
    async fn check(
        &self,
        password: &SecretString,
        stored_hash: Option<&PasswordHash>,
    ) -> Result<PasswordVerdict, PasswordError>;

    /// Whether this node lacks the pepper of a hash. If so, [`Self::check`] calls every password wrong.
    fn lacks_pepper(&self, stored_hash: &PasswordHash) -> bool;
}

/// The reason why a new password is not acceptable.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum PasswordFault {
    /// The password has too few code points.
    #[error("the password must have at least {min} characters")]
    TooShort {
        /// The minimum length, in code points.
        min: usize,
    },
    /// The password has too many code points.
    #[error("the password must have at most {max} characters")]
    TooLong {
        /// The maximum length, in code points.
        max: usize,
    },
    /// The password is in a list of common passwords.
    #[error("the password is common or easily guessed; combine several unrelated words")]
    Common,
    /// The password consists mostly of a name: the user's or the service's.
    #[error("the password is too similar to the user's name, the e-mail address or the service name")]
    Personal,
}

impl PasswordFault {
    /// A stable machine-readable code.
    pub fn code(self) -> &'static str {
        match self {
            Self::TooShort { .. } => "password_too_short",
            Self::TooLong { .. } => "password_too_long",
            Self::Common => "password_common",
            Self::Personal => "password_personal",
        }
    }
}

/// Checks new passwords (NIST SP 800-63B-4 section 3.1.1.2): by length and a blocklist, with no composition rules. Pure
/// computation.
pub trait PasswordRules: Send + Sync {
    /// Checks a new password. It must have `min` to `max` code points and must not be derived from `context`:
    /// the user's address and name. The name of the service is always checked.
    fn acceptable(
        &self,
        password: &SecretString,
        context: &[&str],
        min: usize,
        max: usize,
    ) -> Result<(), PasswordFault>;
}
