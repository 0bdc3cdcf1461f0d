//! The settings of a client.

use crate::attempt::{Attempt, AttemptHook};
use crate::client::Client;
use crate::credential::Credential;
use crate::endpoints::Endpoints;
use crate::error::{Error, root};
use crate::nodes::Nodes;
use crate::patience::patient;
use crate::slashes::SlashCheck;
use crate::transport::Transport;
use guardian_api::{MANAGEMENT, PURPOSE_HEADER};
use reqwest::header::{HeaderName, HeaderValue};
use reqwest::{Certificate, Identity, Url};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Interval of keepalive probes to a silent node. A node that has vanished is detected within 30 s.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);
/// Slightly longer than the server's default request timeout of 10 s (`http.request_timeout_ms`).
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(12);
const TIMEOUT: Duration = Duration::from_secs(30);

/// The settings of a client. Only the endpoints are required.
#[derive(Debug)]
#[must_use]
pub struct ClientBuilder {
    endpoints: Vec<String>,
    credential: Credential,
    timeout: Duration,
    attempt_timeout: Duration,
    user_agent: String,
    is_management: bool,
    is_urgent: bool,
    companion: Option<Client>,
    ca: Vec<Vec<u8>>,
    identity: Option<Vec<u8>>,
    on_attempt: Option<AttemptHook>,
    on_warning: Option<fn(&str)>,
    on_coded_warning: Option<fn(&str, &str)>,
}

impl Default for ClientBuilder {
    fn default() -> Self {
        Self {
            endpoints: Vec::new(),
            credential: Credential::None,
            timeout: TIMEOUT,
            attempt_timeout: patient(ATTEMPT_TIMEOUT),
            user_agent: concat!("guardian-client/", env!("CARGO_PKG_VERSION")).to_owned(),
            is_management: false,
            is_urgent: false,
            companion: None,
            ca: Vec::new(),
            identity: None,
            on_attempt: None,
            on_warning: None,
            on_coded_warning: None,
        }
    }
}

impl ClientBuilder {
    /// The URLs of the nodes, such as `https://guardian1.example.org:8080`. Give several: the client uses one of them,
    /// and fails over to the others in a random order.
    pub fn endpoints(mut self, urls: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.endpoints.extend(urls.into_iter().map(Into::into));
        self
    }

    /// The credential. The default is none.
    pub fn credential(mut self, credential: Credential) -> Self {
        self.credential = credential;
        self
    }

    /// Authenticates with an API key.
    pub fn api_key(self, key: impl Into<String>) -> Self {
        self.credential(Credential::ApiKey(key.into().into()))
    }

    /// The timeout for a call with all its attempts. The default is 30 s.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// The timeout for one attempt. The default is 12 s. It should be longer than the `http.request_timeout_ms` of the
    /// nodes, so that a slow node can still return an error with the reason.
    pub fn attempt_timeout(mut self, timeout: Duration) -> Self {
        self.attempt_timeout = timeout;
        self
    }

    /// The name of the program in the audit and in the list of sessions.
    pub fn user_agent(mut self, name: impl Into<String>) -> Self {
        self.user_agent = name.into();
        self
    }

    /// Says that the program manages configs, as a backup or a dashboard does. Its reads then keep no config in use.
    pub fn for_management(mut self) -> Self {
        self.is_management = true;
        self
    }

    /// Asks the next node too if one has not responded within a second, for a program that stops harm. This applies to
    /// reads and to changes with an idempotency key, which are still made only once.
    pub fn urgent(mut self) -> Self {
        self.is_urgent = true;
        self
    }

    /// Uses the same node as another client with the same endpoints, so that only one of them waits for a failed node.
    pub fn failing_over_with(mut self, other: &Client) -> Self {
        self.companion = Some(other.clone());
        self
    }

    /// Trusts only these certificate authorities (PEM) instead of those of the system, or those that a join token pins.
    pub fn ca(mut self, pem: impl Into<Vec<u8>>) -> Self {
        self.ca.push(pem.into());
        self
    }

    /// Presents a client certificate: PEM with the certificate and its private key.
    pub fn client_certificate(mut self, pem: impl Into<Vec<u8>>) -> Self {
        self.identity = Some(pem.into());
        self
    }

    /// Calls a function with each warning about a change, such as that it stops a scheduled request.
    pub fn on_warning(mut self, hook: fn(&str)) -> Self {
        self.on_warning = Some(hook);
        self
    }

    /// As [`Self::on_warning`], with the code and then the message.
    pub fn on_coded_warning(mut self, hook: fn(&str, &str)) -> Self {
        self.on_coded_warning = Some(hook);
        self
    }

    /// Calls a function after each attempt of a call, for logs and metrics. The function must return quickly.
    pub fn on_attempt(mut self, hook: impl Fn(&Attempt<'_>) + Send + Sync + 'static) -> Self {
        self.on_attempt = Some(AttemptHook(Arc::new(hook)));
        self
    }

    /// Creates the client. It connects at the first call.
    pub fn build(mut self) -> Result<Client, Error> {
        let urls: Vec<String> = self.endpoints.iter().map(|url| endpoint(url)).collect::<Result<_, _>>()?;
        if urls.is_empty() {
            return Err(Error::Invalid("a client needs at least one endpoint".to_owned()));
        }
        if let (Credential::ShortLived(source), true) = (&self.credential, self.ca.is_empty()) {
            self.ca.extend(source.pinned_ca()?.map(String::into_bytes));
        }
        let mut http = reqwest::Client::builder()
            .connect_timeout(patient(CONNECT_TIMEOUT))
            .tcp_keepalive_interval(KEEPALIVE_INTERVAL)
            .user_agent(self.user_agent)
            .redirect(reqwest::redirect::Policy::none())
            .tcp_nodelay(true);
        if self.is_management {
            let purpose = (HeaderName::from_static(PURPOSE_HEADER), HeaderValue::from_static(MANAGEMENT));
            http = http.default_headers([purpose].into_iter().collect());
        }
        if urls.iter().all(|url| is_on_this_machine(url)) {
            // A proxy (`HTTP_PROXY`) cannot reach local nodes.
            http = http.no_proxy();
        }
        let invalid = |what: &str, error: reqwest::Error| Error::Invalid(format!("{what}: {}", root(&error)));
        if !self.ca.is_empty() {
            let mut authorities = Vec::new();
            for pem in &self.ca {
                let bundle = Certificate::from_pem_bundle(pem);
                authorities.extend(bundle.map_err(|error| invalid("invalid CA certificate", error))?);
            }
            if authorities.is_empty() {
                return Err(Error::Invalid("the CA file has no certificate in PEM".to_owned()));
            }
            http = http.tls_certs_only(authorities);
        } else if !urls.iter().any(|url| has_tls(url)) {
            // The system's CA certificates are not loaded, because a small container has none.
            http = http.tls_certs_only(Vec::new());
        }
        if let Some(pem) = &self.identity {
            let identity = Identity::from_pem(pem);
            http = http.identity(identity.map_err(|error| invalid("invalid client certificate", error))?);
        }
        let shared = self.companion.and_then(|other| other.endpoints().shared_for(&urls));
        let nodes = Nodes {
            http: http.build().map_err(|error| invalid("TLS cannot be set up", error))?,
            endpoints: shared.unwrap_or_else(|| Endpoints::new(urls)),
            is_urgent: self.is_urgent,
            on_attempt: self.on_attempt,
            on_warning: self.on_warning,
            on_coded_warning: self.on_coded_warning,
        };
        let Self { credential, timeout, attempt_timeout, .. } = self;
        Ok(Client::new(Transport {
            nodes,
            credential,
            timeout,
            attempt_timeout,
            slashes: SlashCheck::default(),
        }))
    }
}

/// The URL of a node without a trailing slash.
pub(crate) fn endpoint(text: &str) -> Result<String, Error> {
    let invalid = |why: &str| Error::Invalid(format!("invalid endpoint `{text}`: {why}"));
    let url = Url::parse(text).map_err(|error| invalid(&error.to_string()))?;
    if !matches!(url.scheme(), "http" | "https") {
        return Err(invalid("it must begin with http:// or https://"));
    }
    if !url.username().is_empty() || url.password().is_some() || url.query().is_some() {
        return Err(invalid("it must have no user, password or query"));
    }
    Ok(text.trim_end_matches('/').to_owned())
}

fn has_tls(url: &str) -> bool {
    Url::parse(url).is_ok_and(|url| url.scheme() == "https")
}

fn is_on_this_machine(url: &str) -> bool {
    let url = Url::parse(url).ok();
    let host = url.as_ref().and_then(Url::host_str).unwrap_or_default();
    let address = host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(endpoints: &[&str], complaint: &str) {
        let error =
            Client::builder().endpoints(endpoints.iter().copied()).build().expect_err("it is invalid");
        assert!(error.to_string().contains(complaint), "{endpoints:?}: {error}");
    }

    #[test]
    fn an_invalid_endpoint_is_reported_with_the_reason() {
        check(&[], "at least one endpoint");
        check(&["127.0.0.1:8080"], "`127.0.0.1:8080`");
        check(&["localhost:8080"], "must begin with http");
        check(&["http://a", "ftp://b"], "`ftp://b`");
        check(&["http://me:secret@a"], "no user, password");
    }

    #[test]
    fn only_other_machines_are_reached_through_a_proxy() {
        for url in ["http://localhost:8080", "https://127.0.0.1", "http://127.8.0.1:1", "http://[::1]:8080"] {
            assert!(is_on_this_machine(url), "{url}");
        }
        for url in ["http://localhost.example.org", "http://10.0.0.1:8080", "http://[::2]"] {
            assert!(!is_on_this_machine(url), "{url}");
        }
    }

    #[test]
    fn an_invalid_certificate_is_reported() {
        let built = Client::builder().endpoints(["https://a"]).ca("no PEM").build();
        assert!(built.expect_err("it is invalid").to_string().contains("CA"), "the message names the CA");
    }
}
