//! Tests of the time limits of a start.

use super::*;
use futures_util::Stream;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::time::Instant;

/// A cluster that disappears after it has opened a watch.
struct LostCluster;

impl Upstream for LostCluster {
    fn watch(&self) -> BoxFuture<'_, Result<Events, Error>> {
        async { Ok(Box::new(SlowWatch(Instant::now())) as Events) }.boxed()
    }
}

#[tokio::test(start_paused = true)]
async fn a_watch_without_a_first_state_is_a_failure() {
    let (replica, mut seen) = watch::channel(Replica::default());
    let follower =
        Follower { upstream: LostCluster, protected: Vec::new(), replica, acceptance: Arc::default() }.run();
    let failed = timeout(FIRST_STATE_TIMEOUT * 2, seen.wait_for(|replica| replica.trouble.is_some()));
    let status = tokio::select! {
        () = follower => None,
        failed = failed => {
            let replica = failed.expect("in time").expect("the follower runs");
            replica.trouble.as_ref().map(|trouble| trouble.status)
        }
    };
    assert_eq!(status, Some(exit::UNAVAILABLE));
}

const CALL_TIMEOUT: Duration = Duration::from_secs(10);
const STALE_ROUND: Duration = Duration::from_secs(2);

/// A cluster whose watch fails after this time, and whose nodes let each stale read time out.
struct SilentCluster(Duration);

fn no_stale_configs(after: Duration) -> BoxFuture<'static, Option<Result<StaleConfigs, Error>>> {
    let failure = Error::NotStarted("no stale configs".to_owned());
    async move {
        sleep(after).await;
        Some(Err(failure))
    }
    .boxed()
}

impl Upstream for SilentCluster {
    fn watch(&self) -> BoxFuture<'_, Result<Events, Error>> {
        let failure = Error::Unavailable {
            endpoints: "http://node".to_owned(),
            request_id: String::new(),
            source: "no node answers".into(),
        };
        sleep(self.0).map(|()| Err(failure)).boxed()
    }

    fn stale_configs(&self) -> BoxFuture<'_, Option<Result<StaleConfigs, Error>>> {
        no_stale_configs(STALE_ROUND)
    }

    fn stale_configs_by_timeout(&self) -> BoxFuture<'_, Option<Result<StaleConfigs, Error>>> {
        no_stale_configs(CALL_TIMEOUT)
    }
}

async fn check_failed_start(watch_fails_after: Duration, expected: Duration) {
    let (replica, mut seen) = watch::channel(Replica::default());
    let upstream = SilentCluster(watch_fails_after);
    let follower = Follower { upstream, protected: Vec::new(), replica, acceptance: Arc::default() };
    let began = Instant::now();

    let trouble = tokio::select! {
        () = follower.run() => None,
        failed = seen.wait_for(|replica| replica.trouble.is_some()) => {
            failed.expect("the follower runs").trouble.clone()
        }
    };
    assert!(trouble.expect("a failure").message().contains("no stale configs"));
    assert_eq!(began.elapsed().as_secs(), expected.as_secs());
}

#[tokio::test(start_paused = true)]
async fn stale_reads_end_with_the_timeout_of_the_watch() {
    check_failed_start(CALL_TIMEOUT, CALL_TIMEOUT).await;
}

#[tokio::test(start_paused = true)]
async fn stale_reads_follow_at_once_if_the_watch_fails_early() {
    let early = Duration::from_secs(1);
    check_failed_start(early, early + STALE_ROUND).await;
}

/// A watch that receives bytes until this time, but never a complete event.
struct SlowWatch(Instant);

impl Stream for SlowWatch {
    type Item = Result<WatchUpdate, Error>;

    fn poll_next(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        Poll::Pending
    }
}

impl UpdateStream for SlowWatch {
    fn idle_time(&self) -> Option<Duration> {
        Some(Instant::now().saturating_duration_since(self.0))
    }
}

#[tokio::test(start_paused = true)]
async fn the_timeout_of_the_first_state_begins_at_the_last_byte() {
    let (replica, _seen) = watch::channel(Replica::default());
    let follower =
        Follower { upstream: LostCluster, protected: Vec::new(), replica, acceptance: Arc::default() };
    let began = Instant::now();
    let receiving = Duration::from_secs(100);
    let failure = follower.follow(Box::new(SlowWatch(began + receiving))).await;
    assert_eq!(failure.status, exit::UNAVAILABLE);
    assert_eq!(began.elapsed().as_secs(), (receiving + FIRST_STATE_TIMEOUT).as_secs());
}
