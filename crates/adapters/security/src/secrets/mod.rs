//! The secrets of a cluster: signing keys, peppers, and cluster keys.
//!
//! - Every node has the same secrets, from files or environment values.
//! - There may be several secrets of each kind; the last one is the newest.
//! - The error for a weak secret names the setting and the violated rule, never the value.

mod create;
mod held;
mod keys;
mod signing;
mod source;
mod strength;

pub use create::{create_secrets, new_secrets, new_signing_key, new_symmetric_key};
pub use keys::{ClusterKeys, Peppers};
pub use signing::{SigningKey, SigningKeys};
pub use source::{SecretFrom, SecretSource, SecretSources};

pub(crate) use keys::{ClusterKey, Pepper, hmac_sha256};
pub(crate) use strength::decode as decode_key;

use application::ports::HeldKey;

/// Maximum number of keys of one kind.
pub const KEYS_MAX: usize = 16;
/// Minimum length of a symmetric key, in bytes.
pub const KEY_BYTES_MIN: usize = 32;
/// Maximum size of a secret file, in bytes.
pub const SECRET_BYTES_MAX: u64 = 16 * 1024;

/// The rule that a secret breaks.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum SecretRule {
    /// No secret of this kind is configured.
    #[error("is missing")]
    Missing,
    /// There are more than `KEYS_MAX` keys of this kind.
    #[error("has more than 16 keys")]
    TooMany,
    /// The file is larger than `SECRET_BYTES_MAX`.
    #[error("must be text of at most 16 KiB")]
    NotText,
    /// The text begins with the byte order mark of UTF-8.
    #[error("begins with a byte order mark: save it as UTF-8 without one")]
    ByteOrderMark,
    /// The bytes are not UTF-8, or one of them is zero.
    #[error("is not UTF-8 text: save it as UTF-8 without a byte order mark")]
    NotUtf8,
    /// Not hexadecimal digits or base64.
    #[error("must be base64- or hex-encoded random bytes; create it with `openssl rand -base64 32`")]
    NotEncoded,
    /// Fewer than `KEY_BYTES_MIN` bytes.
    #[error("must hold at least 32 bytes")]
    TooShort,
    /// The bytes do not look random.
    #[error("does not look random; create it with `openssl rand -base64 32`")]
    Weak,
    /// The file is world-readable or world-writable.
    #[error("must not be accessible to other users: run `chmod o= FILE`")]
    Exposed,
    /// Not a PKCS#8 Ed25519 key in PEM.
    #[error("must be an Ed25519 key (PKCS#8 in PEM); create it with `openssl genpkey -algorithm ed25519`")]
    NotEd25519,
    /// Two secrets have the same id or the same value.
    #[error("is defined twice")]
    Twice,
    /// An id is listed as in use, but no secret has that id.
    #[error("names {0:?}, which is not one of the secrets")]
    UnknownId(String),
    /// The id is not 1 to 32 letters, digits, `-` and `_`.
    #[error("has an id that is not 1 to 32 letters, digits, `-` and `_`")]
    BadId,
}

impl SecretRule {
    /// The rule that an invisible character in the text of a secret breaks, if any.
    pub fn of_encoding(text: &str) -> Option<Self> {
        let has_mark = text.starts_with('\u{feff}');
        has_mark.then_some(Self::ByteOrderMark).or(text.contains('\0').then_some(Self::NotUtf8))
    }
}

/// Why a secret cannot be used. Names the setting, never the value.
#[derive(Debug, thiserror::Error)]
pub enum SecretFault {
    /// The secret breaks a rule.
    #[error("{setting} {rule}")]
    Refused {
        /// The source: the setting, and the path if the secret is in a file.
        setting: String,
        rule: SecretRule,
    },
    /// The file cannot be read.
    #[error("{setting} cannot be read")]
    Unreadable {
        /// The source: the setting and the path of the file.
        setting: String,
        #[source]
        error: std::io::Error,
    },
}

impl SecretFault {
    fn refused(setting: &str, rule: SecretRule) -> Self {
        Self::Refused { setting: setting.to_owned(), rule }
    }
}

/// The validated secrets of a cluster.
#[derive(Clone, Debug)]
pub struct Secrets {
    /// The keys that sign access tokens.
    pub signing: SigningKeys,
    /// The peppers of password hashes.
    pub peppers: Peppers,
    /// The keys that encrypt second factors, derive the successors of refresh tokens, and sign short-lived credentials.
    pub cluster: ClusterKeys,
    /// The names and fingerprints of all these keys.
    pub held: Vec<HeldKey>,
}

impl Secrets {
    /// Reads and validates all secrets.
    pub fn load(sources: &SecretSources) -> Result<Self, SecretFault> {
        let ordered = sources.ordered()?;
        let signing = signing::load(&ordered.signing_keys)?;
        let peppers = Peppers::new(keys::load("identity.peppers", &ordered.peppers)?);
        let cluster = ClusterKeys::new(keys::load("identity.cluster_keys", &ordered.cluster_keys)?);
        let held = held::describe(sources, &signing, &peppers, &cluster);
        Ok(Self { signing, peppers, cluster, held })
    }
}

#[cfg(test)]
pub(crate) mod test_support;
#[cfg(test)]
mod tests;
