//! The tokens of workloads, such as pods and CI jobs. The keys of an issuer come from the trust rule, or from the
//! issuer's discovery document through a fetcher that guards the address.

use crate::keys::KeySet;
use crate::signed::{SignedFault, verify};
use application::enrolment::{ForeignFault, ForeignTokens};
use async_trait::async_trait;
use domain::TrustTerms;
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;
use url::{Host, Url};

/// After this time, keys are fetched again.
const KEYS_FRESH: Duration = Duration::from_mins(10);
/// For how long keys stay in use while their issuer is away.
const KEYS_USABLE: Duration = Duration::from_hours(1);
/// The shortest time between two fetches from one issuer. Anybody can present a token with an unknown key.
const FETCH_PAUSE: Duration = Duration::from_secs(5);
/// Maximum number of issuers whose keys are retained.
const ISSUERS_MAX: usize = 1000;

/// Fetches the documents of issuers.
#[async_trait]
pub trait IssuerFetcher: Send + Sync {
    /// The body of a successful response, within a limit of size and time. The error is shown to the caller.
    async fn get(&self, url: &str) -> Result<Vec<u8>, String>;
}

/// Verifies the signatures of workloads' tokens.
pub struct WorkloadIssuers {
    fetcher: Box<dyn IssuerFetcher>,
    issuers: Mutex<HashMap<String, Arc<tokio::sync::Mutex<IssuerKeys>>>>,
}

/// What is known about one issuer.
#[derive(Default)]
struct IssuerKeys {
    keys: Option<(Arc<KeySet>, Instant)>,
    /// When the last fetch ended, and why it failed.
    last_fetch: Option<(Instant, Option<String>)>,
}

impl std::fmt::Debug for WorkloadIssuers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("WorkloadIssuers").finish_non_exhaustive()
    }
}

impl WorkloadIssuers {
    pub fn new(fetcher: Box<dyn IssuerFetcher>) -> Self {
        Self { fetcher, issuers: Mutex::default() }
    }

    /// The keys of an issuer. They are fetched if they are older than `age_max`; concurrent callers share the fetch.
    async fn keys(&self, issuer: &str, age_max: Duration) -> Result<Arc<KeySet>, ForeignFault> {
        let slot = {
            let mut issuers = self.issuers.lock();
            if issuers.len() >= ISSUERS_MAX && !issuers.contains_key(issuer) {
                issuers.clear();
            }
            issuers.entry(issuer.to_owned()).or_default().clone()
        };
        let mut known = slot.lock().await;
        let is_due = known.keys.as_ref().is_none_or(|(_, at)| at.elapsed() >= age_max)
            && known.last_fetch.as_ref().is_none_or(|(at, _)| at.elapsed() >= FETCH_PAUSE);
        if is_due {
            let fetched = self.fetch(issuer).await;
            let now = Instant::now();
            known.last_fetch =
                Some((now, fetched.map(|keys| known.keys = Some((Arc::new(keys), now))).err()));
        }
        let usable = known.keys.as_ref().filter(|(_, at)| at.elapsed() < KEYS_USABLE);
        let reason = || known.last_fetch.as_ref().and_then(|(_, reason)| reason.clone()).unwrap_or_default();
        usable.map(|(keys, _)| keys.clone()).ok_or_else(|| ForeignFault::Unavailable(reason()))
    }

    /// Follows the discovery document (`OpenID` Connect Discovery 1.0, section 4) to the keys.
    async fn fetch(&self, issuer: &str) -> Result<KeySet, String> {
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let document: Value = serde_json::from_slice(&self.fetcher.get(&url).await?).unwrap_or_default();
        if document["issuer"] != issuer {
            return Err("its discovery document is not JSON, or names another issuer".to_owned());
        }
        let url = document["jwks_uri"].as_str().filter(|url| is_protected(url));
        let body = self.fetcher.get(url.ok_or("its discovery document has no jwks_uri with HTTPS")?).await?;
        KeySet::parse(&body).map_err(|_| "its keys are not a JWK set".to_owned())
    }
}

#[async_trait]
impl ForeignTokens for WorkloadIssuers {
    fn check(&self, terms: &TrustTerms) -> Result<(), (&'static str, String)> {
        let (is_valid, field, rule) = match &terms.keys {
            Some(keys) => (
                KeySet::parse(keys.as_bytes()).is_ok_and(|keys| keys.is_public()) && !has_private_part(keys),
                "keys",
                "must be a JWK set with at least one key, and only public keys",
            ),
            None => (
                is_protected(&terms.issuer) && !terms.issuer.contains(['?', '#']),
                "issuer",
                "must be an https:// URL without a query, unless the rule has the issuer's keys",
            ),
        };
        if is_valid { Ok(()) } else { Err((field, rule.to_owned())) }
    }

    async fn claims(&self, terms: &TrustTerms, token: &str) -> Result<Value, ForeignFault> {
        let verified = if let Some(keys) = &terms.keys {
            let keys = KeySet::parse(keys.as_bytes());
            verify(token, &keys.map_err(|error| ForeignFault::Unavailable(error.to_string()))?)
        } else {
            match verify(token, &*self.keys(&terms.issuer, KEYS_FRESH).await?) {
                // The issuer may have a new key.
                Err(SignedFault::UnknownKey) => {
                    verify(token, &*self.keys(&terms.issuer, Duration::ZERO).await?)
                }
                other => other,
            }
        };
        let payload = verified.map_err(refusal)?.payload;
        serde_json::from_slice(&payload).map_err(|_| refusal(SignedFault::Malformed))
    }
}

fn refusal(fault: SignedFault) -> ForeignFault {
    ForeignFault::Refused(match fault {
        SignedFault::Malformed | SignedFault::Header => "is not a signed JWT",
        SignedFault::Algorithm => "is not signed with RSA, ECDSA or EdDSA",
        SignedFault::UnknownKey | SignedFault::AmbiguousKey => "names no key of the issuer",
        SignedFault::Signature => "has a signature that the issuer's key does not verify",
    })
}

/// Whether the network cannot alter what comes from this URL: it has TLS, or it is on this machine.
fn is_protected(url: &str) -> bool {
    let Ok(url) = Url::parse(url) else { return false };
    let is_local = match url.host() {
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        Some(Host::Domain(_)) | None => false,
    };
    let has_user = !url.username().is_empty() || url.password().is_some();
    !has_user && (url.scheme() == "https" || (url.scheme() == "http" && is_local))
}

/// Whether a key of the set has a private exponent or scalar (RFC 7518, section 6).
fn has_private_part(keys: &str) -> bool {
    let set: Value = serde_json::from_str(keys).unwrap_or_default();
    set["keys"].as_array().into_iter().flatten().any(|key| key.get("d").is_some())
}
