//! Moves work on large documents off the runtime's threads, which serve Raft and all other requests. Such work is
//! parsing a body, applying a patch, computing digests, merging layers, or comparing documents. The work owns its data.

use super::Tenant;
use application::{BlockingThreads, DetachedWork, Error, INLINE_BYTES_MAX, Overload};
use async_trait::async_trait;
use limiter::{Limiter, LimiterList, LimiterRules, RequestTimes};
use std::any::Any;
use std::num::NonZero;
use std::time::Duration;
use tokio::task::{JoinSet, spawn_blocking};

/// A tenant's rate of work, as a multiple of the rate at which a project may write. A write usually takes two turns, so
/// this rate mainly limits dry runs and refused requests, which the write rate does not count.
const WORK_PER_WRITE: u64 = 4;
/// An idle tenant may immediately use as many bytes as its rate allows in this time.
const BURST: Duration = Duration::from_millis(500);

/// Work that returns its result, and the bytes that count towards the tenant's rate. Both are boxed, because tokio's
/// tasks are compiled anew for each type that they run or return.
type AnyWork = Box<dyn FnOnce() -> (Box<dyn Any + Send>, usize) + Send>;

/// The threads of this node for work on large documents. A tenant uses one at a time.
pub(crate) struct DocumentThreads(Limiter<Tenant>);

/// The threads as one tenant uses them.
#[derive(Clone, Debug)]
pub(crate) struct TenantThreads {
    limiter: Limiter<Tenant>,
    tenant: Tenant,
}

impl DocumentThreads {
    /// Uses half of the cores, and at least one. `written_per_second` is the rate at which a project may write large
    /// documents, in bytes; 0 means unlimited.
    pub(crate) fn new(written_per_second: u64, list: &LimiterList) -> Self {
        let threads = std::thread::available_parallelism().map_or(1, NonZero::get).div_ceil(2);
        let rules = LimiterRules::new(Overload::LargeDocuments.name(), 1, threads);
        let per_second = written_per_second.saturating_mul(WORK_PER_WRITE);
        Self(list.add(Limiter::new(LimiterRules { per_second, burst: BURST, ..rules })))
    }

    pub(crate) fn of(&self, tenant: &Tenant) -> TenantThreads {
        TenantThreads { limiter: self.0.clone(), tenant: tenant.clone() }
    }
}

impl TenantThreads {
    /// Runs work on `bytes` of documents: here if that is little, otherwise on a blocking thread.
    pub(crate) async fn work<T: Send + 'static>(
        &self,
        bytes: usize,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Error> {
        if bytes <= INLINE_BYTES_MAX { Ok(work()) } else { self.detached(bytes, work).await }
    }

    /// Runs work on a blocking thread, whatever its size: even small documents can be slow to compare.
    pub(crate) async fn detached<T: Send + 'static>(
        &self,
        bytes: usize,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Error> {
        let done = self.in_turn(Box::new(move || (Box::new(work()), bytes))).await?;
        Ok(*done.downcast().expect("the result has the type that the work returns"))
    }

    async fn in_turn(&self, work: AnyWork) -> Result<Box<dyn Any + Send>, Error> {
        let Self { limiter, tenant } = self.clone();
        // A stream is not polled while its client does not read, and must not keep a turn that comes meanwhile. So a
        // task waits for the turn. Dropping the set aborts the task.
        let mut task = JoinSet::new();
        task.spawn(limiter::with_deadline(RequestTimes::current(), async move {
            let turn =
                limiter.take(&tenant, 1).await.map_err(|_| Error::Overloaded(Overload::LargeDocuments))?;
            // The closure owns the turn. Blocking work cannot be aborted, so it must keep its turn even if the request
            // is dropped.
            let charged_work = move || {
                let (result, bytes) = work();
                turn.charge(bytes);
                result
            };
            #[cfg(feature = "simulation")]
            if planted::runs_in_place() {
                return Ok(charged_work());
            }
            spawn_blocking(charged_work).await.map_err(|error| Error::Internal(error.into()))
        }));

        let ended = task.join_next().await.expect("the set has a task");
        let done = ended.map_err(|error| Error::Internal(error.into()))??;

        // In an overload, the turn comes just before the deadline. Without more time, the request would be refused at
        // its next limiter, and this work would be wasted.
        limiter::extend_deadline();
        Ok(done)
    }
}

#[async_trait]
impl BlockingThreads for TenantThreads {
    async fn run(&self, work: DetachedWork) -> Result<(), Error> {
        self.in_turn(Box::new(move || (Box::new(()), work()))).await.map(drop)
    }

    async fn pause(&self, time: Duration) {
        tokio::time::sleep(time).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;
    use std::thread::current;
    use tokio::time::Instant;

    const LARGE: usize = INLINE_BYTES_MAX + 1;

    /// One thread, with a rate of one large document in a second.
    fn threads() -> DocumentThreads {
        DocumentThreads(Limiter::new(LimiterRules {
            per_second: LARGE as u64,
            ..LimiterRules::new("test", 1, 1)
        }))
    }

    #[tokio::test]
    async fn only_large_work_leaves_the_runtime() {
        let own = threads().of(&Tenant::Anonymous);
        let runtime = current().id();
        assert_eq!(own.work(INLINE_BYTES_MAX, || current().id()).await.expect("done"), runtime);
        assert_ne!(own.work(LARGE, || current().id()).await.expect("done"), runtime);
    }

    #[tokio::test(start_paused = true)]
    async fn what_the_work_reports_counts_towards_the_rate_of_its_tenant() {
        let threads = threads();
        let began = Instant::now();
        for (tenant, bytes, seconds) in [("a", 0, 0), ("a", LARGE, 0), ("b", LARGE, 0), ("a", LARGE, 1)] {
            threads.of(&Tenant::named(tenant)).run(Box::new(move || bytes)).await.expect("in time");
            assert_eq!(began.elapsed().as_secs(), seconds);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_stream_that_is_not_polled_keeps_no_thread() {
        let threads = threads();
        let stalled = threads.of(&Tenant::named("a"));
        let busy = threads.0.force(&Tenant::Anonymous, 1);
        let mut stream = Box::pin(stalled.work(LARGE, || ()));
        assert!(stream.as_mut().now_or_never().is_none());
        tokio::task::yield_now().await;
        drop(busy);
        threads.of(&Tenant::named("b")).work(LARGE, || ()).await.expect("the thread is free again");
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_for_a_thread_ends_at_the_deadline_of_the_request() {
        let threads = threads();
        let deadline = Instant::now() + Duration::from_secs(1);
        let times = RequestTimes::new(Duration::from_secs(1), Duration::from_secs(1));
        let _busy = threads.0.force(&Tenant::Anonymous, 1);
        let refused =
            limiter::with_deadline(Some(times), threads.of(&Tenant::named("a")).work(LARGE, || ())).await;
        assert!(matches!(refused, Err(Error::Overloaded(Overload::LargeDocuments))), "{refused:?}");
        assert_eq!(Instant::now(), deadline);
    }

    #[tokio::test(start_paused = true)]
    async fn requests_with_two_steps_keep_succeeding_in_a_long_overload() {
        // The rate allows one step a second, so 50 of the last 500 requests can succeed.
        let threads = threads().of(&Tenant::named("a"));
        let mut requests = Vec::new();
        for _ in 0..1000 {
            let threads = threads.clone();
            let times = RequestTimes::new(Duration::from_secs(30), Duration::from_secs(10));
            requests.push(tokio::spawn(limiter::with_deadline(Some(times), async move {
                threads.work(LARGE, || ()).await?;
                threads.work(LARGE, || ()).await
            })));
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        let results = futures::future::join_all(requests).await;
        let succeeded = results[500..].iter().filter(|result| matches!(result, Ok(Ok(())))).count();
        assert!(succeeded >= 48, "{succeeded}");
    }
}
