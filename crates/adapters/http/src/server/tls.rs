//! TLS for clients. Open connections keep the certificate that they started with.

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
}

/// Makes the handshake. Also returns the API key of the client's certificate.
pub(super) async fn accept(
    source: &dyn TlsSource,
    tcp: TcpStream,
) -> io::Result<(TlsStream<TcpStream>, Option<KeyRef>)> {
    let stream = TlsAcceptor::from(source.config()).accept(tcp).await?;
    let key = source.key_of(stream.get_ref().1.peer_certificates().unwrap_or_default());
    Ok((stream, key))
}
