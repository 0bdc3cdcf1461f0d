//! Positions in the replicated log, as backups and increments record them.

use crate::{Digest, Incarnation, Revision, Timestamp};
use serde::{Deserialize, Serialize};

/// A position in the replicated log, and a summary of the state at that position. Equal on all nodes of a cluster.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct LogPosition {
    /// The index of the last log entry.
    pub index: u64,
    /// The revision of the state.
    pub revision: Revision,
    /// The time of the newest change.
    pub time: Timestamp,
    /// The head of the audit chain, which covers all changes.
    pub audit_head: Digest,
    /// `None` before format version 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incarnation: Option<Incarnation>,
}
