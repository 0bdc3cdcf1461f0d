//! The review outcome, which versions and events record.

use crate::{Actor, Reason, UserId};
use serde::{Deserialize, Serialize};

/// How a change passed the policies. The history records it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ReviewOutcome {
    Request {
        number: u64,
        author: Actor,
        approvers: Vec<UserId>,
    },
    Emergency {
        reason: Reason,
    },
    /// A kill or a rollback that was made directly, without the stages of an automatic policy.
    Exempt {
        kind: crate::ExemptionKind,
    },
    /// Marks a document that a rollout serves before it is a version. Never stored.
    Candidate {
        number: u64,
    },
}
