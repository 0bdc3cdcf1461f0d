//! The leader's end of the gRPC stream that carries appends to one member. Replies come in the order of the requests.

use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};

use super::append_window::WINDOW_REQUESTS;
use super::channel::PeerConnection;
use super::rpc_error::{RpcError, broken, unreachable};
use crate::codec::proto;

#[derive(Debug)]
pub(super) struct AppendStream {
    requests: mpsc::Sender<proto::AppendRequest>,
    replies: Streaming<proto::AppendReply>,
    pub(super) has_replied: bool,
}

impl AppendStream {
    /// Opens a stream. The first request is sent together with the opening.
    pub(super) async fn open(
        connection: &mut PeerConnection,
        first: proto::AppendRequest,
    ) -> Result<Self, RpcError> {
        let (requests, outgoing) = mpsc::channel(WINDOW_REQUESTS + 1);
        requests.try_send(first).map_err(|_| ended())?;
        let opened = connection.append(ReceiverStream::new(outgoing)).await;
        let replies = opened.map_err(|status| unreachable(&status))?.into_inner();
        Ok(Self { requests, replies, has_replied: false })
    }

    /// Whether a request with `omit_reply` may be sent now. No window counts such requests, so only one may be queued.
    pub(super) fn takes_unanswered(&self) -> bool {
        self.has_replied && self.requests.capacity() == self.requests.max_capacity()
    }

    /// Does not wait, because the queue has room for a whole window and one request without a reply.
    pub(super) fn send(&self, request: proto::AppendRequest) -> Result<(), RpcError> {
        self.requests.try_send(request).map_err(|_| ended())
    }

    /// The next reply. Cancelling the call loses no reply.
    pub(super) async fn reply(&mut self) -> Result<proto::AppendReply, RpcError> {
        match self.replies.message().await {
            Ok(Some(reply)) => {
                self.has_replied = true;
                Ok(reply)
            }
            Ok(None) => Err(ended()),
            Err(status) if self.has_replied => Err(broken(&status)),
            // A stream that never worked is treated like a failed connection.
            Err(status) => Err(unreachable(&status)),
        }
    }
}

fn ended() -> RpcError {
    broken(&Status::unavailable("the append stream has ended"))
}
