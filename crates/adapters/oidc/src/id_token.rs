//! Verification of ID tokens (`OpenID` Connect Core section 3.1.3.7).

use crate::claims::ProfileClaims;
use crate::fault::{invalid, parse, refused};
use crate::keys::KeySet;
use crate::signed::{SignedFault, VerifiedPayload, verify};
use application::ports::identity::ProviderError;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use domain::{Digest, Timestamp};
use jsonwebtoken::Algorithm;
use serde::Deserialize;
use serde_json::Number;
use sha2::{Digest as _, Sha256, Sha384, Sha512};

/// How far a provider's clock may be ahead, in milliseconds. Does not extend the lifetime of a token.
const LEEWAY_MS: i64 = 60_000;
/// Maximum length of a subject, in bytes (`OpenID` Connect Core section 2).
const SUBJECT_BYTES_MAX: usize = 255;

/// The expected values of the claims of an ID token.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ExpectedClaims<'a> {
    pub(crate) issuer: &'a str,
    pub(crate) client_id: &'a str,
    /// The nonce of the authorization request.
    pub(crate) nonce: &'a str,
    /// The access token of the same response.
    pub(crate) access_token: &'a str,
    pub(crate) at: Timestamp,
}

/// The claims of an ID token; `sub`, `iss`, `aud`, `exp` and `iat` are required.
#[derive(Debug, Deserialize)]
pub(crate) struct IdTokenClaims {
    pub(crate) sub: String,
    iss: String,
    aud: Audience,
    exp: NumericDate,
    iat: NumericDate,
    nbf: Option<NumericDate>,
    nonce: Option<String>,
    azp: Option<String>,
    at_hash: Option<String>,
    #[serde(flatten)]
    pub(crate) profile: ProfileClaims,
}

/// The claims of a signed userinfo response.
#[derive(Debug, Deserialize)]
struct SignedUserinfo {
    iss: String,
    aud: Audience,
}

/// One audience or several.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Audience {
    One(String),
    Many(Vec<String>),
}

impl Audience {
    /// Whether `client_id` is the audience. A token with further audiences is refused, even if `azp` is this
    /// client, because no other audience is trusted.
    fn is(&self, client_id: &str) -> bool {
        match self {
            Self::One(audience) => audience == client_id,
            Self::Many(many) => !many.is_empty() && many.iter().all(|audience| audience == client_id),
        }
    }
}

/// Seconds since 1970, perhaps with a fraction (RFC 7519 section 2).
#[derive(Debug, Deserialize)]
struct NumericDate(Number);

impl NumericDate {
    fn millis(&self) -> i64 {
        #[expect(clippy::cast_possible_truncation, reason = "saturates")]
        let of_float = |seconds: f64| (seconds * 1000.0).floor() as i64;
        match self.0.as_i64() {
            Some(seconds) => seconds.saturating_mul(1000),
            // `of_float` never gets NaN, because JSON cannot express it.
            None => self.0.as_f64().map_or(0, of_float),
        }
    }
}

/// Why an ID token is not accepted.
#[derive(Debug)]
pub(crate) struct IdTokenFault {
    pub(crate) error: ProviderError,
    /// Whether the token may be signed with a key that is not cached yet.
    pub(crate) may_be_new_key: bool,
}

impl From<ProviderError> for IdTokenFault {
    fn from(error: ProviderError) -> Self {
        Self { error, may_be_new_key: false }
    }
}

impl From<SignedFault> for IdTokenFault {
    fn from(fault: SignedFault) -> Self {
        let may_be_new_key = matches!(fault, SignedFault::UnknownKey | SignedFault::Signature);
        Self { error: of_signed("the token endpoint", fault), may_be_new_key }
    }
}

fn of_signed(endpoint: &str, fault: SignedFault) -> ProviderError {
    refused(match fault {
        SignedFault::Malformed => return invalid(&format!("{endpoint} returned a malformed token")),
        SignedFault::Header => "form",
        SignedFault::Algorithm => "algorithm",
        SignedFault::UnknownKey => "unknown key",
        SignedFault::AmbiguousKey => "ambiguous key",
        SignedFault::Signature => "signature",
    })
}

/// Verifies an ID token; returns its claims.
pub(crate) fn verify_id_token(
    token: &str,
    keys: &KeySet,
    expected: &ExpectedClaims<'_>,
) -> Result<IdTokenClaims, IdTokenFault> {
    let VerifiedPayload { payload, algorithm } = verify(token, keys)?;
    let claims: IdTokenClaims = parse("the token endpoint", &payload)?;
    let sub_bytes = 1..=SUBJECT_BYTES_MAX;
    let rules = [
        ("issuer", is_issuer(&claims.iss, expected.issuer)),
        ("audience", claims.aud.is(expected.client_id)),
        ("audience", claims.azp.as_ref().is_none_or(|party| party == expected.client_id)),
        ("time", claims.is_current(expected.at)),
        ("nonce", claims.nonce.as_ref().is_some_and(|nonce| is_same(nonce, expected.nonce))),
        (
            "form",
            claims.at_hash.as_ref().is_none_or(|hash| *hash == half_hash(algorithm, expected.access_token)),
        ),
        ("subject", sub_bytes.contains(&claims.sub.len())),
    ];
    match rules.into_iter().find(|(_, holds)| !holds) {
        Some((rule, _)) => Err(refused(rule).into()),
        None => Ok(claims),
    }
}

/// Verifies a signed userinfo response (`OpenID` Connect Core section 5.3.2); returns the JSON of its claims.
pub(crate) fn verify_userinfo(
    token: &str,
    keys: &KeySet,
    issuer: &str,
    client_id: &str,
) -> Result<Vec<u8>, ProviderError> {
    const ENDPOINT: &str = "the userinfo endpoint";
    let payload = verify(token, keys).map_err(|fault| of_signed(ENDPOINT, fault))?.payload;
    let claims: SignedUserinfo = parse(ENDPOINT, &payload)?;
    if claims.iss != issuer {
        return Err(refused("issuer"));
    }
    if !claims.aud.is(client_id) {
        return Err(refused("audience"));
    }
    Ok(payload)
}

impl IdTokenClaims {
    fn is_current(&self, at: Timestamp) -> bool {
        let latest = at.0.saturating_add(LEEWAY_MS);
        let begun = |date: &NumericDate| date.millis() <= latest;
        at.0 < self.exp.millis() && begun(&self.iat) && self.nbf.as_ref().is_none_or(begun)
    }
}

/// Whether the claim `iss` names the issuer. Google documents that its tokens may omit the scheme.
fn is_issuer(iss: &str, issuer: &str) -> bool {
    iss == issuer || (iss, issuer) == ("accounts.google.com", "https://accounts.google.com")
}

/// Compares digests, so that timing reveals nothing about the strings.
fn is_same(a: &str, b: &str) -> bool {
    Digest::of(&[a.as_bytes()]) == Digest::of(&[b.as_bytes()])
}

/// Computes `at_hash`: hashes the access token with the hash function of `algorithm`, and encodes the left half.
fn half_hash(algorithm: Algorithm, access_token: &str) -> String {
    let hash = match algorithm {
        Algorithm::RS256 | Algorithm::PS256 | Algorithm::ES256 => Sha256::digest(access_token).to_vec(),
        Algorithm::RS384 | Algorithm::PS384 | Algorithm::ES384 => Sha384::digest(access_token).to_vec(),
        // RS512, PS512, and EdDSA with Ed25519.
        _ => Sha512::digest(access_token).to_vec(),
    };
    URL_SAFE_NO_PAD.encode(&hash[..hash.len() / 2])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_google_may_omit_the_scheme_of_its_issuer() {
        assert!(is_issuer("accounts.google.com", "https://accounts.google.com"));
        assert!(!is_issuer("idp.test", "https://idp.test"));
        assert!(!is_issuer("accounts.google.com", "https://idp.test"));
    }
}
