//! A socket that lets the other ready tasks run before it writes (ADR 0036).
//!
//! A busy thread then computes a group of responses, and sends them afterwards. Sending runs enough of the kernel to
//! displace Guardian's code from the processor's caches, so doing both by turns costs much more. No timer is involved: a
//! thread without other work writes at once.

use futures::future::BoxFuture;
use futures::task::AtomicWaker;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

pub(super) struct GroupedSocket<S> {
    inner: S,
    turn: Arc<SendTurn>,
    /// Set while a write waits for its turn.
    yielding: Option<BoxFuture<'static, ()>>,
}

/// Distinguishes the runtime's wake-up from other polls: hyper tries a write several times in one poll of its task.
#[derive(Default)]
struct SendTurn {
    /// Stays set until the next flush.
    has_come: AtomicBool,
    task: AtomicWaker,
}

impl Wake for SendTurn {
    fn wake(self: Arc<Self>) {
        self.has_come.store(true, Ordering::Release);
        self.task.wake();
    }
}

impl<S> GroupedSocket<S> {
    pub(super) fn new(inner: S) -> Self {
        Self { inner, turn: Arc::default(), yielding: None }
    }

    fn poll_turn(&mut self, cx: &Context<'_>) -> Poll<()> {
        // Register before the check, so that a wake-up between the two is not lost.
        self.turn.task.register(cx.waker());
        if self.turn.has_come.load(Ordering::Acquire) {
            self.yielding = None;
            return Poll::Ready(());
        }

        if self.yielding.is_none() {
            let mut yielding = Box::pin(tokio::task::yield_now());
            let waker = Waker::from(self.turn.clone());
            if yielding.as_mut().poll(&mut Context::from_waker(&waker)).is_ready() {
                return Poll::Ready(());
            }
            self.yielding = Some(yielding);
        }
        Poll::Pending
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for GroupedSocket<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        ready!(Pin::new(&mut self.inner).poll_read(cx, buf))?;
        // At the end of the input, hyper would discard the response that waits for its turn.
        if self.yielding.is_some() && buf.filled().len() == before {
            self.yielding = None;
            self.turn.has_come.store(true, Ordering::Release);
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for GroupedSocket<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_turn(cx));
        Pin::new(&mut self.inner).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        ready!(self.poll_turn(cx));
        Pin::new(&mut self.inner).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.yielding.is_none() {
            self.turn.has_come.store(false, Ordering::Release);
        }
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;
    use hyper::server::conn::http1::Builder;
    use hyper_util::rt::TokioIo;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex};

    #[tokio::test]
    async fn a_response_waits_for_other_tasks_and_reaches_a_client_that_has_stopped_sending() {
        let (mut client, server) = duplex(4096);
        let service =
            hyper::service::service_fn(async |_| io::Result::Ok(http::Response::new("done".to_owned())));
        let mut serving =
            Box::pin(Builder::new().serve_connection(TokioIo::new(GroupedSocket::new(server)), service));
        client.write_all(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n").await.expect("there is room");
        assert!(futures::poll!(&mut serving).is_pending());
        assert!(client.read_u8().now_or_never().is_none(), "sent before its turn");

        client.shutdown().await.expect("it is open");
        serving.await.expect("a clean end");
        let mut response = String::new();
        client.read_to_string(&mut response).await.expect("text");
        assert!(response.ends_with("done"), "{response}");
    }
}
