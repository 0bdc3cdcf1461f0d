//! The stored receipts of requests with an idempotency key. They have no commands: any command may store one.

mod rules;

use crate::{Digest, ProjectName};
use serde::{Deserialize, Serialize};

/// The idempotency key and the request that a receipt belongs to.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NewReceipt {
    pub key: Digest,
    pub request: Digest,
    /// The project that the command concerns; `None` for the platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<ProjectName>,
}
