//! The credentials of enrolment: join tokens, the public keys and assertions of instances, and short-lived tokens.
//!
//! A short-lived token is `gdn_st_`, its content in base64url, a dot, and an HMAC under a key that is derived from a
//! cluster key. The replicated state and its backups therefore have nothing with which to make one.

use crate::secrets::hmac_sha256;
use crate::{ClusterKeys, base62};
use application::enrolment::{Pass, PassMint, SignedAssertion};
use application::ports::MintedKey;
use aws_lc_rs::hmac;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED, ED25519, UnparsedPublicKey, VerificationAlgorithm};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use domain::{Digest, Timestamp};
use serde_json::Value;

const JOIN_PREFIX: &str = "gdn_jt_";
const PASS_PREFIX: &str = "gdn_st_";
/// Random characters in a join token: 30 × log2(62) = 178 bits.
const RANDOM_CHARS: usize = 30;

/// A supported type of public key.
struct InstanceKeyType {
    /// The name of its signatures in a JWT (RFC 7518, RFC 8037).
    alg: &'static str,
    /// The start of its `SubjectPublicKeyInfo`, after which the raw key follows (RFC 8410, RFC 5480).
    head: &'static [u8],
    raw_bytes: usize,
    algorithm: &'static dyn VerificationAlgorithm,
}

const KEY_TYPES: [InstanceKeyType; 2] = [
    InstanceKeyType {
        alg: "EdDSA",
        head: b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00",
        raw_bytes: 32,
        algorithm: &ED25519,
    },
    InstanceKeyType {
        alg: "ES256",
        head: b"\x30\x59\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07\x03\x42\x00",
        raw_bytes: 65,
        algorithm: &ECDSA_P256_SHA256_FIXED,
    },
];

/// Returns the certificate (DER) of the authority with which clients verify this node, if it is known.
pub type ServerRoot = Box<dyn Fn() -> Option<Vec<u8>> + Send + Sync>;

/// Mints and opens the credentials of enrolment. The newest cluster key seals; any opens.
pub struct ClusterPassMint {
    keys: ClusterKeys,
    root: ServerRoot,
}

impl std::fmt::Debug for ClusterPassMint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ClusterPassMint").finish_non_exhaustive()
    }
}

impl ClusterPassMint {
    pub fn new(keys: ClusterKeys, root: ServerRoot) -> Self {
        Self { keys, root }
    }
}

impl PassMint for ClusterPassMint {
    fn join_token(&self) -> MintedKey {
        let mut secret = String::from(JOIN_PREFIX);
        base62::push_random(&mut secret, RANDOM_CHARS);
        let hash = Digest::of(&[secret.as_bytes()]);
        if let Some(root) = (self.root)() {
            secret.push('.');
            URL_SAFE_NO_PAD.encode_string(root, &mut secret);
        }
        MintedKey { secret, hash, prefix: JOIN_PREFIX.to_owned() }
    }

    fn join_digest(&self, token: &str) -> Option<Digest> {
        let secret = token.trim().split('.').next()?;
        secret.starts_with(JOIN_PREFIX).then(|| Digest::of(&[secret.as_bytes()]))
    }

    fn public_key(&self, text: &str) -> Option<String> {
        let body = text
            .trim()
            .strip_prefix("-----BEGIN PUBLIC KEY-----")?
            .strip_suffix("-----END PUBLIC KEY-----")?;
        let der = STANDARD.decode(body.split_whitespace().collect::<String>()).ok()?;
        raw_key(&der).map(|_| STANDARD.encode(&der))
    }

    fn assertion(&self, text: &str) -> Option<Box<dyn SignedAssertion>> {
        let (message, signature) = text.trim().rsplit_once('.')?;
        let (header, claims) = message.split_once('.')?;
        let json = |part: &str| serde_json::from_slice::<Value>(&URL_SAFE_NO_PAD.decode(part).ok()?).ok();
        Some(Box::new(InstanceJwt {
            header: json(header)?,
            claims: json(claims)?,
            message: message.to_owned(),
            signature: URL_SAFE_NO_PAD.decode(signature).ok()?,
        }))
    }

    fn seal(&self, pass: &Pass) -> String {
        let content = format!("{} {}", pass.expires_at.0, pass.subject());
        let tag = hmac_sha256(&self.keys.newest().passes, content.as_bytes());
        format!("{PASS_PREFIX}{}.{}", URL_SAFE_NO_PAD.encode(content), URL_SAFE_NO_PAD.encode(tag))
    }

    fn open(&self, token: &str) -> Option<Pass> {
        let (content, tag) = token.strip_prefix(PASS_PREFIX)?.split_once('.')?;
        let content = URL_SAFE_NO_PAD.decode(content).ok()?;
        let tag = URL_SAFE_NO_PAD.decode(tag).ok()?;
        self.keys.newest_first().find(|key| hmac::verify(&key.passes, &content, &tag).is_ok())?;
        let (expiry, subject) = std::str::from_utf8(&content).ok()?.split_once(' ')?;
        Pass::parse(subject, Timestamp(expiry.parse().ok()?))
    }
}

/// The type and the raw bytes of a `SubjectPublicKeyInfo`.
fn raw_key(der: &[u8]) -> Option<(&'static InstanceKeyType, &[u8])> {
    let types: &'static [InstanceKeyType] = &KEY_TYPES;
    types
        .iter()
        .find_map(|kind| Some((kind, der.strip_prefix(kind.head).filter(|raw| raw.len() == kind.raw_bytes)?)))
}

struct InstanceJwt {
    header: Value,
    claims: Value,
    message: String,
    signature: Vec<u8>,
}

impl SignedAssertion for InstanceJwt {
    fn claims(&self) -> &Value {
        &self.claims
    }

    /// The enrolled key decides the algorithm; the header only has to agree.
    fn is_signed_by(&self, public_key: &str) -> bool {
        let der = STANDARD.decode(public_key).unwrap_or_default();
        raw_key(&der).is_some_and(|(kind, raw)| {
            let key = UnparsedPublicKey::new(kind.algorithm, raw);
            self.header["alg"] == kind.alg && key.verify(self.message.as_bytes(), &self.signature).is_ok()
        })
    }
}
