//! The options of a change that is submitted for approval.

use guardian_api::RolloutPlanBody;

/// When and how a proposed change may be applied, and which request it replaces. The default has no window: the
/// request waits until it is applied by a call, and expires after 7 days.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct ProposalOptions {
    pub(crate) not_before: Option<String>,
    pub(crate) not_after: Option<String>,
    pub(crate) replaces: Option<u64>,
    pub(crate) plan: Option<RolloutPlanBody>,
    pub(crate) waive: Vec<String>,
}

impl ProposalOptions {
    /// From this time (RFC 3339) on, the cluster applies the request by itself once it is approved.
    pub fn not_before(self, time: impl Into<String>) -> Self {
        Self { not_before: Some(time.into()), ..self }
    }

    /// The request expires at this time (RFC 3339).
    pub fn not_after(self, time: impl Into<String>) -> Self {
        Self { not_after: Some(time.into()), ..self }
    }

    /// Withdraws an earlier request of the same author. Its comments carry over, and its approvals do not.
    pub fn replaces(self, id: u64) -> Self {
        Self { replaces: Some(id), ..self }
    }

    /// The change reaches the instances in the stages of this plan. The default is the minimum plan of the policy.
    pub fn plan(self, plan: RolloutPlanBody) -> Self {
        Self { plan: Some(plan), ..self }
    }

    /// The change may break the contracts of this consumer, which are then suspended. May be repeated.
    pub fn waive(mut self, consumer: impl Into<String>) -> Self {
        self.waive.push(consumer.into());
        self
    }
}
