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
//! name of a key = "file:" || the first 8 bytes, in hex, of HKDF(no salt, root key, "guardian root key name v1")
//! ```
//!
//! - Each key encrypts once, so the nonce can be fixed, and a seed has no practical limit of values.
//! - A value is padded to 64, 128, 256, 512 or a multiple of 1024 bytes.
//! - base64url has no padding, and only the canonical spelling is accepted.

use crate::secrets::hmac_sha256;
use application::ports::{KeyFault, ValueCipher};
use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::{hkdf, hmac};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use domain::Digest;
use secrecy::zeroize::Zeroizing;

const VALUE_INFO: &[u8] = b"guardian secret value v1";
const DIGEST_INFO: &[u8] = b"guardian keyed digest v1";
const SEED_INFO: &[u8] = b"guardian seed v1";
const NAME_INFO: &[u8] = b"guardian root key name v1";
const SALT_BYTES: usize = 32;
const PADDED_BYTES_MIN: usize = 64;
/// Longer texts are padded to a multiple of this size.
const PADDING_STEP_BYTES: usize = 1024;
const END_OF_TEXT: u8 = 0x80;

pub(super) type KeyBytes = Zeroizing<[u8; 32]>;

/// An unwrapped seed.
pub(super) struct SeedCipher {
    pub(super) seed: KeyBytes,
    digests: hmac::Key,
}

impl SeedCipher {
    pub(super) fn new(seed: KeyBytes) -> Self {
        Self { digests: hmac::Key::new(hmac::HMAC_SHA256, &*derive(&[], &*seed, DIGEST_INFO)), seed }
    }
}

impl ValueCipher for SeedCipher {
    fn seal(&self, place: &[u8], plaintext: &str) -> Result<String, KeyFault> {
        let length = plaintext.len();
        let size = (length + 1).next_power_of_two().min((length + 1).next_multiple_of(PADDING_STEP_BYTES));
        let mut padded = Zeroizing::new(vec![0; size.max(PADDED_BYTES_MIN)]);
        padded[..length].copy_from_slice(plaintext.as_bytes());
        padded[length] = END_OF_TEXT;
        Ok(seal(&*self.seed, VALUE_INFO, place, &mut padded))
    }

    fn open(&self, place: &[u8], sealed: &str) -> Option<String> {
        open(&*self.seed, VALUE_INFO, place, sealed, |padded| {
            let end = padded.iter().rposition(|byte| *byte != 0).filter(|end| padded[*end] == END_OF_TEXT)?;
            std::str::from_utf8(&padded[..end]).ok().map(str::to_owned)
        })
    }

    fn keyed(&self, digest: &Digest) -> Digest {
        Digest(hmac_sha256(&self.digests, &digest.0))
    }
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
        seal(&self.bytes, SEED_INFO, owner, &mut *seed.clone())
    }

    pub(super) fn unwrap(&self, owner: &[u8], wrapped: &str) -> Option<KeyBytes> {
        open(&self.bytes, SEED_INFO, owner, wrapped, |seed| seed.try_into().ok().map(Zeroizing::new))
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

/// The envelope of `text`, which is overwritten.
fn seal(secret: &[u8], info: &[u8], associated: &[u8], text: &mut [u8]) -> String {
    let salt = random();
    let (key, nonce) = single_use_key(&*salt, secret, info);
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
}
