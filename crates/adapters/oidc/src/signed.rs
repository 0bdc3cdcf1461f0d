//! Verification of signed tokens (JWS in compact form, RFC 7515).

use crate::keys::{KeySet, ProviderKeyFault};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{Algorithm, crypto};
use serde::Deserialize;
use serde_json::Value;
use std::str::FromStr as _;

/// Accepted signature algorithms: asymmetric only. With HMAC, anyone with the client secret could sign tokens. An
/// attacker could also sign a token with the public key as the HMAC secret (algorithm confusion).
const ALGORITHMS: [Algorithm; 9] = [
    Algorithm::RS256,
    Algorithm::RS384,
    Algorithm::RS512,
    Algorithm::PS256,
    Algorithm::PS384,
    Algorithm::PS512,
    Algorithm::ES256,
    Algorithm::ES384,
    Algorithm::EdDSA,
];

/// Why a token is not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SignedFault {
    /// The input is not a token, or its header is malformed.
    Malformed,
    /// The header declares a type other than JWT, or a critical extension.
    Header,
    Algorithm,
    UnknownKey,
    AmbiguousKey,
    Signature,
}

/// The verified content of a token.
#[derive(Debug)]
pub(crate) struct VerifiedPayload {
    pub(crate) payload: Vec<u8>,
    pub(crate) algorithm: Algorithm,
}

/// The token header. Embedded keys, certificates and key URLs are ignored, because the sender controls them.
#[derive(Deserialize)]
struct TokenHeader {
    alg: String,
    kid: Option<String>,
    typ: Option<String>,
    cty: Option<Value>,
    crit: Option<Value>,
}

impl TokenHeader {
    /// Whether this is the header of a plain JWT without extensions. The type may have the prefix `application/` (RFC
    /// 7515 section 4.1.9).
    fn is_plain(&self) -> bool {
        let typ = self.typ.as_ref().map(|typ| typ.to_ascii_lowercase());
        let jwt = typ.is_none_or(|typ| typ == "jwt" || typ == "application/jwt");
        jwt && self.cty.is_none() && self.crit.is_none()
    }
}

/// Verifies the signature of `token` with the matching key. Does not check claims.
pub(crate) fn verify(token: &str, keys: &KeySet) -> Result<VerifiedPayload, SignedFault> {
    let (message, signature) = token.rsplit_once('.').ok_or(SignedFault::Malformed)?;
    let (header, payload) = message.split_once('.').ok_or(SignedFault::Malformed)?;
    let decode = |part: &str| URL_SAFE_NO_PAD.decode(part).map_err(|_| SignedFault::Malformed);
    let header = decode(header)?;
    let payload = decode(payload)?;
    // Require a JSON object: serde would also accept an array.
    if !header.starts_with(b"{") {
        return Err(SignedFault::Malformed);
    }
    let header: TokenHeader = serde_json::from_slice(&header).map_err(|_| SignedFault::Malformed)?;
    if !header.is_plain() {
        return Err(SignedFault::Header);
    }
    let algorithm = Algorithm::from_str(&header.alg).map_err(|_| SignedFault::Algorithm)?;
    if !ALGORITHMS.contains(&algorithm) {
        return Err(SignedFault::Algorithm);
    }
    let key = keys.find(header.kid.as_deref(), algorithm).map_err(|fault| match fault {
        ProviderKeyFault::Unknown => SignedFault::UnknownKey,
        ProviderKeyFault::Ambiguous => SignedFault::AmbiguousKey,
        ProviderKeyFault::Malformed => SignedFault::Signature,
    })?;
    match crypto::verify(signature, message.as_bytes(), &key, algorithm) {
        Ok(true) => Ok(VerifiedPayload { payload, algorithm }),
        Ok(false) | Err(_) => Err(SignedFault::Signature),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// The token's signature is valid, but its key has only 1024 bits. Both were made with `openssl`.
    #[test]
    fn short_rsa_keys_are_refused() {
        let modulus = "zmf1m8-hQ8c0k4L1mWoj9YEez4gxzFmyTICpE1hJaiEhyBkDVPG56SQ2SLVTFCVtWkiZG-Mfifh-xWW9bi-0ZnuleS0\
                       v_X4G4zGvb0UkXtGo7M23GW5PkzpLUYblWsAj-r2c2YG5dQHvpU6MeXxpbI6LY587hGb_EHbJJF2Mf9c";
        let token = "eyJhbGciOiJSUzI1NiIsImtpZCI6InNob3J0In0.e30.INOOWEgdEKkL5V1bOsqvKG6wpgr-fQK5eYG_ahfBcFNfq7X\
                     CIyxLTsCvMpPlN\
                     OY6DLkKr_XyQ-rWGhhDG_ySwlFTRIORyO4wz4XQ4Wexm5ge8CJtzDGpzzhP4GBZ3w4XAf1SCWzdPSds70_Cl8\
                     DMf9LDlqmrUP2MaZwHqS6LWLI";
        let keys = json!({ "keys": [{ "kty": "RSA", "kid": "short", "n": modulus, "e": "AQAB" }] });
        let keys = KeySet::parse(keys.to_string().as_bytes()).expect("a key set");
        assert_eq!(verify(token, &keys).expect_err("refused"), SignedFault::Signature);
    }
}
