//! One connection of a state stream: what its events mean, and when to leave its node.

use super::state_parts::StateParts;
use crate::call::Call;
use crate::endpoints::Endpoints;
use guardian_api::{HEARTBEAT_HEADER, HeartbeatBody, Secret, StateBody};
use reqwest::Response;
use std::mem;
use std::time::Duration;
use tokio::time::Instant;

/// A connection has failed after two intervals of silence and this time.
const DELAY_MAX: Duration = Duration::from_secs(3);
/// Once every node was tried: the time at a node without a leader, and at one without the root key.
const SHORT_STAY: Duration = Duration::from_secs(3);
const LONG_STAY: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct StateLink {
    /// The index of its node.
    pub(super) node: usize,
    /// The API key with which it was opened, if that is from a file.
    key: Option<Secret>,
    opened: Instant,
    heartbeat_ms: u64,
    parts: StateParts,
}

pub(super) enum StateNews {
    State(StateParts),
    Heartbeat(HeartbeatBody),
}

impl StateLink {
    /// `None` if the response is not a state stream.
    pub(super) fn of(response: &Response, endpoints: &Endpoints, key: Option<Secret>) -> Option<Self> {
        let heartbeat_ms = response.headers().get(HEARTBEAT_HEADER)?.to_str().ok()?.parse().ok()?;
        let node = endpoints.index_of(response.url());
        Some(Self { node, key, opened: Instant::now(), heartbeat_ms, parts: StateParts::default() })
    }

    /// The time to wait for the next bytes.
    pub(super) fn silence_limit(&self) -> Duration {
        Duration::from_millis(self.heartbeat_ms) * 2 + DELAY_MAX
    }

    /// `None` for an unknown event, and for a part that more parts follow.
    pub(super) fn receive(&mut self, name: &str, data: &str) -> serde_json::Result<Option<StateNews>> {
        Ok(match name {
            "state" => {
                let part: StateBody = serde_json::from_str(data)?;
                let is_last = !part.more;
                self.heartbeat_ms = part.heartbeat_ms;
                self.parts.add(part);
                is_last.then(|| StateNews::State(mem::take(&mut self.parts)))
            }
            "heartbeat" => {
                let heartbeat: HeartbeatBody = serde_json::from_str(data)?;
                self.heartbeat_ms = heartbeat.heartbeat_ms;
                Some(StateNews::Heartbeat(heartbeat))
            }
            _ => None,
        })
    }

    /// Whether the other calls of the client have moved to another node or API key. A new connection stays at its node,
    /// so that two streams cannot drive each other round the nodes.
    pub(super) fn is_apart(&self, call: &Call) -> bool {
        (call.endpoints().current().0 != self.node && self.opened.elapsed() >= SHORT_STAY)
            || call.key_in_file().is_some_and(|key| Some(key) != self.key)
    }

    /// Whether it is time to look again for a node that has a leader, or else the root key.
    pub(super) fn has_stayed(&self, is_leaderless: bool) -> bool {
        self.opened.elapsed() >= if is_leaderless { SHORT_STAY } else { LONG_STAY }
    }
}
