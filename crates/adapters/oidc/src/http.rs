//! The HTTP client for providers: TLS, known hosts only, no redirects, bounded time and response size.

use crate::ANSWER_BYTES_MAX;
use crate::settings::{OidcSettings, SettingsFault, is_secure};
use reqwest::header::{ACCEPT, CONTENT_TYPE};
use reqwest::{Certificate, Client, RequestBuilder, StatusCode, redirect};
use std::collections::BTreeSet;
use std::time::Duration;
use url::{Host, Url, form_urlencoded};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout of a whole request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HttpFault {
    #[error("the address is not allowed for requests to the provider")]
    Address,
    #[error("the response is longer than {ANSWER_BYTES_MAX} bytes")]
    TooLong,
    #[error("the request failed")]
    Failed(#[source] reqwest::Error),
}

/// A provider's response with any status.
pub(crate) struct ProviderResponse {
    pub(crate) status: StatusCode,
    /// The media type in lower case, without parameters; `None` if it is absent or not ASCII.
    pub(crate) media_type: Option<String>,
    pub(crate) body: Vec<u8>,
}

/// Builds the HTTP client that all providers share.
pub(crate) fn client(settings: &OidcSettings) -> Result<Client, SettingsFault> {
    let mut roots = Vec::new();
    for pem in &settings.extra_roots {
        roots.extend(
            Certificate::from_pem_bundle(pem).map_err(|error| SettingsFault::Roots(Box::new(error)))?,
        );
    }
    Client::builder()
        .redirect(redirect::Policy::none())
        .connect_timeout(CONNECT_TIMEOUT)
        .timeout(REQUEST_TIMEOUT)
        .https_only(!settings.loopback_http)
        .tls_certs_merge(roots)
        .build()
        .map_err(|error| SettingsFault::Roots(Box::new(error)))
}

/// A client restricted to known hosts.
#[derive(Clone, Debug)]
pub(crate) struct RestrictedClient {
    client: Client,
    hosts: BTreeSet<String>,
    loopback_http: bool,
}

/// The host and port of a URL; `None` if they are missing.
fn authority(url: &Url) -> Option<String> {
    Some(format!("{}:{}", url.host_str()?, url.port_or_known_default()?))
}

impl RestrictedClient {
    /// A client for the host of the issuer.
    pub(crate) fn new(client: Client, issuer: &Url, loopback_http: bool) -> Self {
        Self { client, hosts: authority(issuer).into_iter().collect(), loopback_http }
    }

    /// Permits the host of an endpoint; returns false if the endpoint is refused. The endpoint must use TLS. An IP
    /// address is permitted only if it is the issuer's, so that a provider cannot direct requests to internal
    /// addresses.
    pub(crate) fn permit(&mut self, endpoint: &Url) -> bool {
        let Some(authority) = authority(endpoint) else { return false };
        let known = self.hosts.contains(&authority);
        let named = matches!(endpoint.host(), Some(Host::Domain(_)));
        let fine = is_secure(endpoint, self.loopback_http) && (known || named);
        if fine {
            self.hosts.insert(authority);
        }
        fine
    }

    /// Sends a GET request, with the access token `bearer` if there is one.
    pub(crate) async fn get(&self, url: &Url, bearer: Option<&str>) -> Result<ProviderResponse, HttpFault> {
        // Some providers serve their key set only with the second type.
        let mut request =
            self.client.get(url.clone()).header(ACCEPT, "application/json, application/jwk-set+json");
        if let Some(token) = bearer {
            request = request.bearer_auth(token);
        }
        self.send(url, request).await
    }

    /// Sends a form, with HTTP Basic authentication if `basic` has a user and a password.
    pub(crate) async fn post_form(
        &self,
        url: &Url,
        form: &[(&str, &str)],
        basic: Option<(&str, &str)>,
    ) -> Result<ProviderResponse, HttpFault> {
        let body = form_urlencoded::Serializer::new(String::new()).extend_pairs(form).finish();
        let mut request = self.client.post(url.clone()).header(ACCEPT, "application/json").body(body);
        request = request.header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        if let Some((user, password)) = basic {
            request = request.basic_auth(user, Some(password));
        }
        self.send(url, request).await
    }

    async fn send(&self, url: &Url, request: RequestBuilder) -> Result<ProviderResponse, HttpFault> {
        let known = authority(url).is_some_and(|authority| self.hosts.contains(&authority));
        if !known || !is_secure(url, self.loopback_http) {
            return Err(HttpFault::Address);
        }
        let mut response = request.send().await.map_err(HttpFault::Failed)?;
        let status = response.status();
        let media_type = response.headers().get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let essence = |value: &str| value.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
        let media_type = media_type.map(essence);
        let mut body = Vec::new();
        while let Some(part) = response.chunk().await.map_err(HttpFault::Failed)? {
            if body.len() + part.len() > ANSWER_BYTES_MAX {
                return Err(HttpFault::TooLong);
            }
            body.extend_from_slice(&part);
        }
        Ok(ProviderResponse { status, media_type, body })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(issuer: &str, endpoint: &str, loopback_http: bool, expected: bool) {
        let url = |text: &str| Url::parse(text).expect("an address");
        let http = client(&OidcSettings::default()).expect("valid settings");
        let mut client = RestrictedClient::new(http, &url(issuer), loopback_http);
        assert_eq!(client.permit(&url(endpoint)), expected, "{issuer} {endpoint}");
    }

    #[test]
    fn only_https_endpoints_without_foreign_ip_addresses_are_permitted() {
        check("https://idp.test", "https://idp.test/token", false, true);
        check("https://idp.test", "https://tokens.idp.test/token", false, true);
        check("https://idp.test", "http://idp.test/token", false, false);
        check("https://idp.test", "https://169.254.169.254/latest", false, false);
        check("https://idp.test", "https://[::ffff:a9fe:a9fe]/latest", false, false);
        check("https://10.0.0.1", "https://10.0.0.1/token", false, true);
        check("https://10.0.0.1", "https://10.0.0.1:8443/token", false, false);
        check("http://127.0.0.1:1", "http://127.0.0.1:1/token", true, true);
        check("http://127.0.0.1:1", "http://127.0.0.1:2/token", true, false);
        check("http://127.0.0.1:1", "http://idp.test/token", true, false);
        check("https://idp.test", "data:,x", false, false);
    }
}
