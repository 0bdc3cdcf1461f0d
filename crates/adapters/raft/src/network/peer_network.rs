//! The connections to one peer, and the append stream that stays open between calls. `client.rs` makes the calls.

use std::time::Duration;

use openraft::errors::Timeout;
use openraft::network::RPCTypes;

use super::Peers;
use super::append_stream::AppendStream;
use super::channel::{PeerChannels, PeerConnection};
use super::rpc_error::RpcError;
use crate::type_config::{NodeId, TypeConfig};

/// openraft's network connection to one peer.
#[derive(Debug)]
pub struct PeerNetwork {
    pub(super) peers: Peers,
    pub(super) target: NodeId,
    /// The name of the target.
    pub(super) name: String,
    pub(super) append: PeerConnection,
    pub(super) control: PeerConnection,
    pub(super) snapshot: PeerConnection,
    /// An open stream on which every append has its reply. It is kept between calls, because the member takes the end of
    /// the stream as a hint that the leader has crashed.
    pub(super) idle_stream: Option<AppendStream>,
}

impl PeerNetwork {
    pub(super) fn new(
        peers: Peers,
        target: NodeId,
        name: &str,
        append: PeerConnection,
        channels: PeerChannels,
    ) -> Self {
        let control = channels.control;
        let snapshot = channels.snapshot;
        Self { peers, target, name: name.to_owned(), append, control, snapshot, idle_stream: None }
    }

    pub(super) fn timeout(&self, action: RPCTypes, after: Duration) -> Timeout<TypeConfig> {
        Timeout { action, id: self.peers.node_id(), target: self.target, timeout: after }
    }

    pub(super) fn append_timeout(&self, after: Duration) -> RpcError {
        self.timeout(RPCTypes::AppendEntries, after).into()
    }
}
