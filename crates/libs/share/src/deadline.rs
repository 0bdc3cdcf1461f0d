//! The time until which the current request may wait for limiters.

use std::time::Duration;
use tokio::time::Instant;

/// Maximum wait of work without a deadline, such as one step of a stream.
const WAIT_MAX: Duration = Duration::from_millis(7500);

tokio::task_local! {
    static DEADLINE: Option<Instant>;
}

/// Runs `work` with one deadline for all its waits. With `None`, each wait has its own. A spawned task does not inherit
/// the deadline.
pub fn with_deadline<F: Future>(at: Option<Instant>, work: F) -> impl Future<Output = F::Output> {
    DEADLINE.scope(at, work)
}

/// When a wait that begins now must end.
pub fn deadline() -> Instant {
    DEADLINE.try_with(|at| *at).ok().flatten().unwrap_or_else(|| Instant::now() + WAIT_MAX)
}
