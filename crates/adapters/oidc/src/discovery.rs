//! Provider metadata (OpenID Connect Discovery) and signing keys, fetched and cached.
//!
//! Concurrent callers share one request and its result, even if the request fails.

use crate::fault::{invalid, unavailable, unreachable};
use crate::http::RestrictedClient;
use crate::keys::KeySet;
use application::ports::identity::ProviderError;
use reqwest::StatusCode;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;
use url::Url;

/// Maximum age of cached metadata and keys.
const CACHE_LIFETIME: Duration = Duration::from_hours(1);
/// Minimum interval between key fetches. A token with an unknown key triggers a fetch, so without this interval any
/// client could flood the provider with fetches.
pub(crate) const KEYS_AGAIN: Duration = Duration::from_mins(1);

/// The fields of the provider metadata (OpenID Connect Discovery section 3) that Guardian uses.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Metadata {
    issuer: String,
    pub(crate) authorization_endpoint: Url,
    pub(crate) token_endpoint: Url,
    pub(crate) userinfo_endpoint: Option<Url>,
    jwks_uri: Url,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

impl Metadata {
    /// Whether a client with a secret may use HTTP Basic authentication, which is the default.
    pub(crate) fn accepts_basic(&self) -> bool {
        let methods = self.token_endpoint_auth_methods_supported.as_ref();
        methods.is_none_or(|methods| methods.iter().any(|method| method == "client_secret_basic"))
    }
}

/// The metadata and the keys of a provider.
#[derive(Clone, Debug)]
pub(crate) struct DiscoveredProvider {
    pub(crate) metadata: Metadata,
    pub(crate) keys: KeySet,
    /// The client for the endpoints of this provider.
    pub(crate) client: RestrictedClient,
    fetched: Instant,
    keys_fetched: Instant,
}

#[derive(Debug, Default)]
struct CachedDiscovery {
    current: Option<Arc<DiscoveredProvider>>,
    failed: Option<Instant>,
    keys_failed: Option<Instant>,
}

/// The metadata cache of one provider.
#[derive(Debug)]
pub(crate) struct Discovery {
    issuer: String,
    client: RestrictedClient,
    known: Mutex<CachedDiscovery>,
}

impl Discovery {
    pub(crate) fn new(issuer: String, client: RestrictedClient) -> Self {
        Self { issuer, client, known: Mutex::default() }
    }

    /// Returns the cached metadata. Expired metadata is still used if the provider is unavailable.
    pub(crate) async fn get(&self) -> Result<Arc<DiscoveredProvider>, ProviderError> {
        let asked = Instant::now();
        let mut known = self.known.lock().await;
        if let Some(current) =
            known.current.as_ref().filter(|current| current.fetched.elapsed() < CACHE_LIFETIME)
        {
            return Ok(Arc::clone(current));
        }
        if known.failed.is_none_or(|failed| failed < asked) {
            match self.fetch().await {
                Ok(new) => known.current = Some(Arc::new(new)),
                Err(error) => {
                    known.failed = Some(Instant::now());
                    if known.current.is_none() {
                        return Err(error);
                    }
                    tracing::warn!(issuer = %self.issuer, %error, "identity provider metadata not refreshed: using the cached version");
                }
            }
        }
        known.current.clone().ok_or_else(|| unavailable("the latest request for its metadata failed"))
    }

    /// Returns the provider with newer keys than those in `seen`, from the cache or by a new fetch. Returns `None` if
    /// the cache has no newer keys and the last fetch was less than [`KEYS_AGAIN`] ago.
    pub(crate) async fn newer_keys(
        &self,
        seen: &DiscoveredProvider,
    ) -> Result<Option<Arc<DiscoveredProvider>>, ProviderError> {
        let mut known = self.known.lock().await;
        let Some(current) = known.current.clone() else { return Ok(None) };
        if current.keys_fetched > seen.keys_fetched {
            return Ok(Some(current));
        }
        let last = known.keys_failed.map_or(current.keys_fetched, |failed| failed.max(current.keys_fetched));
        if last.elapsed() < KEYS_AGAIN {
            return Ok(None);
        }
        let keys = keys(&current.client, &current.metadata).await.inspect_err(|_| {
            known.keys_failed = Some(Instant::now());
        })?;
        let new = DiscoveredProvider { keys, keys_fetched: Instant::now(), ..(*current).clone() };
        let new = Arc::new(new);
        known.current = Some(Arc::clone(&new));
        Ok(Some(new))
    }

    /// Fetches metadata and keys. The metadata must come from the issuer's host; the endpoints that it names
    /// are checked by [`RestrictedClient::permit`].
    async fn fetch(&self) -> Result<DiscoveredProvider, ProviderError> {
        let metadata = self.metadata().await?;
        let mut client = self.client.clone();
        let direct =
            [&metadata.token_endpoint, &metadata.jwks_uri].into_iter().chain(&metadata.userinfo_endpoint);
        // Guardian never calls the authorization endpoint, but checks it too, because the user's browser visits it.
        for endpoint in direct.chain([&metadata.authorization_endpoint]) {
            if !client.permit(endpoint) {
                return Err(invalid("its metadata names an endpoint that is not allowed"));
            }
        }
        let keys = keys(&client, &metadata).await?;
        let now = Instant::now();
        Ok(DiscoveredProvider { metadata, keys, client, fetched: now, keys_fetched: now })
    }

    async fn metadata(&self) -> Result<Metadata, ProviderError> {
        let base = self.issuer.strip_suffix('/').unwrap_or(&self.issuer);
        let address = format!("{base}/.well-known/openid-configuration");
        let address = Url::parse(&address).map_err(|_| invalid("its issuer is not a URL"))?;
        let response = self.client.get(&address, None).await.map_err(unreachable)?;
        if response.status != StatusCode::OK {
            return Err(unavailable("its metadata does not exist"));
        }
        let metadata: Metadata =
            serde_json::from_slice(&response.body).map_err(|_| invalid("its metadata is malformed"))?;
        // The issuer strings must be identical (OpenID Connect Discovery section 4.3).
        if metadata.issuer != self.issuer {
            return Err(invalid("its metadata names another issuer"));
        }
        Ok(metadata)
    }
}

async fn keys(client: &RestrictedClient, metadata: &Metadata) -> Result<KeySet, ProviderError> {
    let response = client.get(&metadata.jwks_uri, None).await.map_err(unreachable)?;
    if response.status != StatusCode::OK {
        return Err(unavailable("its key set does not exist"));
    }
    KeySet::parse(&response.body).map_err(|_| invalid("its key set is malformed"))
}
