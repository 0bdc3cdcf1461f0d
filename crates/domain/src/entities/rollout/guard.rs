//! The guard: the time after the last stage in which a failure undoes the change.

use crate::{Message, Revision, Timestamp};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RolloutGuard {
    pub state: GuardState,
    /// Why it undid the change, failed, or ended early.
    pub reason: Message,
    /// The earliest time at which it passes; after its end, the time of the end.
    pub ends_at: Timestamp,
    /// The revision at which it got its state.
    pub revision: Revision,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum GuardState {
    Watching,
    Passed,
    Undone,
    /// The undo was refused.
    Failed,
}

impl GuardState {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Watching => "watching",
            Self::Passed => "passed",
            Self::Undone => "undone",
            Self::Failed => "failed",
        }
    }
}
