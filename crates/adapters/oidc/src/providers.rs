//! The configured providers.

use crate::discovery::Discovery;
use crate::http::{RestrictedClient, client};
use crate::settings::{OidcSettings, SettingsFault};
use crate::sign_in::Provider;
use application::ports::identity::{ExternalProfile, IdentityProviders, PendingSignIn, ProviderError};
use async_trait::async_trait;
use domain::{GroupName, ProviderName, Timestamp};
use std::collections::BTreeMap;
use url::Url;

#[derive(Debug)]
pub struct OidcProviders {
    by_name: BTreeMap<ProviderName, Provider>,
}

impl OidcProviders {
    /// Checks the settings. Sends no request: an unavailable provider does not prevent the start of a node.
    pub fn new(settings: OidcSettings) -> Result<Self, SettingsFault> {
        settings.check()?;
        let mut by_name = BTreeMap::new();
        // Without providers, do not build an HTTP client: it needs the system's root certificates, which a small
        // container may lack.
        if settings.providers.is_empty() {
            return Ok(Self { by_name });
        }
        let client = client(&settings)?;
        for provider in settings.providers {
            let issuer = Url::parse(&provider.issuer)
                .map_err(|_| SettingsFault::Address(provider.name.clone(), "issuer"))?;
            let client = RestrictedClient::new(client.clone(), &issuer, settings.loopback_http);
            let discovery = Discovery::new(provider.issuer.clone(), client);
            by_name.insert(provider.name.clone(), Provider { settings: provider, discovery });
        }
        Ok(Self { by_name })
    }
}

#[async_trait]
impl IdentityProviders for OidcProviders {
    fn names(&self) -> Vec<ProviderName> {
        self.by_name.keys().cloned().collect()
    }

    async fn begin(
        &self,
        provider: &ProviderName,
        state: &str,
        at: Timestamp,
    ) -> Result<(String, PendingSignIn), ProviderError> {
        self.by_name.get(provider).ok_or(ProviderError::Unknown)?.begin(state, at).await
    }

    async fn finish(
        &self,
        pending: &PendingSignIn,
        code: &str,
        at: Timestamp,
    ) -> Result<ExternalProfile, ProviderError> {
        let provider = self.by_name.get(&pending.provider).ok_or(ProviderError::Unknown)?;
        provider.finish(pending, code, at).await
    }

    fn groups(&self, provider: &ProviderName) -> Vec<(String, GroupName)> {
        self.by_name.get(provider).map_or_default(|provider| provider.settings.groups.clone())
    }
}
