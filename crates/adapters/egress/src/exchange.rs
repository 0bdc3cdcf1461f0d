//! One HTTP/1.1 request on an open connection. Only the status of the response is used, and no error quotes the peer.

use crate::dialer::DialedStream;
use crate::endpoint::ParsedEndpoint;
use crate::signature;
use application::ports::{EgressError, OutgoingMessage};
use hyper::Request;
use hyper::client::conn::http1;
use hyper::header::{CONNECTION, CONTENT_TYPE, HOST, USER_AGENT};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig};
use rustls_platform_verifier::BuilderVerifierExt as _;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use tokio_rustls::TlsConnector;
use url::Host;

/// Maximum size of the status line and the headers of a response, in bytes.
const HEAD_BYTES_MAX: usize = 64 * 1024;
const AGENT: &str = concat!("guardian/", env!("CARGO_PKG_VERSION"));

/// The signed request for a message.
pub(crate) fn request(
    endpoint: &ParsedEndpoint,
    message: &OutgoingMessage,
) -> Result<Request<String>, EgressError> {
    let failed = |why: &str| EgressError::Unreachable(format!("the request cannot be built: {why}"));
    let mut request = Request::post(endpoint.target.clone())
        .header(HOST, &endpoint.authority)
        .header(USER_AGENT, AGENT)
        .header(CONNECTION, "close")
        .header(CONTENT_TYPE, "application/json");
    for (name, value) in signature::headers(message).ok_or_else(|| failed("the secret is malformed"))? {
        request = request.header(name, value);
    }
    request.body(message.body.clone()).map_err(|_| failed("a header is malformed"))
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

/// Sends the request, and closes the connection as soon as the status is known.
pub(crate) async fn send(
    stream: Box<dyn DialedStream>,
    request: Request<String>,
) -> Result<u16, EgressError> {
    let exchange = async {
        let (mut sender, connection) =
            http1::Builder::new().max_buf_size(HEAD_BYTES_MAX).handshake(TokioIo::new(stream)).await?;
        let mut response = pin!(sender.send_request(request));
        tokio::select! {
            biased;
            response = &mut response => return response,
            _ = connection => {}
        }
        // The ended connection has left its response or its error.
        response.await
    };
    exchange.await.map(|response| response.status().as_u16()).map_err(|error| {
        let why = if error.is_parse() {
            "the response is not valid HTTP/1.1, or its headers are too large"
        } else {
            "the endpoint closed the connection without a response"
        };
        EgressError::Unreachable(why.to_owned())
    })
}
