//! Change requests: stored commands that wait for approvals or for their time. The commands themselves are in the
//! archive. Emergency changes, kills and rollbacks are here too, as the only other ways through the gate.

mod commands;
mod confirmation;
pub(crate) mod consequences;
mod corrected;
pub(crate) mod edit;
mod events;
pub(crate) mod exemption;
mod guarded_write;
mod intent;
mod missed;
pub(crate) mod outcome;
mod plan;
pub(crate) mod queue;
pub(crate) mod rebase;
pub(crate) mod refusal;
mod retry;
mod review;
mod steps;
mod subjects;
mod submission;
mod submit;
mod table;
pub(crate) mod target;
pub(crate) mod temporary;

pub use commands::ChangeCommand;
pub(crate) use events::review_outcome;
pub use events::{ChangeBody, ChangeEvent, ChangeLabel};
pub use submission::Submission;

use crate::limits::CHANGE_LIFETIME_MS;
use crate::{
    Actor, ChangeRequestId, CommentText, ConfigId, ConsumerName, Digest, EnvironmentName, InstanceName,
    Labels, Message, Revision, Rollout, RolloutPlan, Timestamp, UserId,
};
use outcome::{ExemptionKind, ProposingAssistant, ReviewOutcome};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use target::ChangeTarget;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeRequest {
    pub id: ChangeRequestId,
    /// The digest of the command, the window, the plan and the waivers.
    pub digest: Digest,
    pub message: Message,
    pub author: Actor,
    /// The users who count as the author.
    pub excluded: BTreeSet<UserId>,
    /// Whether the author could make the change without a policy. If not, it needs one approval in any case.
    pub is_by_writer: bool,
    pub created_at: Timestamp,
    /// The revision of the submission.
    pub revision: Revision,
    pub window: ChangeWindow,
    pub targets: Vec<ChangeTarget>,
    /// The environments that it reached at its submission.
    pub environments: BTreeSet<EnvironmentName>,
    pub approvals: Vec<Approval>,
    pub comments: Vec<ChangeComment>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<u64>,
    /// With a plan, applying the request starts a rollout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<Box<RolloutPlan>>,
    /// The consumers whose contracts it may break.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub waive: BTreeSet<ConsumerName>,
    /// `None` until its rollout starts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollout: Option<Box<Rollout>>,
    /// `None` while it is open.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end: Option<ChangeEnd>,
    /// What the command and the targets count for in the quota, in bytes.
    pub body_bytes: u64,
    /// See [`Submission::has_cohort_rules`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_cohort_rules: bool,
    /// The ended request whose content it repeats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retries: Option<u64>,
    /// The scheduled requests that must be applied first, in their order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub follows: Vec<crate::EarlierStep>,
    /// See [`Submission::direction`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub direction: Option<ChangeDirection>,
    /// Why it needs no plan, as long as the policies are automatic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exemption: Option<ExemptionKind>,
    /// See [`Submission::rules_version`].
    #[serde(default, skip_serializing_if = "is_zero")]
    pub rules_version: u32,
    /// The assistant that is its author, or whose proposal its author has confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assistant: Option<Box<ProposingAssistant>>,
    /// `None` for a request from before format version 7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edit: Option<Box<edit::RequestEdit>>,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(number: &u32) -> bool {
    *number == 0
}

/// Whether a change brings new documents, or returns to earlier ones.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeDirection {
    #[default]
    Forward,
    /// An undo or a rollback.
    Back,
}

/// What the author of a request chooses beside the change itself.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct RequestTerms {
    pub window: ChangeWindow,
    /// The revision at which the author read the documents that the schedule will leave.
    pub schedule_revision: Option<Revision>,
    /// An earlier request of the same author.
    pub replaces: Option<u64>,
    /// `None` for the plan that the policies demand, if any.
    pub plan: Option<RolloutPlan>,
    pub waive: BTreeSet<ConsumerName>,
    /// The ended request whose content it repeats.
    pub retries: Option<u64>,
    pub direction: ChangeDirection,
    pub start: edit::RequestStart,
    /// The writer fills this in, once it has the command.
    pub edit: Option<edit::EditTerms>,
}

/// When a request may be applied.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeWindow {
    /// From this time on, the leader applies the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_before: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_after: Option<Timestamp>,
}

impl ChangeWindow {
    /// The window without the times that have passed.
    #[must_use]
    pub fn ahead_of(self, now: Timestamp) -> Self {
        Self {
            not_before: self.not_before.filter(|start| now < *start),
            not_after: self.not_after.filter(|end| now < *end),
        }
    }
}

/// The approval of one user, with the rights that the user had.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Approval {
    pub user: UserId,
    pub at: Timestamp,
    /// The environments in which the user may approve this change.
    pub environments: BTreeSet<EnvironmentName>,
    /// Whether the user may approve changes to all targets.
    pub covers_targets: bool,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeComment {
    pub text: CommentText,
    pub by: Actor,
    pub at: Timestamp,
}

/// How a request ended.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeEnd {
    pub ending: Ending,
    pub reason: Message,
    pub by: Actor,
    pub at: Timestamp,
    pub revision: Revision,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Ending {
    Applied,
    Aborted,
    Rejected,
    Withdrawn,
    Expired,
}

impl Ending {
    /// The state in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Applied => "applied",
            Self::Aborted => "aborted",
            Self::Rejected => "rejected",
            Self::Withdrawn => "withdrawn",
            Self::Expired => "expired",
        }
    }
}

impl ChangeRequest {
    /// Whether it is an undo or a rollback. Requests from before format version 5 do not say so.
    pub fn is_way_back(&self) -> bool {
        self.direction == Some(ChangeDirection::Back)
    }

    /// Whether it is an undo or a rollback, or does not say.
    pub fn may_be_way_back(&self) -> bool {
        self.direction != Some(ChangeDirection::Forward)
    }

    /// The terms with which it was stored.
    pub fn terms(&self) -> RequestTerms {
        RequestTerms {
            window: self.window,
            schedule_revision: None,
            replaces: self.replaces,
            plan: self.given_plan().cloned(),
            waive: self.waive.clone(),
            retries: self.retries,
            direction: self.direction.unwrap_or_default(),
            start: self.edit.as_ref().map_or_default(|edit| edit.terms.start),
            edit: self.edit.as_ref().map(|edit| edit.terms.clone()),
        }
    }

    pub fn expires_at(&self) -> Timestamp {
        let start = self.window.not_before.map_or(self.created_at, |start| start.max(self.created_at));
        self.window.not_after.unwrap_or(Timestamp(start.0.saturating_add(CHANGE_LIFETIME_MS)))
    }

    /// How it has ended by the time `at`, even if the leader has not recorded its expiry yet; `None` if it is open.
    pub fn ending_at(&self, at: Timestamp) -> Option<Ending> {
        let recorded = self.end.as_ref().map(|end| end.ending);
        let can_expire = self.rollout.is_none() && self.ends().is_none();
        recorded.or_else(|| (can_expire && self.expires_at() <= at).then_some(Ending::Expired))
    }

    /// Whether its rollout has started and not ended. It then neither expires nor becomes stale.
    pub fn is_rolling(&self) -> bool {
        self.rollout.is_some() && self.end.is_none()
    }

    /// Whether the instance is in the cohort of its rollout.
    pub fn covers(
        &self,
        tag: crate::CohortTag,
        name: &InstanceName,
        labels: &Labels,
        is_enrolled: bool,
    ) -> bool {
        let Some((plan, rollout)) = self.plan.as_ref().zip(self.rollout.as_ref()) else { return false };
        let is_member = match &rollout.cohort {
            Some(cohort) => cohort.has(tag) && !rollout.is_switched_back(tag),
            None => rollout.has_by_threshold(plan, name, labels),
        };
        is_member && (is_enrolled || !plan.enrolled_only)
    }

    pub fn guard(&self) -> Option<&crate::RolloutGuard> {
        self.rollout.as_ref()?.guard.as_ref()
    }

    /// Whether it is applied, and its guard still watches.
    pub fn is_guarded(&self) -> bool {
        self.guard().is_some_and(|guard| guard.state == crate::GuardState::Watching)
    }

    /// The layers that it writes or deletes.
    pub fn layers(&self) -> impl Iterator<Item = &ConfigId> {
        self.targets.iter().filter(|target| !target.is_check()).filter_map(ChangeTarget::layer)
    }

    /// Those of [`Self::layers`] that differ from what they were.
    pub fn changed_layers(&self) -> impl Iterator<Item = &ConfigId> {
        self.targets.iter().filter(|target| target.is_guarded).filter_map(ChangeTarget::layer)
    }

    /// Whether it lacks the approval that an author without the right to write needs. For the proposal of an assistant,
    /// that depends on who confirms it.
    pub fn lacks_writer(&self) -> bool {
        !self.is_by_writer
            && !self.needs_confirmation()
            && !self.approvals.iter().any(|approval| approval.covers_targets)
    }

    /// What it counts for in the quota, in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        let findings = self.rollout.as_ref().and_then(|rollout| rollout.findings.as_ref());
        self.body_bytes
            + findings.map_or(0, |findings| findings.bytes() as u64)
            + self.comments.iter().map(|comment| comment.text.as_str().len() as u64).sum::<u64>()
    }
}
