//! The time until which the current request may wait for limiters.

use std::cell::Cell;
use std::time::Duration;
use tokio::time::Instant;

/// Maximum wait of work without a deadline, such as one step of a stream.
const WAIT_MAX: Duration = Duration::from_millis(7500);

tokio::task_local! {
    static TIMES: Cell<Option<RequestTimes>>;
}

/// When a request arrived, when its waits end, and when it times out.
#[derive(Clone, Copy, Debug)]
pub struct RequestTimes {
    arrival: Instant,
    deadline: Instant,
    timeout: Instant,
}

impl RequestTimes {
    /// A request that arrives now, may wait for `wait`, and times out `reserve` after that.
    pub fn new(wait: Duration, reserve: Duration) -> Self {
        let arrival = Instant::now();
        Self { arrival, deadline: arrival + wait, timeout: arrival + wait + reserve }
    }

    /// The times of the current request, if it has a deadline.
    pub fn current() -> Option<Self> {
        TIMES.try_with(Cell::get).ok().flatten()
    }
}

/// Runs `work` with one deadline for all its waits. With `None`, each wait has its own. A spawned task does not inherit
/// the deadline.
pub fn with_deadline<F: Future>(times: Option<RequestTimes>, work: F) -> impl Future<Output = F::Output> {
    TIMES.scope(Cell::new(times), work)
}

/// When a wait that begins now must end.
pub fn deadline() -> Instant {
    RequestTimes::current().map_or_else(|| Instant::now() + WAIT_MAX, |times| times.deadline)
}

/// When the current request arrived; now for work without a deadline. A tenant's queue serves the oldest request first,
/// so that a request with several steps does not wait behind the whole queue for each of them.
pub fn arrival() -> Instant {
    RequestTimes::current().map_or_else(Instant::now, |times| times.arrival)
}

/// Lets the current request wait for at least half of the time until its timeout. Call this after a costly step. In a
/// long overload, every request gets its first turn just before its deadline. Without more time, each would be refused at
/// its second step, and the node would complete none.
pub fn extend_deadline() {
    let Some(times) = RequestTimes::current() else { return };
    let now = Instant::now();
    let deadline = times.deadline.max(now + times.timeout.duration_since(now) / 2);
    TIMES.with(|current| current.set(Some(RequestTimes { deadline, ..times })));
}
