//! Yielding inside long computations.

use std::task::Poll;

/// Yields to other tasks, so that reading a long page does not delay messages to other cluster members.
pub(crate) async fn yield_now() {
    let mut yielded = false;
    std::future::poll_fn(|context| {
        if std::mem::replace(&mut yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
