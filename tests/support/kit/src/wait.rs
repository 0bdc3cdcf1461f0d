//! Waiting for conditions, with deadlines.

use anyhow::Context as _;
use std::time::{Duration, Instant};

/// Bounds of the pause between two checks of a condition.
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// Polls `check` until it returns a value; panics with `what` after the deadline.
pub async fn until<T>(what: &str, deadline: Duration, check: impl AsyncFnMut() -> Option<T>) -> T {
    within(deadline, check).await.unwrap_or_else(|| panic!("{what}: not within {deadline:?}"))
}

/// As [`until`], with an error instead of a panic.
pub async fn try_until<T>(
    what: &str,
    deadline: Duration,
    check: impl AsyncFnMut() -> Option<T>,
) -> anyhow::Result<T> {
    within(deadline, check).await.with_context(|| format!("{what}: not within {deadline:?}"))
}

/// Polls `check` until it returns a value; `None` after the deadline.
pub async fn within<T>(deadline: Duration, mut check: impl AsyncFnMut() -> Option<T>) -> Option<T> {
    let since = Instant::now();
    loop {
        let began = Instant::now();
        if let Some(found) = check().await {
            return Some(found);
        }
        if since.elapsed() >= deadline {
            return None;
        }
        // A costly check must leave the CPU to the nodes. Cheap checks and short waits keep the shortest pause.
        let pause = (began.elapsed() * 10).min(since.elapsed() / 5);
        let left = deadline.saturating_sub(since.elapsed());
        tokio::time::sleep(pause.min(left).clamp(PAUSE_MIN, PAUSE_MAX)).await;
    }
}

/// Repeats `attempt` after each `pause` until it succeeds. After the deadline, returns its last error.
pub async fn until_ok<T, F: Future<Output = anyhow::Result<T>>>(
    deadline: Duration,
    pause: Duration,
    mut attempt: impl FnMut() -> F,
) -> anyhow::Result<T> {
    let since = Instant::now();
    loop {
        match attempt().await {
            Err(_) if since.elapsed() < deadline => tokio::time::sleep(pause).await,
            result => return result,
        }
    }
}
