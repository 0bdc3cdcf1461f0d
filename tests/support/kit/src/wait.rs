//! Waiting for conditions, with deadlines.

use anyhow::Context as _;
use std::time::{Duration, Instant};

/// Pause between two checks of a condition.
const PAUSE: Duration = Duration::from_millis(20);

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
        if let Some(found) = check().await {
            return Some(found);
        }
        if since.elapsed() >= deadline {
            return None;
        }
        tokio::time::sleep(PAUSE).await;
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
