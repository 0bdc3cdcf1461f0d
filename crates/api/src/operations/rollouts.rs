//! The operations on rollouts, alerts and alarms.

use super::parameters::{ABORT_QUERY, RETRY_QUERY};
use super::refusals::{CHANGE, IN_ENVIRONMENT, LAYERS, OF_CHANGE};
use crate::operation::response::{LOCATION, status};
use crate::operation::{InEnvironment, InProject, StateChange, operations};
use crate::{AlarmsBody, ChangeRequestBody, Code, NoBody};

/// Refusals of operations that write the configs of an ended request again.
const OF_REWRITE: &[Code] = &[
    Code::RolloutState,
    Code::ChangeStale,
    Code::ConfigNotFound,
    Code::VersionConflict,
    Code::QuotaExceeded,
    Code::UnknownSchema,
];
/// Refusals of operations that submit the command of another request.
const OF_RESUBMISSION: &[Code] = &[
    Code::PlanTooLoose,
    Code::InvalidBody,
    Code::InvalidSchema,
    Code::SchemaBreaksDocuments,
    Code::SchemaInUse,
    Code::EnvironmentNotEmpty,
    Code::EnvironmentIsBase,
    Code::ProjectNotEmpty,
    Code::UnknownBase,
    Code::ChangeClosed,
];

operations! {
    tag "changes";

    /// Pause a rollout
    ///
    /// It stays in its stage. A failure still aborts it.
    POST "/api/v1/projects/{project}/changes/{change}/pause"
    pause_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The request")],
        refusals: &[CHANGE, OF_CHANGE, &[Code::ChangeClosed, Code::RolloutState]],
    }

    /// Resume a rollout
    ///
    /// A paused rollout goes on. If the request needs approvals, only an approver may end another's pause.
    POST "/api/v1/projects/{project}/changes/{change}/resume"
    resume_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The request")],
        refusals: &[CHANGE, OF_CHANGE, &[Code::ChangeClosed, Code::RolloutState, Code::NotApprover]],
    }

    /// Release a manual stage
    ///
    /// Only after its bake time. The stage then ends as soon as it is healthy. If the request needs approvals, only an
    /// approver may do this.
    POST "/api/v1/projects/{project}/changes/{change}/advance"
    advance_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The request")],
        refusals: &[CHANGE, OF_CHANGE, &[Code::ChangeClosed, Code::RolloutState, Code::NotApprover]],
    }

    /// Abort a rollout
    ///
    /// Every instance gets the stable configs again. Works in a freeze and on a read-only cluster. `message` is the reason.
    POST "/api/v1/projects/{project}/changes/{change}/abort"
    abort_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::Direct),
        parameters: &[ABORT_QUERY],
        responses: &[status(200, "The request")],
        refusals: &[CHANGE, OF_CHANGE, &[Code::ChangeClosed, Code::RolloutState]],
    }

    /// Undo a change request
    ///
    /// Aborts its rollout, or ends it early if it is temporary. Otherwise returns its values to what they were, as new
    /// versions, unless one has changed since. During the guard, whoever could have aborted the rollout may do so at once,
    /// also in a freeze. At other times it is an ordinary change.
    POST "/api/v1/projects/{project}/changes/{change}/undo"
    undo_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::Reviewable),
        responses: &[status(200, "The request that was undone")],
        refusals: &[CHANGE, OF_CHANGE, IN_ENVIRONMENT, LAYERS, OF_REWRITE, &[Code::HistoryPruned]],
    }

    /// Retry a change request
    ///
    /// Makes a new request with the content, the plan and the waivers of one that was not applied, or was undone. Approvals
    /// carry over only after an automatic abort, within the window of the first request.
    /// `not_before` and `not_after` are kept if they are still ahead. Its values are merged with the present documents,
    /// and its author's retry withdraws it if it is open. `ignore` and `ignore_route` may be
    /// repeated, and add to the measures and routes that the plan ignores. With such a plan, no approval carries over.
    POST "/api/v1/projects/{project}/changes/{change}/retry"
    retry_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::OfRequest(&["apply"])),
        parameters: &[RETRY_QUERY],
        responses: &[
            status(201, "The new request. Without `apply`, it has not started").headers(&[LOCATION]),
        ],
        refusals: &[
            CHANGE, OF_CHANGE, IN_ENVIRONMENT, LAYERS, OF_REWRITE, OF_RESUBMISSION,
            &[Code::ConfirmationRequired],
        ],
    }

    /// Confirm the proposal of an assistant
    ///
    /// Makes a new request of the caller with the same content, and withdraws the proposal. The caller must be a user who
    /// could have proposed it. The new request meets the policies like any other, and neither the caller nor the creator of
    /// the assistant's key can approve it.
    POST "/api/v1/projects/{project}/changes/{change}/confirm"
    confirm_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::OfRequest(&["apply"])),
        responses: &[
            status(201, "The new request. Without `apply`, it has not started").headers(&[LOCATION]),
        ],
        refusals: &[
            CHANGE, OF_CHANGE, IN_ENVIRONMENT, LAYERS, OF_REWRITE, OF_RESUBMISSION, &[Code::NotApprover],
        ],
    }

    /// Send alarms
    ///
    /// Only for the API key of a monitor. An alarm aborts the rollouts that reached the environment before it began, or else
    /// undoes the newest such change whose guard still watches. The body is read as JSON whatever its media type, and may be
    /// empty. A delivery can be repeated.
    POST "/api/v1/projects/{project}/environments/{environment}/alarms"
    send_alarms(InEnvironment) takes AlarmsBody -> NoBody {
        responses: &[status(204, "Received, also if it concerns no change")],
        refusals: &[
            &[
                Code::InvalidName, Code::InvalidJson, Code::InvalidBody, Code::BodyTooLarge,
                Code::RequestTimeout, Code::QuotaExceeded, Code::Unavailable, Code::OutcomeUnknown,
            ],
        ],
    }
}
