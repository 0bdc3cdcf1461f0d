//! The port `Egress`: looks up a host once, and connects only to addresses of that answer that the guard admits.

use crate::dialer::{Dialer, SystemDialer, connect_any};
use crate::endpoint::ParsedEndpoint;
use crate::exchange::EndpointReply;
use crate::guard::AddressGuard;
use crate::{IpRange, exchange, signature};
use application::ports::{DetachedTask, Egress, EgressError, OutgoingMessage, PostReply};
use async_trait::async_trait;
use domain::WebhookSecret;
use hyper::header::ACCEPT;
use hyper::{Method, Request};
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use url::Host;

/// Time limit of the name lookup when a URL is only checked.
const CHECK_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of addresses of one host that an attempt tries.
const ADDRESSES_MAX: usize = 16;

/// Sends requests to public and allowed addresses. Uses no proxy, and one connection for each request.
pub struct GuardedEgress {
    guard: AddressGuard,
    dialer: Arc<dyn Dialer>,
    /// Set at the first use, so that a node starts on a machine without CA certificates.
    tls: OnceCell<TlsConnector>,
}

impl fmt::Debug for GuardedEgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GuardedEgress").field("guard", &self.guard).finish_non_exhaustive()
    }
}

impl GuardedEgress {
    /// `allowed` has the addresses that may be reached although they are not public.
    pub fn new(allowed: Vec<IpRange>) -> Self {
        Self::on(Arc::new(SystemDialer::default()), allowed, None)
    }

    /// As [`Self::new`], on another network, and with other CAs than those of the system if there is `tls`.
    pub(crate) fn on(dialer: Arc<dyn Dialer>, allowed: Vec<IpRange>, tls: Option<TlsConnector>) -> Self {
        Self { guard: AddressGuard { allowed }, dialer, tls: OnceCell::new_with(tls) }
    }

    /// Checks the form of a URL, without a name lookup.
    pub fn check_form(url: &str) -> Result<(), EgressError> {
        ParsedEndpoint::parse(url).map(drop)
    }

    /// Whether the host of a URL is an IP address that may not be reached. Names are not looked up.
    pub fn refuses_literal(&self, url: &str) -> bool {
        ParsedEndpoint::parse(url).is_ok_and(|endpoint| match endpoint.host {
            Host::Ipv4(address) => self.guard.admit(address.into()).is_none(),
            Host::Ipv6(address) => self.guard.admit(address.into()).is_none(),
            Host::Domain(_) => false,
        })
    }

    /// The same, with other CAs.
    pub(crate) fn trusting(&self, tls: TlsConnector) -> Self {
        Self::on(self.dialer.clone(), self.guard.allowed.clone(), Some(tls))
    }

    /// The admitted addresses of an endpoint, at least one.
    async fn addresses(&self, endpoint: &ParsedEndpoint) -> Result<Vec<SocketAddr>, EgressError> {
        let host = &endpoint.host;
        let found = match host {
            Host::Ipv4(address) => vec![(*address).into()],
            Host::Ipv6(address) => vec![(*address).into()],
            Host::Domain(name) => self.dialer.resolve(name).await.unwrap_or_default(),
        };
        if found.is_empty() {
            return Err(EgressError::Unreachable(format!("the name {host} cannot be resolved")));
        }
        let admitted = found.into_iter().filter_map(|address| self.guard.admit(address)).take(ADDRESSES_MAX);
        let admitted: Vec<_> = admitted.map(|address| SocketAddr::new(address, endpoint.port)).collect();
        if admitted.is_empty() {
            // The addresses of a name are left out: they would reveal the operator's network.
            let verb = if matches!(host, Host::Domain(_)) { "has no" } else { "is not a" };
            return Err(EgressError::NotAllowed(format!(
                "{host} {verb} public address: an operator can allow it with the setting egress.allow"
            )));
        }
        Ok(admitted)
    }

    async fn tls(&self) -> Result<&TlsConnector, EgressError> {
        let load = async || {
            tokio::task::spawn_blocking(exchange::system_tls).await.ok().and_then(Result::ok).ok_or(())
        };
        self.tls.get_or_try_init(load).await.map_err(|()| {
            EgressError::Unreachable("TLS cannot be set up: the node has no CA certificates".to_owned())
        })
    }

    /// Reads a JSON document of at most `bytes_max` bytes. Any status but 200 is an error, also a redirect.
    pub async fn get(&self, url: &str, bytes_max: usize, limit: Duration) -> Result<Vec<u8>, EgressError> {
        let endpoint = ParsedEndpoint::parse(url)?;
        // Kubernetes serves its key set only with the second type.
        let request = exchange::head(Method::GET, &endpoint)
            .header(ACCEPT, "application/json, application/jwk-set+json");
        let request = request.body(String::new()).map_err(exchange::malformed_header)?;
        match self.send(&endpoint, request, Some(bytes_max), limit).await? {
            EndpointReply { status: 200, body, .. } => Ok(body),
            EndpointReply { status, .. } => Err(EgressError::Unreachable(format!(
                "{} responded with status {status}",
                endpoint.authority
            ))),
        }
    }

    /// One request within a time limit. Reads a body only if there is `bytes_max` and the status is 200.
    pub(crate) async fn send(
        &self,
        endpoint: &ParsedEndpoint,
        request: Request<String>,
        bytes_max: Option<usize>,
        limit: Duration,
    ) -> Result<EndpointReply, EgressError> {
        let mut awaited = "answer from the name server";
        let result = timeout(limit, self.attempt(endpoint, request, bytes_max, &mut awaited)).await;
        result.unwrap_or_else(|_| {
            Err(EgressError::Unreachable(format!("no {awaited} within {} s", limit.as_secs_f64())))
        })
    }

    /// One attempt without a deadline. `awaited` names what the attempt waits for.
    async fn attempt(
        &self,
        endpoint: &ParsedEndpoint,
        request: Request<String>,
        bytes_max: Option<usize>,
        awaited: &mut &str,
    ) -> Result<EndpointReply, EgressError> {
        let addresses = self.addresses(endpoint).await?;
        *awaited = "connection";
        let mut stream = connect_any(&*self.dialer, &addresses).await.map_err(|error| {
            EgressError::Unreachable(format!("cannot connect to {}: {}", endpoint.authority, error.kind()))
        })?;
        if endpoint.has_tls {
            *awaited = "TLS handshake";
            stream = exchange::secure(self.tls().await?, &endpoint.host, stream).await?;
        }
        *awaited = "response";
        exchange::send(stream, request, bytes_max).await
    }
}

#[async_trait]
impl Egress for GuardedEgress {
    fn secret(&self) -> WebhookSecret {
        signature::new_secret()
    }

    async fn check(&self, url: &str) -> Result<(), EgressError> {
        match timeout(CHECK_TIMEOUT, self.addresses(&ParsedEndpoint::parse(url)?)).await {
            Ok(Ok(_) | Err(EgressError::Unreachable(_))) | Err(_) => Ok(()),
            Ok(Err(refusal)) => Err(refusal),
        }
    }

    async fn post(&self, url: &str, message: &OutgoingMessage) -> Result<PostReply, EgressError> {
        let endpoint = ParsedEndpoint::parse(url)?;
        let request = exchange::request(&endpoint, message)?;
        let reply = self.send(&endpoint, request, None, message.timeout).await?;
        Ok(PostReply { status: reply.status, retry_after: reply.retry_after(message.at) })
    }

    fn detach(&self, task: DetachedTask) {
        tokio::spawn(task);
    }
}
