//! The signing keys of a provider (JSON Web Key Set, RFC 7517).

use jsonwebtoken::jwk::{AlgorithmParameters, EllipticCurve, Jwk, KeyAlgorithm, PublicKeyUse};
use jsonwebtoken::{Algorithm, AlgorithmFamily, DecodingKey};
use serde::Deserialize;
use serde_json::Value;

/// The published keys. Keys that cannot be parsed are skipped, because providers may publish key types that some
/// clients do not support.
#[derive(Clone, Debug)]
pub(crate) struct KeySet(Vec<Jwk>);

/// Why no key was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProviderKeyFault {
    /// No key has the id and fits the algorithm.
    Unknown,
    /// Several keys have the id and fit the algorithm, or the token has no id and several keys fit.
    Ambiguous,
    Malformed,
}

impl KeySet {
    pub(crate) fn parse(body: &[u8]) -> Result<Self, serde_json::Error> {
        #[derive(Deserialize)]
        struct Body {
            keys: Vec<Value>,
        }
        let body: Body = serde_json::from_slice(body)?;
        Ok(Self(body.keys.into_iter().filter_map(|key| serde_json::from_value(key).ok()).collect()))
    }

    /// Whether there are keys, and none of them is symmetric.
    pub(crate) fn is_public(&self) -> bool {
        let is_symmetric = |key: &Jwk| matches!(key.algorithm, AlgorithmParameters::OctetKey(_));
        !self.0.is_empty() && !self.0.iter().any(is_symmetric)
    }

    /// Finds the only key that fits the algorithm. If `kid` is given, the key must also have this id. The token's
    /// algorithm is untrusted, so it is accepted only if it fits the type of the key.
    pub(crate) fn find(
        &self,
        kid: Option<&str>,
        algorithm: Algorithm,
    ) -> Result<DecodingKey, ProviderKeyFault> {
        let named = |key: &&Jwk| kid.is_none() || key.common.key_id.as_deref() == kid;
        let mut fitting = self.0.iter().filter(named).filter(|key| fits(key, algorithm));
        match (fitting.next(), fitting.next()) {
            (Some(key), None) => DecodingKey::from_jwk(key).map_err(|_| ProviderKeyFault::Malformed),
            (Some(_), Some(_)) => Err(ProviderKeyFault::Ambiguous),
            (None, _) => Err(ProviderKeyFault::Unknown),
        }
    }
}

/// Whether `key` may verify signatures of `algorithm`. Checks the key's type, curve, `use` and `alg`.
fn fits(key: &Jwk, algorithm: Algorithm) -> bool {
    let for_signatures =
        key.common.public_key_use.as_ref().is_none_or(|usage| *usage == PublicKeyUse::Signature);
    let for_algorithm = key.common.key_algorithm.is_none_or(|own| own == KeyAlgorithm::from(algorithm));
    let of_type = match &key.algorithm {
        AlgorithmParameters::RSA(_) => algorithm.family() == AlgorithmFamily::Rsa,
        AlgorithmParameters::EllipticCurve(key) => match key.curve {
            EllipticCurve::P256 => algorithm == Algorithm::ES256,
            EllipticCurve::P384 => algorithm == Algorithm::ES384,
            _ => false,
        },
        AlgorithmParameters::OctetKeyPair(key) => {
            key.curve == EllipticCurve::Ed25519 && algorithm == Algorithm::EdDSA
        }
        // Symmetric keys, and types that are not known.
        _ => false,
    };
    for_signatures && for_algorithm && of_type
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn rsa(kid: &str) -> Value {
        json!({ "kty": "RSA", "kid": kid, "n": "AQAB", "e": "AQAB" })
    }

    fn ec(kid: &str, curve: &str) -> Value {
        json!({ "kty": "EC", "kid": kid, "crv": curve, "x": "AQAB", "y": "AQAB" })
    }

    fn with(mut key: Value, name: &str, value: &str) -> Value {
        key[name] = json!(value);
        key
    }

    fn check(
        keys: &[Value],
        kid: Option<&str>,
        algorithm: Algorithm,
        expected: Result<AlgorithmFamily, ProviderKeyFault>,
    ) {
        let set = KeySet::parse(json!({ "keys": keys }).to_string().as_bytes()).expect("a key set");
        let found = set.find(kid, algorithm).map(|key| key.family());
        assert_eq!(found, expected, "{keys:?} {kid:?} {algorithm:?}");
    }

    #[test]
    fn keys_are_selected_by_id() {
        let keys = [ec("a", "P-256"), ec("b", "P-256")];
        check(&keys, Some("a"), Algorithm::ES256, Ok(AlgorithmFamily::Ec));
        check(&keys, Some("c"), Algorithm::ES256, Err(ProviderKeyFault::Unknown));
        check(&keys, None, Algorithm::ES256, Err(ProviderKeyFault::Ambiguous));
        check(&keys[..1], None, Algorithm::ES256, Ok(AlgorithmFamily::Ec));
        check(
            &[ec("a", "P-256"), ec("a", "P-256")],
            Some("a"),
            Algorithm::ES256,
            Err(ProviderKeyFault::Ambiguous),
        );
        check(&[], None, Algorithm::ES256, Err(ProviderKeyFault::Unknown));
    }

    #[test]
    fn keys_with_the_same_id_are_selected_by_type() {
        let keys = [rsa("a"), ec("a", "P-256"), ec("a", "P-384")];
        check(&keys, Some("a"), Algorithm::RS256, Ok(AlgorithmFamily::Rsa));
        check(&keys, Some("a"), Algorithm::PS512, Ok(AlgorithmFamily::Rsa));
        check(&keys, Some("a"), Algorithm::ES256, Ok(AlgorithmFamily::Ec));
        check(&keys, Some("a"), Algorithm::ES384, Ok(AlgorithmFamily::Ec));
        check(&keys, Some("a"), Algorithm::EdDSA, Err(ProviderKeyFault::Unknown));
    }

    #[test]
    fn keys_are_used_only_for_their_purpose() {
        let unknown = Err(ProviderKeyFault::Unknown);
        check(&[with(rsa("a"), "use", "enc")], None, Algorithm::RS256, unknown);
        check(&[with(rsa("a"), "use", "sig")], None, Algorithm::RS256, Ok(AlgorithmFamily::Rsa));
        check(&[with(rsa("a"), "alg", "RS512")], None, Algorithm::RS256, unknown);
        check(&[with(rsa("a"), "alg", "RSA-OAEP")], None, Algorithm::RS256, unknown);
        check(&[with(rsa("a"), "alg", "RS256")], None, Algorithm::RS256, Ok(AlgorithmFamily::Rsa));
        check(&[ec("a", "P-384")], None, Algorithm::ES256, unknown);
        check(&[ec("a", "P-521")], None, Algorithm::ES384, unknown);
        check(&[json!({ "kty": "OKP", "crv": "X25519", "x": "AQAB" })], None, Algorithm::EdDSA, unknown);
        // A published symmetric key is never used.
        check(&[json!({ "kty": "oct", "k": "AQAB" })], None, Algorithm::HS256, unknown);
    }

    #[test]
    fn malformed_keys_are_ignored() {
        let keys = [
            json!(7),
            json!({ "kid": "a" }),
            json!({ "kty": "AKP", "kid": "a" }),
            ec("a", "secp256k1"),
            rsa("a"),
        ];
        check(&keys, Some("a"), Algorithm::RS256, Ok(AlgorithmFamily::Rsa));
        let spoilt = json!({ "kty": "RSA", "kid": "a", "n": "!", "e": "AQAB" });
        check(&[spoilt], Some("a"), Algorithm::RS256, Err(ProviderKeyFault::Malformed));
        assert!(KeySet::parse(b"[]").is_err() && KeySet::parse(b"{}").is_err());
    }
}
