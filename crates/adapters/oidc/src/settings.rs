//! Settings of providers.

use domain::{GroupName, ProviderName};
use secrecy::SecretString;
use std::net::IpAddr;
use url::{Host, Url};

/// Maximum number of providers.
pub const PROVIDERS_MAX: usize = 16;

/// The settings of one provider.
#[derive(Clone, Debug)]
pub struct ProviderSettings {
    /// The provider's name in Guardian's URLs.
    pub name: ProviderName,
    /// The issuer, exactly as in the provider's tokens.
    pub issuer: String,
    /// The client id of Guardian.
    pub client_id: String,
    /// The client secret; `None` for a public client.
    pub client_secret: Option<SecretString>,
    /// The redirect URI. Must differ for each provider, so that a response of one provider is never accepted
    /// for another (RFC 9700 section 4.4.2.2).
    pub redirect_uri: String,
    /// The requested scopes besides `openid`; usually `email` and `profile`.
    pub scopes: Vec<String>,
    /// Whether an email address counts as verified if the provider does not say whether it is.
    pub trust_email: bool,
    /// The claim with the user's groups; `None` to ignore groups.
    pub groups_claim: Option<String>,
    /// Mapping from the provider's groups to groups of Guardian.
    pub groups: Vec<(String, GroupName)>,
}

/// The settings of all providers.
#[derive(Clone, Debug, Default)]
pub struct OidcSettings {
    pub providers: Vec<ProviderSettings>,
    /// Whether HTTP without TLS is permitted on the loopback interface, for development and tests.
    pub loopback_http: bool,
    /// Additional trusted root certificates, as PEM.
    pub extra_roots: Vec<Vec<u8>>,
}

/// Why the settings are invalid.
#[derive(Debug, thiserror::Error)]
pub enum SettingsFault {
    /// More than `PROVIDERS_MAX`.
    #[error("at most {PROVIDERS_MAX} identity providers are allowed")]
    TooMany,
    /// Two providers have the same name.
    #[error("identity provider {0:?}: the name must be unique")]
    SharedName(ProviderName),
    /// An issuer or a redirect URI is malformed.
    #[error("identity provider {0:?}: {1} must be an https URL without query, fragment or user")]
    Address(ProviderName, &'static str),
    /// Two providers have the same redirect URI.
    #[error("identity provider {0:?}: redirect_uri must differ from that of {1:?}")]
    SharedRedirect(ProviderName, ProviderName),
    /// The client id is missing.
    #[error("identity provider {0:?}: client_id must not be empty")]
    ClientId(ProviderName),
    /// A root certificate is invalid.
    #[error("the trusted certificates cannot be used")]
    Roots(#[source] Box<dyn std::error::Error + Send + Sync>),
}

impl OidcSettings {
    /// Checks the settings without sending a request.
    pub fn check(&self) -> Result<(), SettingsFault> {
        if self.providers.len() > PROVIDERS_MAX {
            return Err(SettingsFault::TooMany);
        }
        for (index, provider) in self.providers.iter().enumerate() {
            let others = &self.providers[..index];
            let name = &provider.name;
            if others.iter().any(|other| other.name == *name) {
                return Err(SettingsFault::SharedName(name.clone()));
            }
            if !is_address(&provider.issuer, self.loopback_http) {
                return Err(SettingsFault::Address(name.clone(), "issuer"));
            }
            if !is_address(&provider.redirect_uri, self.loopback_http) {
                return Err(SettingsFault::Address(name.clone(), "redirect_uri"));
            }
            if let Some(other) = others.iter().find(|other| other.redirect_uri == provider.redirect_uri) {
                return Err(SettingsFault::SharedRedirect(name.clone(), other.name.clone()));
            }
            if provider.client_id.is_empty() {
                return Err(SettingsFault::ClientId(name.clone()));
            }
        }
        Ok(())
    }
}

fn is_address(text: &str, loopback_http: bool) -> bool {
    Url::parse(text).is_ok_and(|url| {
        is_secure(&url, loopback_http)
            && url.query().is_none()
            && url.fragment().is_none()
            && url.username().is_empty()
            && url.password().is_none()
    })
}

/// Whether the URL is protected by TLS, or is a permitted loopback URL.
pub(crate) fn is_secure(url: &Url, loopback_http: bool) -> bool {
    let loopback = match url.host() {
        Some(Host::Ipv4(address)) => IpAddr::V4(address).is_loopback(),
        Some(Host::Ipv6(address)) => IpAddr::V6(address).is_loopback(),
        Some(Host::Domain(name)) => name == "localhost",
        None => return false,
    };
    url.scheme() == "https" || (url.scheme() == "http" && loopback && loopback_http)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn provider(name: &str, issuer: &str, redirect_uri: &str) -> ProviderSettings {
        ProviderSettings {
            name: ProviderName::parse(name).expect("a name"),
            issuer: issuer.to_owned(),
            client_id: "guardian".to_owned(),
            client_secret: Some("hunter2".into()),
            redirect_uri: redirect_uri.to_owned(),
            scopes: Vec::new(),
            trust_email: false,
            groups_claim: None,
            groups: Vec::new(),
        }
    }

    fn check(providers: Vec<ProviderSettings>, loopback_http: bool, expected: &str) {
        let settings = OidcSettings { providers, loopback_http, extra_roots: Vec::new() };
        let found = settings.check().err().map_or_default(|fault| fault.to_string());
        assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{found:?}");
        assert!(!format!("{settings:?}").contains("hunter2"));
    }

    #[test]
    fn invalid_settings_are_refused() {
        const BACK: &str = "https://guardian.test/back/a";
        let single = |name: &str, issuer: &str| vec![provider(name, issuer, BACK)];
        check(single("a", "https://idp.test/realm"), false, "");
        check(single("a", "idp.test"), false, "issuer must be");
        check(single("a", "https://idp.test/?a=b"), false, "issuer must be");
        check(single("a", "https://me@idp.test/"), false, "issuer must be");
        check(single("a", "http://idp.test"), true, "issuer must be");
        check(single("a", "http://127.0.0.1:8080"), false, "issuer must be");
        check(single("a", "http://127.0.0.1:8080"), true, "");
        check(single("a", "http://[::1]:8080"), true, "");
        check(single("a", "http://localhost"), true, "");
        check(single("a", "http://127.0.0.1.evil.test"), true, "issuer must be");
        check(vec![provider("a", "https://idp.test", "javascript:alert(1)")], true, "redirect_uri must be");
        let a = provider("a", "https://a.test", BACK);
        let b = provider("b", "https://b.test", BACK);
        check(vec![a.clone(), b], false, "must differ from that of \"a\"");
        check(vec![a.clone(), a], false, "name must be unique");
        let many = (0..17).map(|n| provider(&n.to_string(), "https://a.test", &format!("{BACK}{n}")));
        check(many.collect(), false, "at most 16");
    }
}
