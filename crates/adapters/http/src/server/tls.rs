//! TLS for clients. Open connections keep the certificate that they started with.

use crate::client_address::TlsConnection;
use application::enrolment::Pass;
use domain::KeyRef;
use std::io;
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::server::TlsStream;

/// The certificate of the server, and the meaning of the certificates of clients.
pub trait TlsSource: Send + Sync {
    /// The settings for a new connection.
    fn config(&self) -> Arc<ServerConfig>;

    /// The API key that a client's verified certificate is mapped to, if any.
    fn key_of(&self, chain: &[CertificateDer<'_>]) -> Option<KeyRef>;

    /// The enrolled instance that a client's verified certificate was issued to, if any.
    fn pass_of(&self, _chain: &[CertificateDer<'_>]) -> Option<Pass> {
        None
    }
}

/// Makes the handshake. Also returns what the client's certificate stands for.
pub(super) async fn accept(
    source: &dyn TlsSource,
    tcp: TcpStream,
) -> io::Result<(TlsStream<TcpStream>, TlsConnection)> {
    let stream = TlsAcceptor::from(source.config()).accept(tcp).await?;
    let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
    let pass = source.pass_of(chain).map(Arc::new);
    let key = if pass.is_some() { None } else { source.key_of(chain) };
    Ok((stream, TlsConnection { key, pass }))
}
