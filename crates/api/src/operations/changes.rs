//! The operations on change requests and policies.

use super::parameters::{
    ALERT_LIST_QUERY, BRIEF_QUERY, CHANGE_LIST_QUERY, IF_POLICY_MATCHES, IF_POLICY_MATCHES_OR_ABSENT,
    INBOX_QUERY, PAGE_QUERY, READ_QUERY,
};
use super::refusals::{BODY, CHANGE, IN_ENVIRONMENT, IN_PROJECT, LAYERS, LIST, OF_CHANGE, READ};
use crate::operation::response::{ETAG, LOCATION, status};
use crate::operation::{InCluster, InEnvironment, InProject, StateChange, operations};
use crate::{
    AlertBody, ChangeRequestBody, Code, List, NewApprovalBody, NewChangeRequestBody, NewCommentBody, NoBody,
    PolicyBody, PolicyPut,
};

operations! {
    tag "changes";

    /// List the change requests that wait for the caller
    ///
    /// The open requests of all projects that lack an approval which the calling user can give, or those that `select` names;
    /// at most 200, on one page.
    GET "/api/v1/changes"
    list_inbox(InCluster) -> List<ChangeRequestBody> {
        parameters: &[INBOX_QUERY, READ_QUERY],
        responses: &[status(200, "The requests")],
        refusals: &[READ],
    }

    /// List change requests
    ///
    /// Newest first: the caller's own, and those whose targets the caller may read.
    GET "/api/v1/projects/{project}/changes"
    list_changes(InProject) -> List<ChangeRequestBody> {
        parameters: &[CHANGE_LIST_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of requests")],
        refusals: &[READ, LIST, IN_PROJECT],
    }

    /// Submit a change request
    ///
    /// The operations are checked as a transaction, and stored. Any other change becomes a request with its parameter
    /// `propose=true`.
    POST "/api/v1/projects/{project}/changes"
    submit_change(InProject) takes NewChangeRequestBody -> ChangeRequestBody {
        change: Some(StateChange::OfRequest(&["apply", "for_seconds", "allow", "seal"])),
        responses: &[status(201, "The request").headers(&[LOCATION])],
        refusals: &[
            CHANGE, BODY, IN_ENVIRONMENT, LAYERS, OF_CHANGE,
            &[
                Code::ConfigNotFound, Code::VersionConflict, Code::ConfigRepeated, Code::PlanTooLoose,
                Code::ScheduleConflict, Code::QuotaExceeded, Code::UnknownSchema,
            ],
        ],
    }

    /// Read a change request
    ///
    /// With its diffs, its discussion, and the result of validating it against the present state.
    GET "/api/v1/projects/{project}/changes/{change}"
    get_change(InProject, change: u64) -> ChangeRequestBody {
        parameters: &[BRIEF_QUERY, READ_QUERY],
        responses: &[status(200, "The request")],
        refusals: &[READ, OF_CHANGE, &[Code::Contended, Code::SchemaChecksBusy]],
    }

    /// Approve a change request
    ///
    /// Only a user can, and not the author. If the author is an API key, nor can a user who created or rotated it.
    POST "/api/v1/projects/{project}/changes/{change}/approvals"
    approve_change(InProject, change: u64) takes NewApprovalBody -> ChangeRequestBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The request")],
        refusals: &[
            CHANGE, BODY, OF_CHANGE,
            &[
                Code::SelfApproval, Code::ConfirmationRequired, Code::NotApprover, Code::DigestMismatch,
                Code::ChangeClosed, Code::ChangeStale, Code::QuotaExceeded,
            ],
        ],
    }

    /// Comment on a change request
    POST "/api/v1/projects/{project}/changes/{change}/comments"
    comment_change(InProject, change: u64) takes NewCommentBody -> ChangeRequestBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The request")],
        refusals: &[CHANGE, BODY, OF_CHANGE, &[Code::QuotaExceeded]],
    }

    /// Apply a change request
    ///
    /// Its documents are validated again, and its approvals are counted against the present policies. If it has a plan,
    /// its rollout starts instead, and the last stage applies it. With `apply`, a request that cannot start now is not
    /// refused: it starts by itself in its turn, once it is ready.
    POST "/api/v1/projects/{project}/changes/{change}/apply"
    apply_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::OfRequest(&["apply"])),
        responses: &[status(200, "The request")],
        refusals: &[
            CHANGE, OF_CHANGE, IN_ENVIRONMENT, LAYERS,
            &[
                Code::ApprovalRequired, Code::ConfirmationRequired, Code::Frozen, Code::RolloutInProgress,
                Code::PlanTooLoose, Code::ChangeClosed, Code::ChangeStale, Code::ChangeNotDue,
                Code::QuotaExceeded, Code::UnknownSchema, Code::InvalidSchema, Code::SchemaBreaksDocuments,
                Code::SchemaInUse, Code::EnvironmentNotEmpty, Code::EnvironmentIsBase, Code::ProjectNotEmpty,
                Code::UnknownBase,
            ],
        ],
    }

    /// Reject a change request
    ///
    /// For those who may approve it. `message` is the reason.
    POST "/api/v1/projects/{project}/changes/{change}/reject"
    reject_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The request")],
        refusals: &[CHANGE, OF_CHANGE, &[Code::ChangeClosed]],
    }

    /// Withdraw a change request
    ///
    /// For its author. `message` is the reason.
    POST "/api/v1/projects/{project}/changes/{change}/withdraw"
    withdraw_change(InProject, change: u64) -> ChangeRequestBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The request")],
        refusals: &[CHANGE, OF_CHANGE, &[Code::ChangeClosed]],
    }

    /// List policies
    ///
    /// Those of the environments that the caller may read, sorted by environment, on one page.
    GET "/api/v1/projects/{project}/policies"
    list_policies(InProject) -> List<PolicyBody> {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The policies")],
        refusals: &[READ, IN_PROJECT],
    }

    /// Read the policy of an environment
    GET "/api/v1/projects/{project}/environments/{environment}/policy"
    get_policy(InEnvironment) -> PolicyBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The policy").headers(&[ETAG])],
        refusals: &[READ, IN_ENVIRONMENT, &[Code::PolicyNotFound]],
    }

    /// Set the policy of an environment
    ///
    /// From then on, every change that reaches the environment must meet the policy, also one to a base or a schema. The
    /// present policy protects itself: unless the new one is at least as strict, it must be proposed. A policy with `by_name` is
    /// simply replaced.
    /// A body without `exceptions` keeps them, and keeps the guard, pace, signals and `untested` that its `min_plan` leaves out.
    PUT "/api/v1/projects/{project}/environments/{environment}/policy"
    put_policy(InEnvironment) takes PolicyPut -> PolicyBody {
        change: Some(StateChange::Reviewable),
        parameters: &[IF_POLICY_MATCHES_OR_ABSENT],
        responses: &[status(200, "The policy").headers(&[ETAG])],
        refusals: &[CHANGE, BODY, IN_ENVIRONMENT, &[Code::VersionConflict, Code::IdentityUnavailable]],
    }

    /// Delete the policy of an environment
    ///
    /// The policy protects itself, so the deletion must be proposed, or be an emergency change. One with `by_name` is simply deleted.
    DELETE "/api/v1/projects/{project}/environments/{environment}/policy"
    delete_policy(InEnvironment) -> NoBody {
        change: Some(StateChange::Reviewable),
        parameters: &[IF_POLICY_MATCHES],
        responses: &[status(204, "Deleted")],
        refusals: &[CHANGE, IN_ENVIRONMENT, &[Code::VersionConflict, Code::PolicyNotFound]],
    }

    /// List alerts
    ///
    /// Newest first.
    GET "/api/v1/projects/{project}/alerts"
    list_alerts(InProject) -> List<AlertBody> {
        parameters: &[ALERT_LIST_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of alerts")],
        refusals: &[READ, LIST, IN_PROJECT],
    }

    /// Acknowledge an alert
    ///
    /// Only a user can, and for an emergency change only one who did not make it. An alert that is not open stays as it is.
    POST "/api/v1/projects/{project}/alerts/{alert}/acknowledge"
    acknowledge_alert(InProject, alert: u64) -> AlertBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The alert")],
        refusals: &[
            CHANGE, IN_PROJECT, &[Code::AlertNotFound, Code::SelfApproval, Code::NotApprover, Code::Behind],
        ],
    }
}
