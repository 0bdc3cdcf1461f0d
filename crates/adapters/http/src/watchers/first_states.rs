//! Orders the work for a fleet that starts at once: the response headers of all its streams, then their first states.
//!
//! A client that waits too long for the headers tries the next node, and adds to the load there. Once it has them, it
//! stays. So first states pause while more connections of their project are accepted from the listen backlog.
//! Afterwards only a few are made at a time, so that other requests run between them. A stream whose client leaves is
//! dropped with its place in the queue.

use domain::ProjectName;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep_until, timeout};

/// Maximum number of first states of one project that are made at a time.
const TURNS_MAX: usize = 16;
/// How long first states pause after a stream has come out of the backlog.
const PAUSE: Duration = Duration::from_millis(50);
/// After this wait, a stream goes on without a turn. It is well below the 5 s that an SDK waits by default.
const WAIT_MAX: Duration = Duration::from_secs(3);

/// The queues of the projects that have new streams.
#[derive(Default)]
pub(crate) struct FirstStates(Mutex<BTreeMap<ProjectName, Weak<FirstStateQueue>>>);

/// The new streams of one project. Each has a watcher slot, which bounds their number.
pub(crate) struct FirstStateQueue {
    turns: Arc<Semaphore>,
    paused_until: Mutex<Instant>,
}

impl FirstStates {
    /// The queue for a new stream, which keeps it until its first state is made.
    pub(crate) fn join(&self, project: &ProjectName, is_backlogged: bool) -> Arc<FirstStateQueue> {
        let mut queues = self.0.lock();
        let queue = queues.get(project).and_then(Weak::upgrade).unwrap_or_else(|| {
            let queue = Arc::new(FirstStateQueue {
                turns: Arc::new(Semaphore::new(TURNS_MAX)),
                paused_until: Mutex::new(Instant::now()),
            });
            // A queue ends with its last stream, but leaves its entry in the map.
            queues.retain(|_, other| other.strong_count() > 0);
            queues.insert(project.clone(), Arc::downgrade(&queue));
            queue
        });

        if is_backlogged {
            *queue.paused_until.lock() = Instant::now() + PAUSE;
        }
        queue
    }
}

impl FirstStateQueue {
    /// Waits for a turn; `None` if the stream must go on without one. `promised` is the time within which the client
    /// expects an event.
    pub(crate) async fn turn(&self, promised: Duration) -> Option<OwnedSemaphorePermit> {
        let waiting = async {
            let turn = self.turns.clone().acquire_owned().await.ok();
            while let Some(end) = self.end_of_pause() {
                sleep_until(end).await;
            }
            turn
        };
        timeout(promised.min(WAIT_MAX), waiting).await.ok()?
    }

    fn end_of_pause(&self) -> Option<Instant> {
        let end = *self.paused_until.lock();
        (end > Instant::now()).then_some(end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::future::join_all;
    use futures::{FutureExt as _, poll};
    use tokio::time::sleep;

    const HEARTBEAT: Duration = Duration::from_secs(15);

    fn project(name: &str) -> ProjectName {
        ProjectName::parse(name).expect("a name")
    }

    /// How long a stream waits while so many more come out of the backlog, one every 10 ms.
    async fn wait_beside(streams: usize, promised: Duration) -> Duration {
        let states = FirstStates::default();
        let queue = states.join(&project("a"), true);
        let began = Instant::now();
        let crowd = async {
            for _ in 0..streams {
                sleep(Duration::from_millis(10)).await;
                states.join(&project("a"), true);
            }
        };
        tokio::join!(queue.turn(promised).map(|_| began.elapsed()), crowd).0
    }

    #[tokio::test(start_paused = true)]
    async fn first_states_wait_for_the_backlog_but_not_beyond_their_deadline() {
        let second = Duration::from_secs(1);
        assert_eq!(wait_beside(0, HEARTBEAT).await, PAUSE);
        assert_eq!(wait_beside(100, HEARTBEAT).await, second + PAUSE);
        assert_eq!(wait_beside(1000, HEARTBEAT).await, WAIT_MAX);
        assert_eq!(wait_beside(1000, second).await, second);
    }

    #[tokio::test(start_paused = true)]
    async fn a_crowd_delays_no_other_project() {
        let states = FirstStates::default();
        let queue = states.join(&project("a"), false);
        let _turns = join_all((0..TURNS_MAX).map(|_| queue.turn(HEARTBEAT))).await;
        states.join(&project("a"), true);
        assert!(states.join(&project("b"), false).turn(HEARTBEAT).now_or_never().flatten().is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_turn_passes_over_a_stream_that_was_left() {
        let queue = FirstStates::default().join(&project("a"), false);
        let mut turns = join_all((0..TURNS_MAX).map(|_| queue.turn(HEARTBEAT))).await;
        let mut left = Box::pin(queue.turn(HEARTBEAT));
        let mut next = Box::pin(queue.turn(HEARTBEAT));
        assert!(poll!(&mut left).is_pending() && poll!(&mut next).is_pending());
        drop(turns.pop());
        assert!(poll!(&mut next).is_pending(), "streams are served in order");
        drop(left);
        assert!(next.now_or_never().flatten().is_some());
    }

    #[tokio::test]
    async fn empty_queues_are_forgotten() {
        let states = FirstStates::default();
        for name in ["a", "b", "c"] {
            states.join(&project(name), true);
        }
        assert_eq!(states.0.lock().len(), 1);
    }
}
