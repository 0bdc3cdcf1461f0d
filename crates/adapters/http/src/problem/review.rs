//! The problems of policies, change requests, rollouts, contracts, alerts and webhooks.

use super::violation::violation_bodies;
use super::{Code, Problem};
use domain::ReviewRefusal;

const PROPOSE: &str = "repeat the request with propose=true to submit it for approval";
const PROPOSE_ROLLOUT: &str = "repeat the request with propose=true, and apply the change request";

impl From<ReviewRefusal> for Problem {
    fn from(refusal: ReviewRefusal) -> Self {
        use ReviewRefusal as R;
        let problem = |code| Self::new(code, refusal.to_string());
        match &refusal {
            R::RequestRequired { environment, missing } => {
                Self::new(Code::ApprovalRequired, format!("{refusal}; {PROPOSE}"))
                    .with("environment", environment.name.as_str())
                    .with("approvals_needed", *missing)
            }
            R::ApprovalsMissing { environment, missing } => problem(Code::ApprovalRequired)
                .with("environment", environment.name.as_str())
                .with("approvals_needed", *missing),
            R::WriterMissing => problem(Code::ApprovalRequired).with("approvals_needed", 1),
            R::Unconfirmed(_) => problem(Code::ConfirmationRequired),
            R::Frozen { environment, freeze } => problem(Code::Frozen)
                .with("environment", environment.name.as_str())
                .with("until", freeze.until.to_string()),
            R::NoChange(_) => problem(Code::ChangeNotFound),
            R::Closed { ending, .. } => problem(Code::ChangeClosed).with("state", ending.name()),
            R::Repeated { number, id } => {
                problem(Code::ChangeRepeated).with("change_request", *number).with_config(id)
            }
            R::Stale(_) | R::ChangedSince { .. } => problem(Code::ChangeStale),
            R::NotDue(start) => problem(Code::ChangeNotDue).with("not_before", start.to_string()),
            R::AwaitsStep(number) => problem(Code::ChangeNotDue).with("change_request", *number),
            R::LaterStep { number, .. } | R::IgnoredStep(number) | R::UnsealingStep(number) => {
                problem(Code::ScheduleConflict).with("change_request", *number)
            }
            R::LongSchedule => problem(Code::ScheduleConflict),
            R::DigestMismatch(_) => problem(Code::DigestMismatch),
            R::OwnRequest | R::OwnEmergency => problem(Code::SelfApproval),
            R::NotAUser | R::NotListed | R::ApproverRequired => problem(Code::NotApprover),
            R::NotAuthor(_) | R::HiddenStep(_) | R::ScheduleOfAssistant => problem(Code::Forbidden),
            R::NotReviewable => Self::internal(refusal.to_string()),
            R::EmptyWindow | R::DistantWindow => problem(Code::InvalidBody).with("field", "not_after"),
            R::NoPolicy(_) => problem(Code::PolicyNotFound),
            R::PolicyConflict(_) | R::Rescheduled => problem(Code::VersionConflict),
            R::TooFewApprovers { .. } => problem(Code::InvalidBody).with("field", "approvers"),
            R::InvalidOrder(_) => problem(Code::InvalidBody).with("field", "after"),
            R::EmptyFreeze => problem(Code::InvalidBody).with("field", "freezes"),
            R::NoAlert(_) => problem(Code::AlertNotFound),
            R::NoWebhook(_) => problem(Code::WebhookNotFound),
            R::RolloutRequired(environment) => {
                Self::new(Code::ApprovalRequired, format!("{refusal}; {PROPOSE_ROLLOUT}"))
                    .with("environment", environment.name.as_str())
                    .with("approvals_needed", 0)
            }
            R::AutomaticRolloutRequired(environment) => {
                automatic_rollout(&refusal.to_string()).with("environment", environment.name.as_str())
            }
            R::PlanTooLoose(environment) | R::PlanFallsShort { environment, .. } => {
                problem(Code::PlanTooLoose).with("environment", environment.name.as_str())
            }
            R::InvalidPlan(_) | R::NotOfDocuments => problem(Code::InvalidBody).with("field", "plan"),
            R::InvalidException(_) => problem(Code::InvalidBody).with("field", "exceptions"),
            R::HiddenException(_) => {
                problem(Code::InvalidBody).with("field", "exceptions").with("case", "exception_hidden")
            }
            R::RolloutInProgress(number) | R::Queued(number) | R::RollbackOfCandidate(number) => {
                problem(Code::RolloutInProgress).with("change_request", *number)
            }
            R::NotRolling(_)
            | R::Guarded(_)
            | R::NotGuarded(_)
            | R::NotUndoable(_)
            | R::NotRetryable(_)
            | R::NotOfAssistant(_)
            | R::TemporaryEnd(_)
            | R::NotManual
            | R::EmptyCohort
            | R::Baking(_)
            | R::StageHeld
            | R::StepOutdated => problem(Code::RolloutState),
            R::NoContract(_) => problem(Code::ContractNotFound),
            R::ContractsOutdated | R::ExemptionOutdated | R::RebaseOutdated => problem(Code::Contended),
        }
    }
}

/// A direct write stays refused under an automatic policy, so that no client takes a candidate for a written value.
fn automatic_rollout(cause: &str) -> Problem {
    Problem::new(
        Code::ApprovalRequired,
        format!("{cause}; repeat the request with apply=when_ready to roll it out, which needs no approval"),
    )
    .with("approvals_needed", 0)
    .with("automatic", true)
}

/// The refusal by a policy, for a caller who may not read the environment.
pub(super) fn withheld(refusal: &ReviewRefusal) -> Problem {
    let (code, what) = match refusal {
        ReviewRefusal::Frozen { .. } => (Code::Frozen, "the change reaches a frozen environment".to_owned()),
        ReviewRefusal::PlanTooLoose(_) | ReviewRefusal::PlanFallsShort { .. } => {
            (Code::PlanTooLoose, "the plan is less careful than a policy demands".to_owned())
        }
        // A writer needs no details to go on by itself.
        ReviewRefusal::AutomaticRolloutRequired(_) => {
            return automatic_rollout("the change reaches a protected environment");
        }
        ReviewRefusal::RequestRequired { .. } | ReviewRefusal::RolloutRequired(_) => {
            (Code::ApprovalRequired, format!("the change reaches a protected environment; {PROPOSE}"))
        }
        _ => (Code::ApprovalRequired, "the change request lacks approvals".to_owned()),
    };
    Problem::new(code, format!("{what}; the details need project:environment:read"))
}

pub(super) fn violated(violation: &application::ContractViolation) -> Problem {
    let violations = serde_json::to_value(violation_bodies(&violation.violations));
    Problem::new(Code::ContractViolated, violation.to_string())
        .with("consumer", violation.consumer.as_str())
        .with("change_request", violation.candidate)
        .with("environment", violation.config.as_ref().map(|id| id.environment.as_str()))
        .with("key", violation.config.as_ref().map(|id| id.key.as_str()))
        .with("errors", violations.ok().filter(|_| violation.config.is_some()))
}
