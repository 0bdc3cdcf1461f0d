//! Name lookups and TCP connections: all that this crate takes from the network.

use async_trait::async_trait;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs as _};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::timeout;

/// Maximum number of lookups at a time. A lookup cannot be cancelled, and holds a thread that the disk could need.
const LOOKUPS_MAX: usize = 128;
/// The time after which the next address is tried beside a connection that is still pending (RFC 8305, section 5).
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(250);

/// An open connection.
pub(crate) trait DialedStream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> DialedStream for T {}

/// The network. Callers set the deadlines.
#[async_trait]
pub(crate) trait Dialer: Send + Sync {
    /// The addresses of a host name, the preferred one first.
    async fn resolve(&self, name: &str) -> io::Result<Vec<IpAddr>>;

    async fn connect(&self, address: SocketAddr) -> io::Result<Box<dyn DialedStream>>;
}

/// The resolver and the sockets of the operating system.
pub(crate) struct SystemDialer {
    lookups: Arc<Semaphore>,
}

impl Default for SystemDialer {
    fn default() -> Self {
        Self { lookups: Arc::new(Semaphore::new(LOOKUPS_MAX)) }
    }
}

#[async_trait]
impl Dialer for SystemDialer {
    async fn resolve(&self, name: &str) -> io::Result<Vec<IpAddr>> {
        let permit = self.lookups.clone().acquire_owned().await.map_err(io::Error::other)?;
        let host = (name.to_owned(), 0);
        let lookup = tokio::task::spawn_blocking(move || {
            let _until_the_lookup_ends = permit;
            Ok(host.to_socket_addrs()?.map(|found| found.ip()).collect())
        });
        lookup.await?
    }

    async fn connect(&self, address: SocketAddr) -> io::Result<Box<dyn DialedStream>> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(Box::new(stream))
    }
}

/// The first connection that opens to one of the addresses, or the last error. A silent address only delays the next.
pub(crate) async fn connect_any(
    dialer: &dyn Dialer,
    addresses: &[SocketAddr],
) -> io::Result<Box<dyn DialedStream>> {
    let mut pending = FuturesUnordered::new();
    let mut last_error = io::ErrorKind::NotFound.into();
    for address in addresses {
        pending.push(dialer.connect(*address));
        match timeout(NEXT_ADDRESS_DELAY, pending.next()).await {
            Ok(Some(Ok(stream))) => return Ok(stream),
            Ok(Some(Err(error))) => last_error = error,
            Ok(None) | Err(_) => {}
        }
    }
    while let Some(result) = pending.next().await {
        match result {
            Ok(stream) => return Ok(stream),
            Err(error) => last_error = error,
        }
    }
    Err(last_error)
}
