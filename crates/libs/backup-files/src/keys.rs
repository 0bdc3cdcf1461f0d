//! Keys for encrypted backups, in the format of the program `age`.

#![expect(deprecated, reason = "`age` prefers post-quantum keys, but key files have X25519 keys (ADR 0021)")]

use age::secrecy::ExposeSecret as _;
use age::x25519::{Identity, Recipient};
use std::fmt;
use std::io::{self, ErrorKind};

/// The number of characters of a public key that serve as its fingerprint.
const FINGERPRINT_CHARS: usize = 16;

/// The keys in a key file. Backups are encrypted for all keys, and any of the secret keys can decrypt a backup.
pub struct Keys {
    pub(crate) public: Vec<Recipient>,
    pub(crate) secret: Vec<Identity>,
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
            // A key may be in either case, but `age` reads only the usual one.
            let secret = line.to_uppercase().parse::<Identity>().ok();
            let public =
                secret.as_ref().map(Identity::to_public).or_else(|| line.to_lowercase().parse().ok());
            let public = public
                .ok_or_else(|| invalid(&format!("line {number} is neither age1… nor AGE-SECRET-KEY-1…")))?;
            keys.lines.push(BackupKeyLine {
                fingerprint: fingerprint(&public),
                has_secret: secret.is_some(),
                created: created.take(),
            });
            keys.public.push(public);
            keys.secret.extend(secret);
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
    pub fn new_file() -> String {
        let secret = Identity::generate();
        format!("# public key: {}\n{}\n", secret.to_public(), secret.to_string().expose_secret())
    }
}

pub(crate) fn fingerprint(key: &Recipient) -> String {
    key.to_string().chars().take(FINGERPRINT_CHARS).collect()
}

/// The error of a file that cannot be used.
pub(crate) fn invalid(why: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, why)
}
