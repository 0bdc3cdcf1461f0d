//! Reports why a watch has no connection. A watch reconnects without ever failing, so a separate request finds the
//! reason, such as a certificate from an unknown authority.

use crate::failure::Failure;
use crate::output::note;
use crate::pauses::doubling;
use futures_util::{Stream, StreamExt as _};
use guardian_client::EnvironmentClient;
use guardian_client::api::operations;
use std::time::Duration;
use tokio::time::timeout;

/// Interval at which the connection of an idle watch is looked at. Moving to another node takes less time.
const PAUSE_MIN: Duration = Duration::from_secs(1);
/// Longest pause between two requests during an outage.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Waits for the next event of a watch. While the watch is not connected, calls `diagnose` from time to time.
pub async fn next_event<S: Stream + Unpin, F: Future<Output = ()>>(
    events: &mut S,
    is_connected: impl Fn(&S) -> bool,
    diagnose: impl Fn() -> F,
) -> Option<S::Item> {
    let mut pauses = doubling(PAUSE_MIN, PAUSE_MAX);
    loop {
        if let Ok(event) = timeout(pauses.next().unwrap_or(PAUSE_MAX), events.next()).await {
            return event;
        }
        if is_connected(events) {
            pauses = doubling(PAUSE_MIN, PAUSE_MAX);
            continue;
        }
        tokio::select! {
            event = events.next() => return event,
            () = diagnose() => {}
        }
    }
}

/// The reason why no node answers; `None` if one does, even with a refusal.
pub async fn obstacle(environment: &EnvironmentClient) -> Option<Failure> {
    let call =
        environment.request(operations::list_configs()).query("page_size", 1).query("consistency", "stale");
    let error = call.send().await.err()?;
    (error.is_temporary() && error.problem().is_none()).then(|| error.into())
}

/// Logs when an environment can no longer be followed, and when it can again.
#[derive(Debug)]
pub struct OutageLog {
    pub environment: String,
    /// The reason that was logged last.
    pub reason: Option<String>,
}

impl OutageLog {
    /// Logs the current failure, or its end, unless that is known.
    pub fn update(&mut self, trouble: Option<&Failure>) {
        let name = &self.environment;
        let reason = trouble.map(Failure::message);
        if reason != self.reason.as_deref() {
            note(&match reason {
                Some(reason) => format!("the environment {name} cannot be followed: {reason}"),
                None => format!("the environment {name} is followed again"),
            });
            self.reason = reason.map(str::to_owned);
        }
    }
}
