//! The events of the state stream, `GET …/watch?form=state`. `docs/state-stream.md` has the protocol.

use crate::{Code, WatchPut};
use serde::{Deserialize, Deserializer, Serialize};

/// The response header of a state stream with the longest time until its first event, in milliseconds.
pub const HEARTBEAT_HEADER: &str = "guardian-heartbeat-ms";
/// The header of a refusal that says whether to repeat the request: `next-node`, `later` or `never`.
pub const RETRY_HEADER: &str = "guardian-retry";
/// The longest wait of a report. See [`StateBody::report_within_ms`].
pub const REPORT_WITHIN_MS_MAX: u64 = 10_000;

/// The data of `state`: the next state of a reader, or a part of it. A key is in at most one of its lists.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[non_exhaustive]
pub struct StateBody {
    /// The revision of the state.
    pub revision: u64,
    /// Whether this part begins from nothing. Otherwise it changes what was sent before.
    pub full: bool,
    /// Whether another part follows. A state must not be used before its last part.
    pub more: bool,
    /// The stable configs that are new or changed.
    pub put: Vec<WatchPut>,
    /// The stable configs that were deleted.
    pub delete: Vec<StateDeletion>,
    /// The stable configs that are new or changed, and that the reader cannot get.
    pub errors: Vec<UnreadableConfig>,
    /// The parts of a state together have all candidates of the reader.
    pub candidates: Vec<StateCandidate>,
    /// The longest time until the next event.
    pub heartbeat_ms: u64,
    /// How long the report that this state was applied may wait, if it has no other news; 0 if it may not. Only the
    /// last part has it. Use at most [`REPORT_WITHIN_MS_MAX`]. An invalid value is read as 0.
    #[serde(default, deserialize_with = "number_or_zero", skip_serializing_if = "is_default")]
    pub report_within_ms: u64,
}

fn number_or_zero<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    Ok(serde_json::Value::deserialize(deserializer)?.as_u64().unwrap_or(0))
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// What a rollout changes for an instance in its cohort.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[non_exhaustive]
pub struct StateCandidate {
    /// The id of the change request.
    pub id: u64,
    /// The configs that it writes.
    pub put: Vec<WatchPut>,
    /// The configs that it deletes.
    pub delete: Vec<StateDeletion>,
    /// The configs that the instance cannot get. If there is one, it must reject the candidate.
    pub errors: Vec<UnreadableConfig>,
}

/// A deleted config. In a candidate, it has only the key.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct StateDeletion {
    /// The config key.
    pub key: String,
    /// The revision of the deletion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<u64>,
    /// The actor of the deletion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted_by: Option<String>,
    /// The time of the deletion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted_at: Option<String>,
}

/// A config that exists, but whose document the reader cannot get.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct UnreadableConfig {
    /// The config key.
    pub key: String,
    /// The code with which a read of the config is refused.
    pub code: String,
    /// A sentence with the key and the cause. It quotes no value.
    pub detail: String,
    /// As in [`RETRY_HEADER`].
    pub retry: String,
}

impl UnreadableConfig {
    /// Whether the credential lacks a permission.
    pub fn is_forbidden(&self) -> bool {
        self.code == Code::Forbidden.as_str()
    }

    /// Whether another node may have the document.
    pub fn is_of_node(&self) -> bool {
        self.retry == "next-node"
    }
}

/// The data of `heartbeat`: the state is the same at this revision.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct HeartbeatBody {
    /// The revision of the node.
    pub revision: u64,
    /// Whether the node hears no leader, so that another node may have a newer state.
    pub leaderless: bool,
    /// The longest time until the next event.
    pub heartbeat_ms: u64,
}
