//! One HTTP/1.1 request on an open connection. A response is bounded, and no error quotes the peer.

use crate::dialer::DialedStream;
use crate::endpoint::ParsedEndpoint;
use crate::signature;
use application::ports::{EgressError, OutgoingMessage};
use domain::Timestamp;
use hyper::body::{Body as _, Incoming};
use hyper::client::conn::http1;
use hyper::header::{CONNECTION, CONTENT_TYPE, DATE, HOST, HeaderMap, RETRY_AFTER, USER_AGENT};
use hyper::http::request::Builder;
use hyper::{Method, Request};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig};
use rustls_platform_verifier::BuilderVerifierExt as _;
use std::future::poll_fn;
use std::io;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc2822;
use tokio_rustls::TlsConnector;
use url::Host;

/// Maximum size of the status line and the headers of a response, in bytes.
const HEAD_BYTES_MAX: usize = 64 * 1024;
const AGENT: &str = concat!("guardian/", env!("CARGO_PKG_VERSION"));

/// What an endpoint responded.
pub(crate) struct EndpointReply {
    pub(crate) status: u16,
    /// Empty if it was not read.
    pub(crate) body: Vec<u8>,
    pub(crate) headers: HeaderMap,
}

impl EndpointReply {
    /// The pause in `Retry-After`: seconds, or a date (RFC 9110, section 10.2.3). A date is compared with the endpoint's
    /// own clock if the response has it, and otherwise with `now`.
    pub(crate) fn retry_after(&self, now: Timestamp) -> Option<Duration> {
        let text = |name| self.headers.get(name)?.to_str().ok();
        let date = |name| Some(OffsetDateTime::parse(text(name)?, &Rfc2822).ok()?.unix_timestamp());
        let until_date = || (date(RETRY_AFTER)? - date(DATE).unwrap_or(now.0 / 1000)).try_into().ok();
        text(RETRY_AFTER)?.parse().ok().or_else(until_date).map(Duration::from_secs)
    }
}

/// A request with the headers that all have.
pub(crate) fn head(method: Method, endpoint: &ParsedEndpoint) -> Builder {
    Request::builder()
        .method(method)
        .uri(endpoint.target.clone())
        .header(HOST, &endpoint.authority)
        .header(USER_AGENT, AGENT)
        .header(CONNECTION, "close")
}

/// The error of a request with a value that no header can have.
pub(crate) fn malformed_header(_: hyper::http::Error) -> EgressError {
    EgressError::Unreachable("the request cannot be built: a header is malformed".to_owned())
}

/// The signed request for a message.
pub(crate) fn request(
    endpoint: &ParsedEndpoint,
    message: &OutgoingMessage,
) -> Result<Request<String>, EgressError> {
    let failed = |why: &str| EgressError::Unreachable(format!("the request cannot be built: {why}"));
    let mut request = head(Method::POST, endpoint).header(CONTENT_TYPE, "application/json");
    for (name, value) in signature::headers(message).ok_or_else(|| failed("the secret is malformed"))? {
        request = request.header(name, value);
    }
    request.body(message.body.clone()).map_err(malformed_header)
}

/// The TLS client that trusts the CAs of the operating system, or those in `SSL_CERT_FILE`. Blocks on disk I/O.
pub(crate) fn system_tls() -> Result<TlsConnector, rustls::Error> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    Ok(Arc::new(builder.with_platform_verifier()?.with_no_client_auth()).into())
}

/// Starts TLS, and verifies the certificate against the host of the URL.
pub(crate) async fn secure(
    tls: &TlsConnector,
    host: &Host,
    stream: Box<dyn DialedStream>,
) -> Result<Box<dyn DialedStream>, EgressError> {
    let failed = |why: &str| EgressError::Unreachable(format!("TLS with {host} failed: {why}"));
    let name = match host {
        Host::Domain(name) => {
            ServerName::try_from(name.clone()).map_err(|_| failed("the name is not valid"))?
        }
        Host::Ipv4(address) => (*address).into(),
        Host::Ipv6(address) => (*address).into(),
    };
    Ok(Box::new(tls.connect(name, stream).await.map_err(|error| failed(tls_cause(&error)))?))
}

/// The text of the error itself could list the names in the certificate.
fn tls_cause(error: &io::Error) -> &'static str {
    match error.get_ref().and_then(|cause| cause.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(why)) => match why {
            CertificateError::UnknownIssuer => "the certificate is not from a CA that the node trusts",
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
                "the certificate has expired"
            }
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                "the certificate is for another name"
            }
            _ => "the certificate is not valid",
        },
        Some(rustls::Error::InvalidMessage(_)) => "the endpoint does not speak TLS",
        Some(_) => "the handshake was refused",
        None => "the connection was closed",
    }
}

/// Sends the request, and closes the connection. Reads a body only if there is `bytes_max` and the status is 200.
pub(crate) async fn send(
    stream: Box<dyn DialedStream>,
    request: Request<String>,
    bytes_max: Option<usize>,
) -> Result<EndpointReply, EgressError> {
    let unanswered = |error: hyper::Error| {
        let why = if error.is_parse() {
            "the response is not valid HTTP/1.1, or its headers are too large"
        } else {
            "the endpoint closed the connection without a response"
        };
        EgressError::Unreachable(why.to_owned())
    };
    let handshake = http1::Builder::new().max_buf_size(HEAD_BYTES_MAX).handshake(TokioIo::new(stream));
    let (mut sender, connection) = handshake.await.map_err(unanswered)?;
    let response = sender.send_request(request);
    let mut reply = pin!(async move {
        let (head, body) = response.await.map_err(unanswered)?.into_parts();
        let status = head.status.as_u16();
        let body = match bytes_max {
            Some(bytes_max) if status == 200 => read_body(body, bytes_max).await?,
            _ => Vec::new(),
        };
        Ok(EndpointReply { status, body, headers: head.headers })
    });
    tokio::select! {
        biased;
        reply = &mut reply => return reply,
        _ = connection => {}
    }
    // The ended connection has left its response or its error.
    reply.await
}

async fn read_body(mut body: Incoming, bytes_max: usize) -> Result<Vec<u8>, EgressError> {
    let mut bytes = Vec::new();
    while let Some(frame) = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await {
        let frame = frame.map_err(|_| EgressError::Unreachable("the response is incomplete".to_owned()))?;
        let Some(data) = frame.data_ref() else { continue };
        if data.len() > bytes_max - bytes.len() {
            return Err(EgressError::Unreachable(format!("the response has more than {bytes_max} bytes")));
        }
        bytes.extend_from_slice(data);
    }
    Ok(bytes)
}
