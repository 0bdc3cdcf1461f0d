//! The five connections to a peer, so that no kind of traffic delays another. Each connects on first use and
//! reconnects after a failure.

use parking_lot::{Mutex, MutexGuard};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use hyper_util::rt::TokioIo;
use rustls_pki_types::ServerName;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{Channel, Endpoint};

use super::authorize::Stamp;
use super::tls::{node_dns_name, server_name};
use super::{
    CONNECT_TIMEOUT, CONNECTION_WINDOW_BYTES, KEEP_ALIVE, MESSAGE_BYTES_MAX, PeerTls, STREAM_WINDOW_BYTES,
    Socket, Sockets, TlsError, peer_dns_name,
};
use crate::codec::proto::peer_client::PeerClient;
use crate::type_config::{NodeId, PeerInfo};

/// Time limit for connecting to the address in the membership. Applies only if there is a fallback address.
const FIRST_ADDRESS_TIMEOUT: Duration = Duration::from_secs(1);

/// A gRPC client of one peer.
pub(super) type PeerConnection = PeerClient<InterceptedService<Channel, Stamp>>;

/// The name and the addresses of a peer. Any address is safe to try, because the peer's certificate must prove the
/// name.
#[derive(Debug)]
pub(super) struct Addresses {
    /// The first known address, from the settings or the membership.
    first: Arc<str>,
    /// The latest entry for the peer in the membership.
    last: Mutex<PeerInfo>,
}

impl Addresses {
    pub(super) fn new(info: &PeerInfo) -> Self {
        Self { first: info.peer_addr.as_str().into(), last: Mutex::new(info.clone()) }
    }

    /// Sets the name and the address for new connections.
    pub(super) fn change(&self, info: &PeerInfo) {
        self.last().clone_from(info);
    }

    /// The DNS name that the certificate of the peer must have.
    pub(super) fn server_name(&self, cluster_id: &str) -> Result<ServerName<'static>, TlsError> {
        server_name(peer_dns_name(cluster_id, &self.last().name))
    }

    /// The latest address, and the first one if it differs.
    pub(super) fn both(&self) -> (Arc<str>, Option<Arc<str>>) {
        let last: Arc<str> = self.last().peer_addr.as_str().into();
        let first = (self.first != last).then(|| self.first.clone());
        (last, first)
    }

    fn last(&self) -> MutexGuard<'_, PeerInfo> {
        self.last.lock()
    }
}

/// The connections to one peer.
#[derive(Clone, Debug)]
pub(super) struct PeerChannels {
    /// Log replication.
    pub(super) append: PeerConnection,
    /// Heartbeats, votes and leadership transfer.
    pub(super) control: PeerConnection,
    /// Snapshots.
    pub(super) snapshot: PeerConnection,
    /// Forwarded proposals, read barriers, status.
    pub(super) forward: PeerConnection,
    /// The reports of instances.
    pub(super) fleet: PeerConnection,
}

impl PeerChannels {
    pub(super) fn new(
        sockets: &Arc<dyn Sockets>,
        tls: &PeerTls,
        node_id: NodeId,
        addresses: &Arc<Addresses>,
    ) -> Result<Self, TlsError> {
        let client = || connect_lazily(sockets, tls, node_id, addresses);
        Ok(Self {
            append: client()?,
            control: client()?,
            snapshot: client()?,
            forward: client()?,
            fleet: client()?,
        })
    }
}

pub(super) type PeerStream = TlsStream<Box<dyn Socket>>;

fn connect_lazily(
    sockets: &Arc<dyn Sockets>,
    tls: &PeerTls,
    node_id: NodeId,
    addresses: &Arc<Addresses>,
) -> Result<PeerConnection, TlsError> {
    let dns_name = node_dns_name(tls.cluster_id(), node_id);
    let sockets = sockets.clone();
    let credentials = tls.clone();
    let addresses = addresses.clone();
    let dial = tower::service_fn(move |_| {
        let dialled = dial(sockets.clone(), credentials.clone(), node_id, addresses.clone());
        async move { dialled.await.map(TokioIo::new) }
    });

    // The scheme is http, because the connector handles TLS, not tonic.
    let channel = Endpoint::from_shared(format!("http://{dns_name}"))
        .map_err(|_| TlsError::BadName(dns_name))?
        .connect_timeout(CONNECT_TIMEOUT)
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .http2_keep_alive_interval(KEEP_ALIVE)
        .keep_alive_timeout(KEEP_ALIVE)
        .keep_alive_while_idle(true)
        .connect_with_connector_lazy(dial);

    let stamped = InterceptedService::new(channel, Stamp::new(tls, node_id)?);
    Ok(PeerClient::new(stamped)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX))
}

async fn dial(
    sockets: Arc<dyn Sockets>,
    tls: PeerTls,
    node_id: NodeId,
    addresses: Arc<Addresses>,
) -> io::Result<PeerStream> {
    // The credentials may have been replaced since the last connection.
    let connector = tls.connector(node_id).map_err(io::Error::other)?;
    let name = addresses.server_name(tls.cluster_id()).map_err(io::Error::other)?;

    let (last, first) = addresses.both();
    let Some(first) = first else { return dial_at(&sockets, &connector, &last, name).await };
    // Fall back to the address in the settings. The address in the membership is outdated if the member moved while no
    // membership change was possible.
    match timeout(FIRST_ADDRESS_TIMEOUT, dial_at(&sockets, &connector, &last, name.clone())).await {
        Ok(Ok(stream)) => Ok(stream),
        Ok(Err(_)) | Err(_) => dial_at(&sockets, &connector, &first, name).await,
    }
}

/// Connects to one address and completes the TLS handshake.
pub(super) async fn dial_at(
    sockets: &Arc<dyn Sockets>,
    connector: &TlsConnector,
    addr: &str,
    name: ServerName<'static>,
) -> io::Result<PeerStream> {
    let socket = sockets.connect(addr).await?;
    connector.connect(name, socket).await
}
