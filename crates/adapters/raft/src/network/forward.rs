//! Forwards proposals to a peer on one stream, many in flight, with responses in any order. A proposal that
//! was sent on a broken stream has an unknown outcome and is never sent again.
//!
//! This is the follower's part of the argument in `node/propose.rs`. A failure is [`ForwardError::NotSent`], which may
//! be retried, in only two cases: the request never entered the stream, or the peer replied that it did not propose it.
//!
//! Read next: `forward_serve.rs` is the other end of the stream.

use parking_lot::{Mutex, MutexGuard};
use std::collections::HashMap;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use futures::future::join;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};

use super::channel::PeerConnection;
use super::{FORWARD_IN_FLIGHT_MAX, ForwardError};
use crate::codec::proto;

type ForwardResult = Result<Bytes, ForwardError>;

/// The forwarding client for one peer.
#[derive(Debug)]
pub(super) struct ForwardClient {
    client: PeerConnection,
    stream: tokio::sync::Mutex<Option<ForwardStream>>,
    permits: Semaphore,
    next_id: AtomicU64,
}

/// An open stream.
#[derive(Clone, Debug)]
struct ForwardStream {
    requests: mpsc::Sender<proto::ForwardRequest>,
    waiting: Arc<PendingProposals>,
}

/// The pending proposals by id; `None` once the stream has ended.
#[derive(Debug)]
struct PendingProposals(Mutex<Option<HashMap<u64, oneshot::Sender<ForwardResult>>>>);

impl ForwardClient {
    pub(super) fn new(client: PeerConnection) -> Self {
        Self {
            client,
            stream: tokio::sync::Mutex::new(None),
            permits: Semaphore::new(FORWARD_IN_FLIGHT_MAX),
            next_id: AtomicU64::new(0),
        }
    }

    /// Sends a proposal with its trace context, unless `give_up` completes first. Waits for its outcome until both
    /// `give_up` and `grace` have completed.
    pub(super) async fn forward(
        &self,
        payload: Bytes,
        trace_parent: String,
        give_up: impl Future<Output = ()>,
        grace: impl Future<Output = ()>,
    ) -> ForwardResult {
        let mut give_up = pin!(give_up);
        let prepared = until(&mut give_up, async {
            let permit =
                self.permits.acquire().await.map_err(|closed| {
                    ForwardError::not_sent("forwarding has stopped", Some(closed.into()))
                })?;
            Ok((permit, self.stream().await?))
        });
        let Some(prepared) = prepared.await else {
            return Err(ForwardError::not_sent("no connection in time", None));
        };
        let (_permit, stream) = prepared?;

        // Registered before it is sent, because `read_replies` discards a reply that nobody waits for.
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let (answer, answered) = oneshot::channel();
        let Some(_registered) = stream.waiting.register(id, answer) else {
            return Err(ForwardError::not_sent("the connection broke before the proposal was sent", None));
        };

        // A send that fails or is cancelled has not queued the request, so a retry is still safe.
        let request = proto::ForwardRequest { id, payload, trace_parent };
        match until(&mut give_up, stream.requests.send(request)).await {
            Some(Ok(())) => {}
            Some(Err(_)) => {
                return Err(ForwardError::not_sent(
                    "the connection broke before the proposal was sent",
                    None,
                ));
            }
            None => return Err(ForwardError::not_sent("the connection is too slow", None)),
        }

        // From here on, the leader may have the proposal. Only its reply can show that it was not appended.
        match until(join(give_up, grace), answered).await {
            Some(Ok(answer)) => answer,
            Some(Err(_)) => Err(ForwardError::unknown("the connection broke", None)),
            None => Err(ForwardError::unknown("no response in time", None)),
        }
    }

    /// The open stream, or a new one.
    async fn stream(&self) -> Result<ForwardStream, ForwardError> {
        // The lock is held while connecting, so that concurrent proposals share one new stream.
        let mut open = self.stream.lock().await;
        if let Some(stream) = open.as_ref()
            && stream.is_open()
        {
            return Ok(stream.clone());
        }

        let (requests, outgoing) = mpsc::channel(FORWARD_IN_FLIGHT_MAX);
        let mut client = self.client.clone();
        let opened = client.forward(ReceiverStream::new(outgoing)).await;
        // Nothing was sent on the stream yet, so a failure here means that nothing was proposed.
        let replies = opened
            .map_err(|status| ForwardError::not_sent("the leader cannot be reached", Some(status.into())))?;

        let waiting = Arc::new(PendingProposals(Mutex::new(Some(HashMap::new()))));
        tokio::spawn(read_replies(replies.into_inner(), waiting.clone()));
        let stream = ForwardStream { requests, waiting };
        *open = Some(stream.clone());
        Ok(stream)
    }
}

impl ForwardStream {
    fn is_open(&self) -> bool {
        !self.requests.is_closed() && self.waiting.lock().is_some()
    }
}

impl PendingProposals {
    fn lock(&self) -> MutexGuard<'_, Option<HashMap<u64, oneshot::Sender<ForwardResult>>>> {
        self.0.lock()
    }

    fn register(self: &Arc<Self>, id: u64, answer: oneshot::Sender<ForwardResult>) -> Option<PendingGuard> {
        self.lock().as_mut()?.insert(id, answer);
        let waiting = self.clone();
        Some(PendingGuard { id, waiting })
    }
}

/// Removes a pending proposal when its caller stops waiting.
struct PendingGuard {
    id: u64,
    waiting: Arc<PendingProposals>,
}

impl Drop for PendingGuard {
    fn drop(&mut self) {
        if let Some(waiting) = self.waiting.lock().as_mut() {
            waiting.remove(&self.id);
        }
    }
}

/// The result of `work`; `None` if `give_up` completes first. If both are ready, `work` wins, so that an outcome that
/// has arrived is not reported as unknown.
async fn until<T>(give_up: impl Future, work: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        done = work => Some(done),
        _ = give_up => None,
    }
}

/// Passes each reply to its caller, until the stream ends.
async fn read_replies(mut replies: Streaming<proto::ForwardReply>, waiting: Arc<PendingProposals>) {
    let end: Option<Status> = loop {
        match replies.message().await {
            Ok(Some(reply)) => {
                let caller = waiting.lock().as_mut().and_then(|callers| callers.remove(&reply.id));
                if let Some(caller) = caller {
                    // The caller may have stopped waiting.
                    drop(caller.send(outcome(reply.outcome)));
                }
            }
            Ok(None) => break None,
            Err(status) => break Some(status),
        }
    };

    // Taking the map also makes `register` fail, so no later proposal waits on this stream.
    let abandoned = waiting.lock().take();
    for caller in abandoned.into_iter().flat_map(HashMap::into_values) {
        let cause = end.clone().map(Into::into);
        drop(caller.send(Err(ForwardError::unknown("the connection broke", cause))));
    }
}

fn outcome(outcome: Option<proto::forward_reply::Outcome>) -> ForwardResult {
    use proto::forward_failure::Kind;
    use proto::forward_reply::Outcome;

    match outcome {
        Some(Outcome::Reply(reply)) => Ok(reply),
        Some(Outcome::Failure(failure)) => Err(match failure.kind() {
            Kind::NotProposed => ForwardError::not_sent(failure.message, None),
            Kind::Refused => ForwardError::Refused { why: failure.message },
            Kind::DiskFull => ForwardError::DiskFull(failure.message),
            // A kind that this release does not know decodes as `Unspecified`, and must not invite a retry.
            Kind::Unknown | Kind::Unspecified => ForwardError::unknown(failure.message, None),
        }),
        None => Err(ForwardError::unknown("the leader's response is empty", None)),
    }
}
