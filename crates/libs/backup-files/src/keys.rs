//! Keys for encrypted backups, in the format of the program `age`.

use aws_lc_rs::agreement::{PrivateKey, X25519};
use aws_lc_rs::rand;
use bech32::primitives::decode::CheckedHrpstring;
use bech32::{Bech32, Hrp};
use std::fmt;
use std::io::{self, ErrorKind};

/// Length of a key, in bytes.
pub(crate) const KEY_BYTES: usize = 32;
/// The prefixes of public and secret keys, before the separator `1`.
const PUBLIC: &str = "age";
const SECRET: &str = "age-secret-key-";
/// The number of characters of a public key that serve as its fingerprint.
const FINGERPRINT_CHARS: usize = 16;

pub(crate) type PublicKey = [u8; KEY_BYTES];

/// The keys in a key file. Backups are encrypted for all keys, and any of the secret keys can decrypt a backup.
pub struct Keys {
    pub(crate) public: Vec<PublicKey>,
    pub(crate) secret: Vec<SecretKey>,
    lines: Vec<BackupKeyLine>,
}

/// What may be shown of a key in a key file.
#[derive(Clone, Debug)]
pub struct BackupKeyLine {
    /// The start of the public key.
    pub fingerprint: String,
    pub has_secret: bool,
    /// The time in a comment `# created:` before the key, as `age-keygen` writes it.
    pub created: Option<String>,
}

impl fmt::Debug for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keys").field("public", &self.public.len()).finish_non_exhaustive()
    }
}

impl Keys {
    /// Parses a key file: one public key (`age1…`) or secret key (`AGE-SECRET-KEY-1…`) on each line. Ignores empty
    /// lines and those that begin with #.
    pub fn parse(text: &str) -> io::Result<Self> {
        let mut keys = Self { public: Vec::new(), secret: Vec::new(), lines: Vec::new() };
        let mut created = None;
        for (line, number) in text.lines().map(str::trim).zip(1..) {
            if let Some(time) = line.strip_prefix("# created: ") {
                created = Some(time.to_owned());
            }
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            if let Some(secret) = decode(SECRET, line) {
                let secret = SecretKey::new(&secret)?;
                let fingerprint = fingerprint(&secret.public)?;
                keys.lines.push(BackupKeyLine { fingerprint, has_secret: true, created: created.take() });
                keys.public.push(secret.public);
                keys.secret.push(secret);
            } else if let Some(public) = decode(PUBLIC, line) {
                let fingerprint = fingerprint(&public)?;
                keys.lines.push(BackupKeyLine { fingerprint, has_secret: false, created: created.take() });
                keys.public.push(public);
            } else {
                return Err(invalid(&format!("line {number} is neither age1… nor AGE-SECRET-KEY-1…")));
            }
        }
        if keys.public.is_empty() { Err(invalid("the file has no key")) } else { Ok(keys) }
    }

    /// The keys in the order of the file.
    pub fn lines(&self) -> &[BackupKeyLine] {
        &self.lines
    }

    /// Whether there is a secret key.
    pub fn can_decrypt(&self) -> bool {
        !self.secret.is_empty()
    }

    /// The text of a key file with a new secret key. A comment contains its public key.
    pub fn new_file() -> io::Result<String> {
        let mut secret = [0; KEY_BYTES];
        rand::fill(&mut secret).map_err(io::Error::other)?;
        let public = SecretKey::new(&secret)?.public;
        let public = encode(PUBLIC, &public)?;
        let secret = encode(SECRET, &secret)?;
        Ok(format!("# public key: {public}\n{}\n", secret.to_uppercase()))
    }
}

/// A secret key and its public key.
pub(crate) struct SecretKey {
    pub(crate) private: PrivateKey,
    pub(crate) public: PublicKey,
}

impl SecretKey {
    pub(crate) fn new(bytes: &[u8; KEY_BYTES]) -> io::Result<Self> {
        let private = PrivateKey::from_private_key(&X25519, bytes).map_err(io::Error::other)?;
        let public = private.compute_public_key().map_err(io::Error::other)?;
        let public: &[u8] = public.as_ref();
        let public = public.try_into().map_err(io::Error::other)?;
        Ok(Self { private, public })
    }
}

pub(crate) fn fingerprint(key: &PublicKey) -> io::Result<String> {
    Ok(encode(PUBLIC, key)?.chars().take(FINGERPRINT_CHARS).collect())
}

fn encode(prefix: &str, key: &[u8]) -> io::Result<String> {
    let prefix = Hrp::parse(prefix).map_err(io::Error::other)?;
    bech32::encode::<Bech32>(prefix, key).map_err(io::Error::other)
}

fn decode(prefix: &str, text: &str) -> Option<[u8; KEY_BYTES]> {
    let checked = CheckedHrpstring::new::<Bech32>(text).ok()?;
    let bytes: Vec<u8> = checked.byte_iter().collect();
    bytes.try_into().ok().filter(|_| checked.hrp().to_lowercase() == prefix)
}

/// The error of a file that cannot be used.
pub(crate) fn invalid(why: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, why)
}
