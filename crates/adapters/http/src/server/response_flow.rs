//! Sends a response body in parts and tracks when each is sent. A stream whose client reads nothing is detected and
//! reset. The [`ResponseReservation`] of a response is released only after the last byte is sent.

use super::access::AccessLog;
use super::connection_table::ConnectionState;
use crate::edge::AccessRecord;
use crate::tenant_limits::ResponseReservation;
use axum::body::Bytes;
use hyper::body::{Body, Frame, SizeHint};
use hyper::rt::Executor;
use parking_lot::Mutex;
use std::cell::RefCell;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;
use tokio::time::{Instant, Sleep, sleep};

/// Maximum size of a part, in bytes. A client that reads less than one part within the timeout is stalled. One part
/// does not quite fill the write buffer of HTTP/1.1, so that one write sends two.
const CHUNK_BYTES_MAX: usize = 31 * 1024;

tokio::task_local! {
    /// The response of the current HTTP/2 stream, once there is one.
    static STREAM: RefCell<Option<Arc<ResponseFlow>>>;
}

/// One request and its response, until the response is sent or aborted.
pub(super) struct ResponseFlow {
    state: Arc<ConnectionState>,
    /// The number of parts that were handed to the connection but are not sent yet.
    unsent: AtomicUsize,
    /// The time from which a stall is measured, in milliseconds since the connection began. Set when a part is sent,
    /// and when a part is added to an empty queue.
    progress_ms: AtomicU64,
    /// Wakes the task that waits for the last part.
    waker: Mutex<Option<Waker>>,
    /// Released at the end of the response.
    hold: OnceLock<ResponseReservation>,
    access: AccessRecord,
    log: Arc<AccessLog>,
    began: Instant,
    bytes: AtomicU64,
}

impl ResponseFlow {
    pub(super) fn new(state: Arc<ConnectionState>, log: Arc<AccessLog>) -> Arc<Self> {
        state.request_began();
        let began = Instant::now();
        Arc::new(Self {
            state,
            unsent: AtomicUsize::new(0),
            progress_ms: AtomicU64::new(0),
            waker: Mutex::new(None),
            hold: OnceLock::new(),
            access: AccessRecord::default(),
            log,
            began,
            bytes: AtomicU64::new(0),
        })
    }

    /// Associates the current stream with this response.
    pub(super) fn enter_stream(self: &Arc<Self>) {
        // HTTP/1.1 has no streams.
        let _ = STREAM.try_with(|stream| *stream.borrow_mut() = Some(self.clone()));
    }

    /// The access log record, for the extensions of the request.
    pub(super) fn access(&self) -> AccessRecord {
        self.access.clone()
    }

    /// Holds the reservation until the end of the response.
    pub(super) fn keep(&self, hold: ResponseReservation) {
        // Cannot be set twice, because there is only one response.
        let _ = self.hold.set(hold);
    }

    fn part(self: &Arc<Self>, bytes: Bytes) -> Bytes {
        if self.unsent.fetch_add(1, Ordering::AcqRel) == 0 {
            self.progress_ms.store(self.state.now_ms(), Ordering::Release);
        }
        self.state.chunk_handed_over();
        self.bytes.fetch_add(bytes.len() as u64, Ordering::AcqRel);
        Bytes::from_owner(ResponseChunk { bytes, flow: self.clone() })
    }

    fn sent(&self) {
        self.progress_ms.store(self.state.now_ms(), Ordering::Release);
        self.state.chunk_sent();
        if self.unsent.fetch_sub(1, Ordering::AcqRel) == 1 {
            let waiting = self.waker.lock().take();
            if let Some(waker) = waiting {
                waker.wake();
            }
        }
    }

    fn poll_all_sent(&self, cx: &Context<'_>) -> Poll<()> {
        // Store the waker before the check, so that the task is woken if the last part is sent between the two.
        *self.waker.lock() = Some(cx.waker().clone());
        if self.unsent.load(Ordering::Acquire) == 0 { Poll::Ready(()) } else { Poll::Pending }
    }

    /// Ready when the client has read no part for `limit`.
    fn poll_stalled(
        &self,
        limit: Duration,
        timer: &mut Option<Pin<Box<Sleep>>>,
        cx: &mut Context<'_>,
    ) -> Poll<()> {
        loop {
            if self.unsent.load(Ordering::Acquire) == 0 {
                *timer = None;
                return Poll::Pending;
            }

            let since = Duration::from_millis(
                self.state.now_ms().saturating_sub(self.progress_ms.load(Ordering::Acquire)),
            );
            let Some(left) = limit.checked_sub(since).filter(|left| !left.is_zero()) else {
                return Poll::Ready(());
            };

            // A running timer is not moved when a part is sent. So after it fires, the loop measures the stall again.
            let waiting = timer.get_or_insert_with(|| Box::pin(sleep(left)));
            ready!(waiting.as_mut().poll(cx));
            *timer = None;
        }
    }
}

impl Drop for ResponseFlow {
    fn drop(&mut self) {
        self.log.write(&self.access, self.bytes.load(Ordering::Acquire), self.began.elapsed());
        self.state.request_ended();
    }
}

/// A part of a response. The connection drops the part after sending it.
struct ResponseChunk {
    bytes: Bytes,
    flow: Arc<ResponseFlow>,
}

impl AsRef<[u8]> for ResponseChunk {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for ResponseChunk {
    fn drop(&mut self) {
        self.flow.sent();
    }
}

/// A response body in parts.
pub(super) struct ChunkedBody<B> {
    inner: B,
    flow: Arc<ResponseFlow>,
    /// The rest of the last chunk of `inner`.
    rest: Bytes,
    handed_over: usize,
    ended: bool,
}

impl<B> ChunkedBody<B> {
    pub(super) fn new(inner: B, flow: Arc<ResponseFlow>) -> Self {
        Self { inner, flow, rest: Bytes::new(), handed_over: 0, ended: false }
    }
}

impl<B: Body<Data = Bytes> + Unpin> Body for ChunkedBody<B> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        let this = &mut *self;
        while this.rest.is_empty() {
            if this.ended {
                // Keep the stream open until the last part is sent, so that a stalled stream can still be reset.
                ready!(this.flow.poll_all_sent(cx));
                return Poll::Ready(None);
            }
            match ready!(Pin::new(&mut this.inner).poll_frame(cx)) {
                Some(Ok(frame)) => match frame.into_data() {
                    Ok(bytes) => this.rest = bytes,
                    Err(trailers) => return Poll::Ready(Some(Ok(trailers))),
                },
                Some(Err(error)) => return Poll::Ready(Some(Err(error))),
                None => this.ended = true,
            }
        }

        let part = this.rest.split_to(this.rest.len().min(CHUNK_BYTES_MAX));
        this.handed_over += 1;
        Poll::Ready(Some(Ok(Frame::data(this.flow.part(part)))))
    }

    /// A single-part response ends the stream with that part, which saves a frame.
    fn is_end_stream(&self) -> bool {
        self.rest.is_empty() && self.handed_over < 2 && self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let inner = self.inner.size_hint();
        let rest = self.rest.len() as u64;
        let mut hint = SizeHint::new();
        hint.set_lower(inner.lower() + rest);
        if let Some(upper) = inner.upper() {
            hint.set_upper(upper + rest);
        }
        hint
    }
}

/// The executor of HTTP/2 streams; resets streams whose clients read nothing.
#[derive(Clone, Copy, Debug)]
pub(super) struct StreamExecutor {
    pub(super) write_timeout: Duration,
}

impl<F> Executor<F> for StreamExecutor
where
    F: Future<Output = ()> + Send + 'static,
{
    fn execute(&self, stream: F) {
        let limit = self.write_timeout;
        tokio::spawn(STREAM.scope(RefCell::new(None), async move {
            let mut stream = pin!(stream);
            let mut timer = None;
            poll_fn(|cx| {
                if stream.as_mut().poll(cx).is_ready() {
                    return Poll::Ready(());
                }

                // Ending this task drops the stream, which resets it. The other streams of the connection go on.
                let flow = STREAM.with(|stream| stream.borrow().clone());
                match flow {
                    Some(flow) => flow.poll_stalled(limit, &mut timer, cx).map(|()| {
                        tracing::debug!(client = %flow.state.client(), "HTTP/2 stream reset: the client reads nothing");
                    }),
                    None => Poll::Pending,
                }
            })
            .await;
        }));
    }
}
