//! The refusals of policies, change requests, rollouts, contracts, alerts and webhooks. Variants are only added.

use crate::limits::{EARLIER_TARGETS_MAX, WINDOW_DAYS_MAX};
use crate::{Ending, EnvironmentId, EnvironmentName, Freeze, Rejection, Timestamp};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum ReviewRefusal {
    /// A change without a request reaches an environment that demands approvals.
    #[error("environment {} is protected: a change needs a change request with {}", .environment.name, approvals(*.missing))]
    RequestRequired { environment: EnvironmentId, missing: u32 },
    #[error("the change request needs {} more for environment {}", approvals(*.missing), .environment.name)]
    ApprovalsMissing { environment: EnvironmentId, missing: u32 },
    #[error("the change request needs an approval, because its author may only propose this change")]
    WriterMissing,
    #[error("environment {} is frozen until {}: {}", .environment.name, .freeze.until, .freeze.reason.as_str())]
    Frozen { environment: EnvironmentId, freeze: Freeze },
    #[error("change request {0} does not exist")]
    NoChange(u64),
    #[error("change request {number} is {}", .ending.name())]
    Closed { number: u64, ending: Ending },
    #[error(
        "change request {0} is stale: what it changes, or a layer near it, was changed after its submission"
    )]
    Stale(u64),
    #[error("the change request may not be applied before {0}")]
    NotDue(Timestamp),
    #[error("change request {0} has another digest")]
    DigestMismatch(u64),
    #[error(
        "the author cannot approve a change request; for an API key, nor can a user who created or rotated it"
    )]
    OwnRequest,
    #[error(
        "another user must acknowledge an emergency change; for an API key, one who neither created nor rotated it"
    )]
    OwnEmergency,
    #[error("only a user can do this, not an API key")]
    NotAUser,
    #[error("the policy lists its approvers, and the caller is not among them")]
    NotListed,
    #[error("only the author can withdraw or replace change request {0}; an approver can reject it")]
    NotAuthor(u64),
    #[error("this command cannot be a change request or an emergency change")]
    NotReviewable,
    #[error("not_after must be in the future, and after not_before")]
    EmptyWindow,
    #[error("not_before and not_after may be at most {WINDOW_DAYS_MAX} days ahead")]
    DistantWindow,
    #[error("environment {0} has no policy")]
    NoPolicy(EnvironmentName),
    #[error("the policy of environment {0} does not have the expected version")]
    PolicyConflict(EnvironmentName),
    #[error("nobody could satisfy the policy: approvers must list at least {approvals}, or be left out")]
    TooFewApprovers { approvals: u32 },
    #[error("a freeze must end after it begins")]
    EmptyFreeze,
    #[error("alert {0} does not exist")]
    NoAlert(u64),
    #[error("webhook {0} does not exist")]
    NoWebhook(u64),
    #[error("environment {} is protected by a rollout plan: a change needs a change request", .0.name)]
    RolloutRequired(EnvironmentId),
    #[error("the plan is less careful than the min_plan of environment {}", .0.name)]
    PlanTooLoose(EnvironmentId),
    #[error("{0}")]
    InvalidPlan(String),
    #[error("only a change to documents can have a rollout plan")]
    NotOfDocuments,
    #[error("change request {0} is rolling, and locks its keys with their bases and schemas")]
    RolloutInProgress(u64),
    #[error("change request {0} is not rolling")]
    NotRolling(u64),
    #[error("the stage is not manual: it ends by itself")]
    NotManual,
    #[error("the stage has no instances, and an empty cohort never passes")]
    EmptyCohort,
    #[error("the stage bakes until at least {0}")]
    Baking(Timestamp),
    #[error("the rollout is paused, or waits for somebody to advance it")]
    StageHeld,
    /// The leader looks at the rollout again.
    #[error("the rollout has taken another step meanwhile")]
    StepOutdated,
    #[error("the config has no contract of {0}")]
    NoContract(crate::ConsumerName),
    /// The caller checks again and retries.
    #[error("a contract or a document that it concerns changed during the check")]
    ContractsOutdated,
    #[error("the plan is less careful than the min_plan of environment {}: {shortfall}", .environment.name)]
    PlanFallsShort { environment: EnvironmentId, shortfall: String },
    #[error("{0}")]
    InvalidException(String),
    /// An earlier exception matches first. This is found before a command is proposed, so no outcome has it.
    #[error("{0}")]
    HiddenException(String),
    #[error("the policy demands approvals, so only an approver can advance a stage or end another's pause")]
    ApproverRequired,
    #[error("change request {0} is applied, and its guard watches: `guardian change undo {0}` takes it back")]
    Guarded(u64),
    #[error("the guard of change request {0} does not watch")]
    NotGuarded(u64),
    #[error(
        "change request {0} has nothing to undo: it is not applied, is already undone, changed no document, or has \
         ended a temporary change"
    )]
    NotUndoable(u64),
    #[error("{} in {} was changed after change request {number}", .id.key, .id.environment)]
    ChangedSince { number: u64, id: crate::ConfigId },
    #[error("change request {0} is open or in force, so there is nothing to retry")]
    NotRetryable(u64),
    #[error(
        "change request {0} is rolling, and is not in the history yet: `guardian change undo {0}` stops it"
    )]
    RollbackOfCandidate(u64),
    #[error("the change request follows change request {0}, which is not applied yet")]
    AwaitsStep(u64),
    #[error(
        "change request {number} is scheduled for the same config at a later time, {start}; withdraw it, and schedule the steps in the order of their times"
    )]
    LaterStep { number: u64, start: Timestamp },
    #[error(
        "the requests that are scheduled before this one change more than {EARLIER_TARGETS_MAX} configs in all"
    )]
    LongSchedule,
    #[error(
        "change request {0} is scheduled for the same config before that time, and the caller may not read it"
    )]
    HiddenStep(u64),
    #[error("change request {0} unseals a value of the config; schedule the next step once it is applied")]
    UnsealingStep(u64),
    #[error(
        "change request {0} is scheduled for a selected config before that time, and this operation works from the present documents; leave that config out, and schedule a write for it"
    )]
    IgnoredStep(u64),
    #[error("the config or its schedule has changed after schedule_revision")]
    Rescheduled,
    /// As [`Self::RolloutRequired`], under automatic policies: the client may go on by itself.
    #[error("environment {} is protected by a rollout plan: a change needs a change request", .0.name)]
    AutomaticRolloutRequired(EnvironmentId),
    /// The caller examines the change again and retries.
    #[error("a document or a policy changed while the kill or the rollback was examined")]
    ExemptionOutdated,
    #[error(
        "change request {0} is the proposal of an assistant, and a user must confirm it: `guardian change confirm {0}`"
    )]
    Unconfirmed(u64),
    #[error("change request {0} is not the proposal of an assistant, so there is nothing to confirm")]
    NotOfAssistant(u64),
    #[error("an assistant cannot schedule a change")]
    ScheduleOfAssistant,
    /// Only a proposer refuses this, so no receipt stores it.
    #[error(
        "this repeats the change of {} in {} that was stopped: see change request {number}. To make it all the same, run `guardian change retry {number}`", .id.key, .id.environment
    )]
    Repeated { number: u64, id: crate::ConfigId },
    #[error("change request {0} was asked for earlier, and has its turn first")]
    Queued(u64),
    /// The caller merges the request again and retries.
    #[error("a config changed while the change request was merged with it")]
    RebaseOutdated,
    #[error(
        "change request {0} ends a temporary change, and cannot be stopped; to keep a value, write it again without a duration"
    )]
    TemporaryEnd(u64),
    #[error("{0}")]
    InvalidOrder(String),
}

fn approvals(count: u32) -> String {
    format!("{count} approval{}", if count == 1 { "" } else { "s" })
}

impl From<ReviewRefusal> for Rejection {
    fn from(refusal: ReviewRefusal) -> Self {
        Self::Review(Box::new(refusal))
    }
}
