//! What use cases report about a change request.

use domain::{ChangeRequest, Ending, Impact, KeyLabel, Revision};

#[derive(Clone, Debug)]
pub struct ChangeSummary {
    pub request: ChangeRequest,
    /// `None` while it is open.
    pub ending: Option<Ending>,
    pub is_stale: bool,
    /// Whether nothing but the validation of its documents could refuse it now.
    pub is_ready: bool,
    pub impact: Impact,
    /// The name of the API key that is the author, if the caller may read that key.
    pub author_key: Option<KeyLabel>,
    /// `None` before its rollout starts, and in lists.
    pub progress: Option<Box<crate::rollouts::progress::RolloutProgress>>,
}

/// A change that became a change request.
#[derive(Clone, Debug)]
pub struct ProposedChange {
    pub summary: ChangeSummary,
    /// The revision of the submission.
    pub revision: Revision,
    /// Whether an earlier request with the same idempotency key submitted it.
    pub is_replay: bool,
}
