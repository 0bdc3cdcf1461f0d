//! The network between an agent and a cluster. A test can make it close connections, drop all data, or forward to
//! another cluster.

use std::net::SocketAddr;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// What the link does with connections.
#[derive(Clone, Copy, Debug)]
pub enum Network {
    /// Connections are forwarded to this address.
    Open(SocketAddr),
    /// Connections are closed.
    Closed,
    /// Connections stay open, but all data is dropped.
    BlackHole,
}

/// A port that forwards to a node.
#[derive(Debug)]
pub struct Link {
    /// The URL of the port.
    pub url: String,
    network: watch::Sender<Network>,
}

impl Link {
    /// Opens a port that forwards to a URL.
    pub async fn to(url: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let own = format!("http://{}", listener.local_addr().expect("an address"));
        let (network, seen) = watch::channel(Network::Open(address(url)));
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(carry(client, seen.clone()));
            }
        });
        Self { url: own, network }
    }

    /// Changes the network for open and new connections.
    pub fn set(&self, network: Network) {
        self.network.send_replace(network);
    }

    /// Makes the port forward to a URL. Open connections are closed.
    pub fn lead_to(&self, url: &str) {
        self.set(Network::Open(address(url)));
    }

    /// Makes the port forward new connections to a URL. Open connections are not affected.
    pub fn lead_only_new_to(&self, url: &str) {
        self.network.send_if_modified(|network| {
            *network = Network::Open(address(url));
            false
        });
    }
}

fn address(url: &str) -> SocketAddr {
    url.trim_start_matches("http://").parse().expect("the address of a node")
}

/// Forwards bytes until the network changes. A black hole keeps the connection open until then.
async fn carry(mut client: TcpStream, mut network: watch::Receiver<Network>) {
    let now = *network.borrow_and_update();
    if let Network::Open(node) = now {
        let Ok(mut node) = TcpStream::connect(node).await else { return };
        tokio::select! {
            _ = copy_bidirectional(&mut client, &mut node) => return,
            _ = network.changed() => {}
        }
    }
    if matches!(*network.borrow_and_update(), Network::BlackHole) {
        // An error means that the test has ended and dropped the link.
        let _ = network.changed().await;
    }
}
