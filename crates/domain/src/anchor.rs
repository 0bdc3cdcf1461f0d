//! The audit anchor: a checkpoint of the database's audit log, stored in the replicated state. The anchor reveals that
//! records were removed from either end of the log, even if the attacker can write to the database.

use crate::{Digest, Timestamp};
use serde::{Deserialize, Serialize};

/// A position in the audit log: a record's number, and the head of the hash chain after it.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct AuditPosition {
    /// The number of the record; 0 means before the first record.
    pub number: u64,
    /// The head of the chain after that record.
    pub head: Digest,
}

/// The verified start and end of the audit log.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AuditAnchor {
    /// The last record that retention may have pruned; later records must exist.
    pub cut: AuditPosition,
    /// The last record of the log.
    pub end: AuditPosition,
    /// The time at which the anchor was set.
    pub at: Timestamp,
}
