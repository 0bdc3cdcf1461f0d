//! Communication between the nodes of a cluster: gRPC over mutual TLS 1.3 with the cluster's own CA. A
//! certificate names one member of one cluster, and both ends check it. Commands and outcomes are opaque here.

mod append_pipeline;
#[cfg(test)]
mod append_pipeline_tests;
mod append_serve;
mod append_stream;
mod append_window;
mod authorize;
mod barrier_serve;
mod channel;
mod client;
mod error;
#[cfg(test)]
mod fixture;
mod fleet_serve;
mod forward;
mod forward_serve;
mod handler;
mod handshakes;
mod listener;
mod members;
mod peer_network;
mod peers;
mod refusals;
mod regression;
mod round_trips;
mod rpc_error;
mod server;
mod snapshot_file;
mod snapshot_receive;
mod snapshot_send;
mod sockets;
#[cfg(test)]
mod tests;
mod tls;
mod verifier;

use std::time::Duration;

pub use self::error::{FleetFailure, ForwardError, PeerError};
pub(crate) use self::fleet_serve::ServedFleet;
pub use self::handler::{NodeStatus, PeerHandler, ProposeError};
pub use self::listener::PeerListener;
pub use self::members::{ChangeError, CompletedMembershipChange};
pub use self::peer_network::PeerNetwork;
pub use self::peers::{PeerHello, Peers};
pub use self::regression::LostEntries;
pub use self::server::{PeerService, PeerServiceConfig};
pub use self::snapshot_file::SnapshotFile;
pub use self::sockets::{Socket, SocketListener, Sockets, Tcp};
pub use self::tls::{PeerIdentity, PeerTls, TlsError};
pub(crate) use domain::peer_dns_name;

use crate::type_config::NodeId;

/// The version of the peer protocol.
pub const WIRE_VERSION: u32 = 1;
/// A wildcard node id: matches any node whose certificate proves the member's name.
pub const ANY_NODE: NodeId = 0;
/// Maximum number of unanswered proposals forwarded to one peer; further ones wait.
pub const FORWARD_IN_FLIGHT_MAX: usize = 1024;
/// Maximum size of an accepted message, in bytes.
pub const MESSAGE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Size of the data in one frame of a snapshot, in bytes.
pub const SNAPSHOT_CHUNK_BYTES: usize = 1024 * 1024;
/// Maximum number of pending TLS handshakes; above this limit, the oldest handshake is aborted.
pub const HANDSHAKES_MAX: usize = 128;
/// Maximum number of pending TLS handshakes per address.
pub const HANDSHAKES_PER_ADDRESS_MAX: usize = 48;
/// Maximum number of accepted connections that wait to be served.
const CONNECTIONS_WAITING_MAX: usize = 64;
/// Time limit of a TLS handshake by a peer.
pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// Time limit for connecting to a peer, including TLS.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// HTTP/2 window of one stream, in bytes.
const STREAM_WINDOW_BYTES: u32 = 4 * 1024 * 1024;
/// HTTP/2 window of one connection, in bytes.
const CONNECTION_WINDOW_BYTES: u32 = 16 * 1024 * 1024;
/// Interval of HTTP/2 pings, and the time within which each must be answered.
const KEEP_ALIVE: Duration = Duration::from_secs(5);
