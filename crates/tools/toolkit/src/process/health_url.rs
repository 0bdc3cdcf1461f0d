//! A health check over HTTP.

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use parking_lot::{Mutex, MutexGuard};
use reqwest::redirect::Policy;
use reqwest::{Client, Response, StatusCode, Url};
use std::collections::BTreeMap;
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

/// The middleware of the SDKs does not count requests with this name as work.
const USER_AGENT: &str = concat!("guardian-health/", env!("CARGO_PKG_VERSION"));

/// A URL that must answer a GET with a status from 200 to 399, as for a probe of Kubernetes.
#[derive(Clone, Debug)]
pub struct HealthUrl {
    url: Url,
    client: Client,
    /// Clones share the counts.
    probes: Arc<Mutex<OwnProbes>>,
}

/// The health checks of this process so far. The metrics of a program count them like the requests of its callers.
#[derive(Clone, Debug)]
pub struct OwnProbes {
    pub url: Url,
    pub started: u64,
    /// The number of those that run now.
    pub open: u64,
    /// The number of responses with each status.
    pub by_status: BTreeMap<u16, u64>,
}

/// A check, which is open until this is dropped.
struct OpenProbe(Arc<Mutex<OwnProbes>>);

impl HealthUrl {
    pub fn parse(text: &str) -> Result<Self, String> {
        let (url, client) = direct_client(text)?;
        let probes = OwnProbes { url: url.clone(), started: 0, open: 0, by_status: BTreeMap::new() };
        Ok(Self { url, client, probes: Arc::new(Mutex::new(probes)) })
    }

    pub fn probes(&self) -> OwnProbes {
        locked(&self.probes).clone()
    }

    /// Makes the request. A failure quotes neither the URL nor the body, which may have secrets.
    pub fn check(&self, limit: Duration) -> BoxFuture<'static, Result<(), String>> {
        let probe = OpenProbe::begin(self.probes.clone());
        let response = self.client.get(self.url.clone()).timeout(limit).send();
        let response =
            response.inspect(move |response| probe.end(response.as_ref().ok().map(Response::status)));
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

impl OpenProbe {
    fn begin(probes: Arc<Mutex<OwnProbes>>) -> Self {
        let mut counts = locked(&probes);
        counts.started += 1;
        counts.open += 1;
        drop(counts);
        Self(probes)
    }

    fn end(self, status: Option<StatusCode>) {
        if let Some(status) = status {
            *locked(&self.0).by_status.entry(status.as_u16()).or_default() += 1;
        }
    }
}

impl Drop for OpenProbe {
    fn drop(&mut self) {
        locked(&self.0).open -= 1;
    }
}

fn locked(probes: &Mutex<OwnProbes>) -> MutexGuard<'_, OwnProbes> {
    probes.lock()
}

/// The URL, and a client that reaches it without a proxy and follows no redirect.
pub(crate) fn direct_client(text: &str) -> Result<(Url, Client), String> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    let url = url.ok_or("expected a URL that begins with http:// or https://")?;
    // Each request connects anew: an old connection may lead to a worker that still has the previous configs.
    let mut client = Client::builder()
        .user_agent(USER_AGENT)
        .no_proxy()
        .redirect(Policy::none())
        .pool_max_idle_per_host(0);
    if url.scheme() == "http" {
        // A small container has no CA certificates.
        client = client.tls_certs_only(Vec::new());
    }
    Ok((url, client.build().map_err(cause)?))
}

/// The innermost cause of an error, without the URL.
pub(crate) fn cause(error: reqwest::Error) -> String {
    let mut cause: &dyn Error = &error.without_url();
    while let Some(next) = cause.source() {
        cause = next;
    }
    cause.to_string()
}
