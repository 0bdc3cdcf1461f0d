//! Keeps members with the first release (commit 2733500) apart from this node, in both directions.
//!
//! Such a member exits on a command that it cannot decode, and applies other commands by older rules. It has the same
//! wire version as release 0.1.0, so it is recognised by what it lacks: its calls do not name the calling member, and its
//! status has no format version.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};

use rustls_pki_types::CertificateDer;
use tokio::time::timeout;

use super::CONNECT_TIMEOUT;
use super::channel::PeerConnection;
use super::tls::{certificate_names, node_dns_name, server_name};
use crate::codec::proto::StatusRequest;
use crate::type_config::NodeId;

/// The refusal of a member, with the step that the operator must take.
pub(super) fn refusal(node: NodeId) -> String {
    format!(
        "node {node} runs the first release (commit 2733500), which cannot be upgraded one member at a time: stop all \
         members, then start each with the new release"
    )
}

/// Whether the owner of the certificate can run the first release, which needs a certificate with its node id.
pub(super) fn may_run(certificate: &CertificateDer<'_>, cluster_id: &str, node: NodeId) -> bool {
    server_name(node_dns_name(cluster_id, node))
        .is_ok_and(|name| certificate_names(certificate, &name).is_ok())
}

/// The check of one peer's release. Logs a refusal once, not for each attempt to connect.
#[derive(Debug, Default)]
pub(super) struct ReleaseCheck {
    is_refused: AtomicBool,
}

impl ReleaseCheck {
    /// Whether the last check found the first release.
    pub(super) fn is_refused(&self) -> bool {
        self.is_refused.load(Ordering::Relaxed)
    }

    /// Fails unless the peer shows a later release.
    pub(super) async fn run(&self, mut peer: PeerConnection, node: NodeId) -> io::Result<()> {
        let status =
            timeout(CONNECT_TIMEOUT, peer.status(StatusRequest {})).await?.map_err(io::Error::other)?;
        let is_refused = status.get_ref().format_version_max == 0;
        if !self.is_refused.swap(is_refused, Ordering::Relaxed) && is_refused {
            tracing::error!(error = %refusal(node), "peer refused");
        }
        if is_refused { Err(io::Error::other(refusal(node))) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::super::authorize::{NAME, Stamp};
    use super::super::channel::{Addresses, dial_at};
    use super::super::fixture::{CLUSTER, Ca, FIRST_RELEASE_NODE, Node, pair, soon};
    use super::super::tls::node_label;
    use super::super::{ForwardError, Peers, Sockets, Tcp};
    use super::*;
    use crate::codec::proto::peer_client::PeerClient;
    use bytes::Bytes;
    use hyper_util::rt::TokioIo;
    use std::sync::Arc;
    use tonic::service::Interceptor as _;
    use tonic::transport::Endpoint;

    /// Forwards a proposal to a node whose certificate names its id.
    async fn forward_to(id: NodeId) -> Result<Bytes, ForwardError> {
        let ca = Ca::new();
        let node =
            Node::start_with(ca.tls_with(id, &ca.issue(&node_label(id))).expect("credentials"), id).await;
        let peers = Peers::new(Arc::new(Tcp), ca.tls(2));
        peers.learn(id, &node.info());
        assert_eq!(peers.refuse_first_release(soon()).await.is_err(), id == FIRST_RELEASE_NODE);
        peers.forward(id, Bytes::from_static(b"a"), tokio::time::sleep_until(soon()), async {}).await
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn nothing_is_sent_to_the_first_release() {
        assert_eq!(forward_to(1).await.expect("a later release with an old certificate"), "a");
        let refused = forward_to(FIRST_RELEASE_NODE).await;
        assert!(matches!(refused, Err(ForwardError::NotSent { .. })), "{refused:?}");
        assert!(format!("{refused:?}").contains("stop all members"), "{refused:?}");
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_call_of_the_first_release_is_refused_with_the_step_to_take() {
        let (ca, node, _) = pair().await;
        let tls = ca.tls_with(2, &ca.issue(&node_label(2))).expect("credentials");
        let info = node.info();
        let name = Addresses::new(&info).server_name(CLUSTER).expect("a name");
        let sockets: Arc<dyn Sockets> = Arc::new(Tcp);
        let connector = tls.connector(1).expect("a connector");
        let mut stream = Some(dial_at(&sockets, &connector, &info.peer_addr, name).await.map(TokioIo::new));
        let once = tower::service_fn(move |_| std::future::ready(stream.take().expect("one connection")));
        let channel = Endpoint::from_static("http://peer").connect_with_connector_lazy(once);
        let mut stamp = Stamp::new(&tls, 1).expect("ASCII");
        let mut client = PeerClient::with_interceptor(channel, move |request| {
            let mut request = stamp.call(request)?;
            request.metadata_mut().remove(NAME);
            Ok(request)
        });
        let refused = client.status(StatusRequest {}).await.expect_err("the call names no member");
        assert_eq!(refused.message(), refusal(2));
    }
}
