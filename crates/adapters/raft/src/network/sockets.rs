//! The transport between nodes: TCP in production, a simulated network in a simulation. TLS and all higher layers are
//! the same in both cases.

use std::fmt;
use std::io;
use std::net::SocketAddr;

use async_trait::async_trait;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, lookup_host};

/// A bidirectional byte stream.
pub trait Socket: AsyncRead + AsyncWrite + fmt::Debug + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + fmt::Debug + Send + Unpin> Socket for T {}

/// A bound port.
#[async_trait]
pub trait SocketListener: fmt::Debug + Send + Sync {
    /// Accepts a connection; returns it with the address of the client.
    async fn accept(&self) -> io::Result<(Box<dyn Socket>, SocketAddr)>;

    fn local_addr(&self) -> io::Result<SocketAddr>;
}

/// Creates listeners and connections.
#[async_trait]
pub trait Sockets: fmt::Debug + Send + Sync {
    async fn bind(&self, addr: SocketAddr) -> io::Result<Box<dyn SocketListener>>;

    /// Connects to `host:port`. The error has the kind `NotFound` if the host has no address.
    async fn connect(&self, addr: &str) -> io::Result<Box<dyn Socket>>;
}

/// TCP of the operating system, with `TCP_NODELAY`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tcp;

#[async_trait]
impl Sockets for Tcp {
    async fn bind(&self, addr: SocketAddr) -> io::Result<Box<dyn SocketListener>> {
        Ok(Box::new(TcpListener::bind(addr).await?))
    }

    async fn connect(&self, addr: &str) -> io::Result<Box<dyn Socket>> {
        let resolved = lookup_host(addr).await;
        let resolved = resolved.map_err(|error| io::Error::new(io::ErrorKind::NotFound, error))?;
        let addresses: Vec<SocketAddr> = resolved.collect();
        let tcp = TcpStream::connect(addresses.as_slice()).await?;
        tcp.set_nodelay(true)?;
        Ok(Box::new(tcp))
    }
}

#[async_trait]
impl SocketListener for TcpListener {
    async fn accept(&self) -> io::Result<(Box<dyn Socket>, SocketAddr)> {
        let (tcp, addr) = Self::accept(self).await?;
        tcp.set_nodelay(true)?;
        Ok((Box::new(tcp), addr))
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Self::local_addr(self)
    }
}
