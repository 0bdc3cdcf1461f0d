//! The construction that protects secret values. It is a stored format, and never changes.
//!
//! `HKDF` is HKDF-SHA-256 (RFC 5869) with 32 bytes of output. One envelope serves values and seeds:
//!
//! ```text
//! envelope(secret, info, associated, plaintext):
//!     salt = 32 random bytes
//!     key  = HKDF(salt, secret, info)
//!     base64url(salt || AES-256-GCM(key, nonce = 12 zero bytes, associated, plaintext) || tag of 16 bytes)
//!
//! seed          = 32 random bytes; its id is 16 random bytes in hex
//! value         = envelope(seed, "guardian secret value v1", place, text || 0x80 || zero bytes)
//! keyed digest  = HMAC-SHA-256(HKDF(no salt, seed, "guardian keyed digest v1"), digest)
//!
//! owner         = project || 0x00 || seed id
//! seed, file    = envelope(root key, "guardian seed v1", owner, seed)
//! seed, transit = the engine's ciphertext of seed || SHA-256(owner)
//! earlier seed  = envelope(the next seed, "guardian earlier seed v1", owner, seed)
//! name of a key = "file:" || the first 8 bytes, in hex, of HKDF(no salt, root key, "guardian root key name v1")
//! ```
//!
//! - Each key encrypts once, so the nonce can be fixed, and a seed has no practical limit of values.
//! - The seeds of a project are numbered from 0. From seed 1 on, the salt of a value begins with the number in two bytes,
//!   big-endian, in place of random ones. So a reader tries at most two seeds: that one, and seed 0.
//! - A value is padded to 64, 128, 256, 512 or a multiple of 1024 bytes.
//! - base64url has no padding, and only the canonical spelling is accepted.

use crate::secrets::hmac_sha256;
use application::ports::{KeyFault, ValueCipher};
use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::{hkdf, hmac};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use domain::{Digest, ProjectSeed};
use secrecy::zeroize::Zeroizing;

const VALUE_INFO: &[u8] = b"guardian secret value v1";
const DIGEST_INFO: &[u8] = b"guardian keyed digest v1";
const SEED_INFO: &[u8] = b"guardian seed v1";
const EARLIER_INFO: &[u8] = b"guardian earlier seed v1";
const NAME_INFO: &[u8] = b"guardian root key name v1";
const SALT_BYTES: usize = 32;
const PADDED_BYTES_MIN: usize = 64;
/// Longer texts are padded to a multiple of this size.
const PADDING_STEP_BYTES: usize = 1024;
const END_OF_TEXT: u8 = 0x80;

pub(super) type KeyBytes = Zeroizing<[u8; 32]>;

/// The unwrapped seeds of a project.
pub(super) struct SeedCipher {
    pub(super) seed: KeyBytes,
    /// The oldest first.
    earlier: Vec<KeyBytes>,
}

impl SeedCipher {
    /// The cipher of a project's first seed.
    pub(super) fn new(seed: KeyBytes) -> Self {
        Self { seed, earlier: Vec::new() }
    }

    /// Unwraps the earlier seeds of a row whose current one is `seed`. `None` if one of them is damaged.
    pub(super) fn of_project(row: &ProjectSeed, seed: &KeyBytes) -> Option<Self> {
        // A vector that grows would leave copies behind.
        let mut earlier: Vec<KeyBytes> = Vec::with_capacity(row.earlier.len());
        for wrapped in row.earlier.iter().rev() {
            let next = earlier.last().unwrap_or(seed);
            let owner = owner(row.project.as_str(), &wrapped.id);
            let bytes = open(&**next, EARLIER_INFO, &owner, &wrapped.wrapped, key_bytes)?;
            earlier.push(bytes);
        }
        earlier.reverse();
        Some(Self { seed: seed.clone(), earlier })
    }

    /// By number.
    fn seeds(&self) -> impl DoubleEndedIterator<Item = &KeyBytes> {
        self.earlier.iter().chain([&self.seed])
    }

    fn salt(&self) -> KeyBytes {
        let mut salt = random();
        if !self.earlier.is_empty() {
            let number = u16::try_from(self.earlier.len()).expect("the number of earlier seeds is limited");
            salt[..2].copy_from_slice(&number.to_be_bytes());
        }
        salt
    }
}

impl ValueCipher for SeedCipher {
    fn seal(&self, place: &[u8], plaintext: &str) -> Result<String, KeyFault> {
        let length = plaintext.len();
        let size = (length + 1).next_power_of_two().min((length + 1).next_multiple_of(PADDING_STEP_BYTES));
        let mut padded = Zeroizing::new(vec![0; size.max(PADDED_BYTES_MIN)]);
        padded[..length].copy_from_slice(plaintext.as_bytes());
        padded[length] = END_OF_TEXT;
        Ok(seal(&self.salt(), &*self.seed, VALUE_INFO, place, &mut padded))
    }

    fn open(&self, place: &[u8], sealed: &str) -> Option<String> {
        let start = URL_SAFE_NO_PAD.decode(sealed.get(..4)?).ok()?;
        let number = usize::from(u16::from_be_bytes(*start.first_chunk()?));
        let open_with = |at: usize| open(&**self.seeds().nth(at)?, VALUE_INFO, place, sealed, unpadded);
        open_with(number).or_else(|| open_with(0))
    }

    fn keyed(&self, digest: &Digest) -> Digest {
        keyed_with(&self.seed, digest)
    }

    fn has_keyed(&self, digest: &Digest, keyed: &Digest) -> bool {
        self.seeds().rev().any(|seed| keyed_with(seed, digest) == *keyed)
    }
}

fn unpadded(padded: &[u8]) -> Option<String> {
    let end = padded.iter().rposition(|byte| *byte != 0).filter(|end| padded[*end] == END_OF_TEXT)?;
    std::str::from_utf8(&padded[..end]).ok().map(str::to_owned)
}

fn keyed_with(seed: &KeyBytes, digest: &Digest) -> Digest {
    let key = hmac::Key::new(hmac::HMAC_SHA256, &*derive(&[], &**seed, DIGEST_INFO));
    Digest(hmac_sha256(&key, &digest.0))
}

/// Wraps `seed`, which is the current one of the row, with its successor.
pub(super) fn wrap_earlier(row: &ProjectSeed, seed: &KeyBytes, next: &KeyBytes) -> String {
    seal(&random(), &**next, EARLIER_INFO, &owner(row.project.as_str(), &row.seed.id), &mut *seed.clone())
}

/// What a wrapped seed is bound to.
pub(super) fn owner(project: &str, id: &str) -> Vec<u8> {
    format!("{project}\0{id}").into_bytes()
}

fn key_bytes(bytes: &[u8]) -> Option<KeyBytes> {
    bytes.try_into().ok().map(Zeroizing::new)
}

/// A root key from a file.
pub(super) struct FileRootKey {
    pub(super) name: String,
    bytes: Zeroizing<Vec<u8>>,
}

impl FileRootKey {
    pub(super) fn new(bytes: Zeroizing<Vec<u8>>) -> Self {
        Self { name: format!("file:{}", &Digest(*derive(&[], &bytes, NAME_INFO)).to_string()[..16]), bytes }
    }

    pub(super) fn wrap(&self, owner: &[u8], seed: &KeyBytes) -> String {
        seal(&random(), &self.bytes, SEED_INFO, owner, &mut *seed.clone())
    }

    pub(super) fn unwrap(&self, owner: &[u8], wrapped: &str) -> Option<KeyBytes> {
        open(&self.bytes, SEED_INFO, owner, wrapped, key_bytes)
    }
}

pub(super) fn random() -> KeyBytes {
    let mut bytes = KeyBytes::default();
    aws_lc_rs::rand::fill(&mut *bytes).expect("the operating system provides random numbers");
    bytes
}

fn derive(salt: &[u8], secret: &[u8], info: &[u8]) -> KeyBytes {
    let mut key = KeyBytes::default();
    let extracted = hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(secret);
    let filled = extracted.expand(&[info], hkdf::HKDF_SHA256).and_then(|output| output.fill(&mut *key));
    filled.expect("HKDF-SHA-256 gives 32 bytes");
    key
}

fn single_use_key(salt: &[u8], secret: &[u8], info: &[u8]) -> (LessSafeKey, Nonce) {
    let key = UnboundKey::new(&AES_256_GCM, &*derive(salt, secret, info)).expect("a key of 32 bytes");
    (LessSafeKey::new(key), Nonce::assume_unique_for_key([0; NONCE_LEN]))
}

/// The envelope of `text`, which is overwritten. The salt must be new.
fn seal(salt: &[u8; SALT_BYTES], secret: &[u8], info: &[u8], associated: &[u8], text: &mut [u8]) -> String {
    let (key, nonce) = single_use_key(salt, secret, info);
    let tag = key.seal_in_place_separate_tag(nonce, Aad::from(associated), text);
    URL_SAFE_NO_PAD
        .encode([&salt[..], text, tag.expect("a document is within the limit of GCM").as_ref()].concat())
}

/// Opens an envelope, and erases the plaintext after `read`.
fn open<T>(
    secret: &[u8],
    info: &[u8],
    associated: &[u8],
    envelope: &str,
    read: impl FnOnce(&[u8]) -> Option<T>,
) -> Option<T> {
    let mut bytes = Zeroizing::new(URL_SAFE_NO_PAD.decode(envelope).ok()?);
    let (salt, text) = bytes.split_at_mut_checked(SALT_BYTES)?;
    let (key, nonce) = single_use_key(salt, secret, info);
    read(key.open_in_place(nonce, Aad::from(associated), text).ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{ProjectName, Revision, WrappedSeed};

    #[test]
    fn changed_moved_and_truncated_ciphertext_is_refused() {
        let cipher = SeedCipher::new(random());
        let sealed = cipher.seal(b"here", "\"swordfish\"").expect("sealed");
        assert_eq!(cipher.open(b"here", &sealed).as_deref(), Some("\"swordfish\""));
        assert_ne!(cipher.seal(b"here", "\"swordfish\"").expect("sealed"), sealed);
        assert_eq!(cipher.open(b"there", &sealed), None, "another place");
        assert_eq!(SeedCipher::new(random()).open(b"here", &sealed), None, "another seed");
        for at in 0..sealed.len() {
            assert_eq!(cipher.open(b"here", &sealed[..at]), None, "cut at {at}");
            assert_eq!(cipher.open(b"here", &sealed[at + 1..]), None, "begins after {at}");
            // The last character has unused bits, so some of these are other spellings of the same bytes.
            for other in (' '..='~').filter(|other| !sealed[at..].starts_with(*other)) {
                let changed = format!("{}{other}{}", &sealed[..at], &sealed[at + 1..]);
                assert_eq!(cipher.open(b"here", &changed), None, "{other} at {at}");
            }
        }
        for more in ["=", "==", "A", "AAAA", "\n"] {
            assert_eq!(cipher.open(b"here", &format!("{sealed}{more}")), None, "{more:?} appended");
        }
    }

    #[test]
    fn the_length_shows_only_the_bucket() {
        let cipher = SeedCipher::new(random());
        for (length, padded) in
            [(0, 64), (63, 64), (64, 128), (511, 512), (512, 1024), (1024, 2048), (2048, 3072)]
        {
            let text = "\0".repeat(length);
            let sealed = cipher.seal(b"", &text).expect("sealed");
            assert_eq!(
                URL_SAFE_NO_PAD.decode(&sealed).expect("base64url").len(),
                32 + padded + 16,
                "{length}"
            );
            assert_eq!(cipher.open(b"", &sealed), Some(text));
        }
    }

    /// The vectors were made from the module's description with `hkdfSync`, `createCipheriv` and `createHmac` of Node.js.
    #[test]
    fn the_results_of_another_implementation_are_understood() {
        let root = FileRootKey::new(Zeroizing::new((0..32).collect()));
        assert_eq!(root.name, "file:164cb6371c00bffa");
        let wrapped = "G4n-zjRhESn4TBcJquIzR9JP3g9vV2LOTO4j7dDHIwa3c5rp9d_MZTJ8Lm9P2ut-wnYJW74EWzN\
                      HFNcsiJ--hkVZnuVMIJLIlVNS0Sn71CY";
        let cipher = SeedCipher::new(root.unwrap(b"shop\0id", wrapped).expect("the seed"));
        let sealed = "NWLQY4EG8-EE-GZLv4ADha_CAAubi-OsXecMJGgyZ_dMGB8axZ2RBs-JW8UCyBV5GEo0KwKD_0e\
                      T54T7hXTp6W5vsUXKVljbUqsRwX0fikbTr7MkCrEDXR5xAhViZL-gefY5kBsebomeHhDezmiCiA";
        assert_eq!(cipher.open(b"place", sealed).as_deref(), Some("\"grüße À\""));
        let keyed = "9018d73230f027aa4f118718a847b8482d18a635e4186750900b5032071ccfdd";
        assert_eq!(cipher.keyed(&Digest([7; 32])).to_string(), keyed);
    }

    /// Also made with Node.js. The random salt of the first value begins like that of the second seed.
    #[test]
    fn the_earlier_seed_of_another_implementation_is_understood() {
        let wrapped = "SlGBVYK_1RUePPmCSnzbeVjX4NccYzMJ_FZKeGszGkHkDJ664vd_EyzuZrYYs3YkZ2uY9QMThWn\
                      DwRf6tJ0ADtgpzzgYhPXuoRk10ldouSs";
        let first = "AAFYL44NvRJhJ84RTV5Ml8pwz3L8JQc52tjwSDCQ7uf_SKv80Zmoao0TiCtWDR8JPt_6LLUB59z\
                      hptybx8wq2QZd-UINHQoUn36zb6cOTn9fwlDHy-AEaSZmJ4BXVwm1W5vB9Hyv82VgRz7OS96e2A";
        let second = "AAGz_hnjec0cRTVH0QlmeRlXUHho9VvvW4-GyyYN2CBzEvMyLhnR9af2BAh1O3FFUgZNmY6iRYL\
                      o17bWgzCFvZc0i_Omm8HVh9o0VtrgRG-a_DMo4gkt_m-tgBSt633ydjG5IVUO3My9aKYE37qxmQ";
        let row = ProjectSeed {
            project: ProjectName::parse("shop").expect("a name"),
            seed: WrappedSeed { id: "id".to_owned(), ..WrappedSeed::default() },
            since: Revision(1),
            revision: Revision(1),
            earlier: Vec::new(),
        };
        let row = row.renewed(WrappedSeed::default(), wrapped.to_owned(), Revision(2));
        let cipher = SeedCipher::of_project(&row, &Zeroizing::new([2; 32])).expect("both seeds");
        assert_eq!(cipher.open(b"place", first).as_deref(), Some("0"));
        assert_eq!(cipher.open(b"place", second).as_deref(), Some("1"));
    }
}
