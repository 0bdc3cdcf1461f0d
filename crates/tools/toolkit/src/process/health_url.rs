//! A health check over HTTP.

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use reqwest::redirect::Policy;
use reqwest::{Client, Url};
use std::error::Error;
use std::time::Duration;

/// The middleware of the SDKs does not count requests with this name as work.
const USER_AGENT: &str = concat!("guardian-health/", env!("CARGO_PKG_VERSION"));

/// A URL that must answer a GET with a status from 200 to 399, as for a probe of Kubernetes.
#[derive(Clone, Debug)]
pub struct HealthUrl {
    url: Url,
    client: Client,
}

impl HealthUrl {
    pub fn parse(text: &str) -> Result<Self, String> {
        let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let url = url.ok_or("expected a URL that begins with http:// or https://")?;
        // Each check connects anew: an old connection may lead to a worker that still has the previous configs.
        let mut client = Client::builder()
            .user_agent(USER_AGENT)
            .no_proxy()
            .redirect(Policy::none())
            .pool_max_idle_per_host(0);
        if url.scheme() == "http" {
            // A small container has no CA certificates.
            client = client.tls_certs_only(Vec::new());
        }
        Ok(Self { url, client: client.build().map_err(cause)? })
    }

    /// Makes the request. A failure quotes neither the URL nor the body, which may have secrets.
    pub fn check(&self, limit: Duration) -> BoxFuture<'static, Result<(), String>> {
        let response = self.client.get(self.url.clone()).timeout(limit).send();
        let result = response.map(move |response| match response.map(|response| response.status()) {
            Ok(status) if status.is_success() || status.is_redirection() => Ok(()),
            Ok(status) => Err(format!("the URL answered with {status}")),
            Err(error) if error.is_timeout() => {
                Err(format!("the URL did not answer within {} ms", limit.as_millis()))
            }
            Err(error) => Err(format!("the URL cannot be reached: {}", cause(error))),
        });
        result.boxed()
    }
}

fn cause(error: reqwest::Error) -> String {
    let mut cause: &dyn Error = &error.without_url();
    while let Some(next) = cause.source() {
        cause = next;
    }
    cause.to_string()
}
