//! Serves the proposals that a peer forwards on one stream.
//!
//! Those of another member reach `propose_here` in `node/propose.rs`, by way of `node/peer.rs`. If this node no longer
//! leads when one arrives, it replies "not proposed", and leaves it to the peer to find the new leader.

use std::sync::Arc;

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::sync::mpsc;
use tonic::Streaming;
use tracing::{Instrument as _, Span};

use super::{FORWARD_IN_FLIGHT_MAX, PeerHandler, ProposeError};
use crate::codec::proto;
use crate::observe::Observer;

/// Proposes all requests concurrently, up to the limit, and sends the outcomes as they arrive. A single task serves all
/// requests, so the outcomes of a batch cause only one wakeup. `is_own` says that the sender has this node's own
/// certificate, so it is a command on this machine.
pub(super) async fn serve_forwards(
    mut requests: Streaming<proto::ForwardRequest>,
    handler: Arc<dyn PeerHandler>,
    observer: Arc<dyn Observer>,
    replies: mpsc::Sender<proto::ForwardReply>,
    is_own: bool,
) {
    let mut pending = FuturesUnordered::new();
    let mut is_open = true;
    while is_open || !pending.is_empty() {
        tokio::select! {
            request = requests.message(), if is_open && pending.len() < FORWARD_IN_FLIGHT_MAX => match request {
                Ok(Some(request)) => {
                    let span = observer.forwarded_span(&request.trace_parent);
                    pending.push(propose(handler.clone(), request, span, is_own));
                }
                // The end of the stream withdraws nothing: the proposals that have arrived run to their end.
                Ok(None) | Err(_) => is_open = false,
            },
            // Sending fails only if the stream is broken.
            Some(reply) = pending.next() => drop(replies.send(reply).await),
        }
    }
}

async fn propose(
    handler: Arc<dyn PeerHandler>,
    request: proto::ForwardRequest,
    span: Span,
    is_own: bool,
) -> proto::ForwardReply {
    let proposing = if is_own { handler.relay(request.payload) } else { handler.propose(request.payload) };
    let proposed = proposing.instrument(span).await;
    proto::ForwardReply { id: request.id, outcome: Some(outcome(proposed)) }
}

fn outcome(proposed: Result<Bytes, ProposeError>) -> proto::forward_reply::Outcome {
    use proto::forward_failure::Kind;
    use proto::forward_reply::Outcome;

    let (kind, message) = match proposed {
        Ok(reply) => return Outcome::Reply(reply),
        Err(ProposeError::NotProposed(why)) => (Kind::NotProposed, why),
        Err(ProposeError::Unknown(why)) => (Kind::Unknown, why),
        Err(ProposeError::Refused(why)) => (Kind::Refused, why),
        Err(ProposeError::DiskFull(why)) => (Kind::DiskFull, why),
    };
    Outcome::Failure(proto::ForwardFailure { kind: kind.into(), message })
}
