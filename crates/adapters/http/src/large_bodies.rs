//! Moves the parsing of large bodies off the runtime's threads, which serve Raft and all other requests.
//!
//! A handler borrows from its body, so the parser cannot move alone. Instead, the whole handler runs on a blocking
//! thread from the arrival of a large body until its next wait.

use crate::problem::{Code, Problem};
use crate::request_slots::Tenant;
use domain::Actor;
use futures::FutureExt as _;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::num::NonZero;
use std::ops::ControlFlow;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::task::Poll;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::{spawn_blocking, yield_now};
use tokio::time::{Instant, timeout_at};

/// Maximum size of a body that is parsed on a thread of the runtime, in bytes. Parsing it takes less than 1 ms.
const INLINE_BYTES_MAX: usize = 64 * 1024;

/// The threads of this node that parse large bodies. Tenants use them in turn.
pub(crate) struct ParserThreads {
    threads: Arc<Semaphore>,
    /// The queue of each waiting tenant; anonymous callers share one. Only the first of a queue waits for `threads`.
    queues: Mutex<BTreeMap<Option<Tenant>, Weak<Semaphore>>>,
}

/// Passes a permit for a thread from a request's handler to [`ThreadRequest::run`].
#[derive(Debug, Default)]
pub(crate) struct ThreadRequest(Mutex<Option<OwnedSemaphorePermit>>);

impl ParserThreads {
    /// Uses half of the cores, and at least one.
    pub(crate) fn new() -> Self {
        Self::with_threads(std::thread::available_parallelism().map_or(1, NonZero::get).div_ceil(2))
    }

    fn with_threads(threads: usize) -> Self {
        Self { threads: Arc::new(Semaphore::new(threads)), queues: Mutex::default() }
    }

    /// If `bytes` is large, waits for a thread, on which the handler then continues. Fails with `overloaded` if no
    /// thread is free by `deadline`.
    pub(crate) async fn enter(
        &self,
        bytes: usize,
        actor: Option<&Actor>,
        request: &ThreadRequest,
        deadline: Instant,
    ) -> Result<(), Problem> {
        if bytes <= INLINE_BYTES_MAX {
            return Ok(());
        }
        let queue = self.queue(actor.map(Tenant::of));
        let waiting = async move {
            let _first = queue.acquire().await?;
            self.threads.clone().acquire_owned().await
        };
        let Ok(Ok(thread)) = timeout_at(deadline, waiting).await else {
            let detail = "this node has too many large bodies to parse; try again later, or use another node";
            return Err(Problem::new(Code::Overloaded, detail).with("limit", "requests"));
        };
        request.replace(Some(thread));
        yield_now().await;
        Ok(())
    }

    fn queue(&self, tenant: Option<Tenant>) -> Arc<Semaphore> {
        let mut queues = self.queues.lock().unwrap_or_else(PoisonError::into_inner);
        queues.retain(|_, queue| queue.strong_count() > 0);
        queues.get(&tenant).and_then(Weak::upgrade).unwrap_or_else(|| {
            let queue = Arc::new(Semaphore::new(1));
            queues.insert(tenant, Arc::downgrade(&queue));
            queue
        })
    }
}

impl ThreadRequest {
    /// Runs a handler to completion; `None` if it panics.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        handler: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        let mut handler = AssertUnwindSafe(handler).catch_unwind().boxed();
        loop {
            let step = poll_fn(|cx| {
                let requested = || self.replace(None).map(ControlFlow::Continue);
                // The last poll on a blocking thread may have requested another: an import has many lines.
                let step = requested().or_else(|| match handler.poll_unpin(cx) {
                    Poll::Ready(output) => Some(ControlFlow::Break(output)),
                    Poll::Pending => requested(),
                });
                step.map_or(Poll::Pending, Poll::Ready)
            });
            let thread = match step.await {
                ControlFlow::Break(output) => return output.ok(),
                ControlFlow::Continue(thread) => thread,
            };
            let polled = spawn_blocking(move || {
                let output = handler.as_mut().now_or_never();
                drop(thread);
                output.map_or(ControlFlow::Continue(handler), ControlFlow::Break)
            });
            handler = match polled.await.ok()? {
                ControlFlow::Break(output) => return output.ok(),
                ControlFlow::Continue(handler) => handler,
            };
        }
    }

    fn replace(&self, thread: Option<OwnedSemaphorePermit>) -> Option<OwnedSemaphorePermit> {
        std::mem::replace(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner), thread)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{ApiKeyId, KeyRef, ProjectName};
    use std::thread::current;
    use std::time::Duration;

    const LARGE: usize = INLINE_BYTES_MAX + 1;

    fn key(project: &str) -> Actor {
        let project = Some(ProjectName::parse(project).expect("a name"));
        Actor::ApiKey(KeyRef { project, id: ApiKeyId::parse("k1").expect("an id") })
    }

    fn later() -> Instant {
        Instant::now() + Duration::from_mins(1)
    }

    #[tokio::test]
    async fn only_large_bodies_leave_the_runtime() {
        let (request, runtime) = (Arc::new(ThreadRequest::default()), current().id());
        let own = request.clone();
        let handler = async move {
            let (threads, mut on_runtime) = (ParserThreads::with_threads(2), Vec::new());
            for bytes in [INLINE_BYTES_MAX, LARGE, LARGE] {
                threads.enter(bytes, None, &own, later()).await.expect("a free thread");
                on_runtime.push(current().id() == runtime);
            }
            yield_now().await;
            on_runtime.push(current().id() == runtime);
            on_runtime
        };
        assert_eq!(request.run(handler).await, Some(vec![true, false, false, true]));
        assert!(request.run(async { panic!("on purpose") }).await.is_none());
    }

    #[tokio::test]
    async fn a_tenant_waits_behind_only_one_body_of_another() {
        let (threads, order) = (ParserThreads::with_threads(1), Mutex::new(Vec::new()));
        let parse = async |project: &'static str| {
            let request = ThreadRequest::default();
            threads.enter(LARGE, Some(&key(project)), &request, later()).await.expect("a free thread");
            order.lock().expect("not poisoned").push(project);
        };
        futures::future::join_all(["busy", "busy", "busy", "busy", "quiet"].map(&parse)).await;
        assert_eq!(*order.lock().expect("not poisoned"), ["busy", "busy", "quiet", "busy", "busy"]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_for_a_thread_has_a_deadline() {
        let refused =
            ParserThreads::with_threads(0).enter(LARGE, None, &ThreadRequest::default(), later()).await;
        assert_eq!(refused.expect_err("no thread").code(), Code::Overloaded);
    }
}
