//! The operations on projects, their environments, and their policies for secrets and purges.

use super::parameters::{ENVIRONMENT_MUST_MATCH, INHERITED_QUERY, KEEP_OF_PROJECT, PAGE_QUERY, READ_QUERY};
use super::refusals::{BODY, CHANGE, IN_ENVIRONMENT, IN_PROJECT, LIST, PRECONDITION, READ};
use crate::operation::response::{ETAG, LOCATION, status};
use crate::operation::{InCluster, InEnvironment, InProject, StateChange, operations};
use crate::{
    Code, EnvironmentBody, EnvironmentChange, List, NewEnvironment, NewProject, NoBody, ProjectBody,
    ProjectChange, PurgeBody, PurgePolicyBody, PurgePolicyChange, PurgeReportBody, SecretPolicyBody,
    SecretPolicyChange, SuspensionPut,
};

/// Refusals of changes to a base.
const LINK: &[Code] = &[
    Code::BaseCycle,
    Code::BaseRequired,
    Code::ChangeBreaksDocuments,
    Code::Contended,
    Code::DocumentTooLarge,
    Code::MergeNeedsObject,
    Code::SchemaCheckTooExpensive,
    Code::SchemaChecksBusy,
    Code::UnknownBase,
];

operations! {
    tag "projects";

    /// List projects
    ///
    /// The projects that the caller may read, sorted by name.
    GET "/api/v1/projects"
    list_projects(InCluster) -> List<ProjectBody> {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of projects")],
        refusals: &[READ, LIST],
    }

    /// Create a project
    ///
    /// It has the environment `default`.
    POST "/api/v1/projects"
    create_project(InCluster) takes NewProject -> ProjectBody {
        change: Some(StateChange::Direct),
        responses: &[status(201, "The project").headers(&[LOCATION])],
        refusals: &[CHANGE, BODY, &[Code::InvalidName, Code::ProjectExists, Code::QuotaExceeded]],
    }

    /// Read a project
    GET "/api/v1/projects/{project}"
    get_project(InProject) -> ProjectBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The project")],
        refusals: &[READ, IN_PROJECT],
    }

    /// Update a project
    ///
    /// Its display name, its quotas and the retention of its history. Without the permission to read the project, the
    /// response is reduced: see `withheld`.
    PATCH "/api/v1/projects/{project}"
    update_project(InProject) takes ProjectChange -> ProjectBody {
        change: Some(StateChange::Reviewable),
        parameters: &[KEEP_OF_PROJECT],
        responses: &[status(200, "The project")],
        refusals: &[CHANGE, BODY, IN_PROJECT],
    }

    /// Delete a project
    ///
    /// It must not contain configs. Also deletes its environments, schemas and API keys.
    DELETE "/api/v1/projects/{project}"
    delete_project(InProject) -> NoBody {
        change: Some(StateChange::Reviewable),
        responses: &[status(204, "Deleted")],
        refusals: &[CHANGE, IN_PROJECT, &[Code::ProjectNotEmpty]],
    }

    /// Suspend a project
    ///
    /// It then takes no changes and no new credentials. Reads, reports, revocations, aborts and the undo of a guard go on.
    /// Needs `platform:quota:write` on the platform, and the permission to read the project.
    PUT "/api/v1/projects/{project}/suspension"
    suspend_project(InProject) takes SuspensionPut -> ProjectBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The project")],
        refusals: &[CHANGE, BODY, IN_PROJECT],
    }

    /// Resume a project
    ///
    /// Ends its suspension, if it has one. Rollouts go on, and overdue change requests are applied. Needs the same
    /// permissions as the suspension.
    DELETE "/api/v1/projects/{project}/suspension"
    resume_project(InProject) -> ProjectBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The project")],
        refusals: &[CHANGE, IN_PROJECT],
    }

    /// List environments
    ///
    /// The environments that the caller may read, sorted by name.
    GET "/api/v1/projects/{project}/environments"
    list_environments(InProject) -> List<EnvironmentBody> {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of environments")],
        refusals: &[READ, LIST, IN_PROJECT],
    }

    /// Create an environment
    ///
    /// With a `base`, the environment inherits the configs of that environment. Inherited documents are validated as if
    /// they were written here. An environment with the name of production gets an automatic policy, unless it is `unprotected`.
    POST "/api/v1/projects/{project}/environments"
    create_environment(InProject) takes NewEnvironment -> EnvironmentBody {
        change: Some(StateChange::Reviewable),
        responses: &[status(201, "The environment").headers(&[ETAG, LOCATION])],
        refusals: &[CHANGE, BODY, IN_PROJECT, LINK, &[Code::EnvironmentExists, Code::QuotaExceeded]],
    }

    /// Read an environment
    GET "/api/v1/projects/{project}/environments/{environment}"
    get_environment(InEnvironment) -> EnvironmentBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The environment").headers(&[ETAG])],
        refusals: &[READ, IN_ENVIRONMENT],
    }

    /// Change an environment
    ///
    /// Changes the base, `abstract` or the description. Validates the effective documents here and in all inheriting
    /// environments; the change is refused if a valid document would become invalid. Watches of these environments start
    /// again with a snapshot. `If-Match` is the `ETag` of the environment.
    PATCH "/api/v1/projects/{project}/environments/{environment}"
    update_environment(InEnvironment) takes EnvironmentChange -> EnvironmentBody {
        change: Some(StateChange::Reviewable),
        parameters: &[ENVIRONMENT_MUST_MATCH],
        responses: &[status(200, "The environment after the change").headers(&[ETAG])],
        refusals: &[CHANGE, BODY, PRECONDITION, IN_ENVIRONMENT, LINK, &[Code::QuotaExceeded]],
    }

    /// Delete an environment
    ///
    /// The environment must have no configs of its own and must not be a base. If it inherits configs, it is deleted only
    /// with `inherited=true`.
    DELETE "/api/v1/projects/{project}/environments/{environment}"
    delete_environment(InEnvironment) -> NoBody {
        change: Some(StateChange::Reviewable),
        parameters: &[INHERITED_QUERY],
        responses: &[status(204, "Deleted")],
        refusals: &[
            CHANGE, IN_ENVIRONMENT, &[Code::EnvironmentIsBase, Code::EnvironmentNotEmpty, Code::Inherited],
        ],
    }

    /// Purge deleted configs
    ///
    /// Permanently removes up to 1000 deleted configs with their history, and frees their share of the history quotas. The
    /// state of their environments before the newest purged deletion can then no longer be listed or restored. New configs
    /// there start above the purged versions.
    POST "/api/v1/projects/{project}/purge"
    purge_deleted(InProject) takes PurgeBody -> PurgeReportBody {
        change: Some(StateChange::Reviewable),
        responses: &[status(200, "The result")],
        refusals: &[CHANGE, READ, BODY, IN_ENVIRONMENT],
    }

    /// Read the purge policy
    GET "/api/v1/projects/{project}/purge-policy"
    get_purge_policy(InProject) -> PurgePolicyBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The policy")],
        refusals: &[READ, IN_PROJECT],
    }

    /// Set the purge policy
    ///
    /// Configs that were deleted longer ago than the policy allows are purged within a minute.
    PUT "/api/v1/projects/{project}/purge-policy"
    put_purge_policy(InProject) takes PurgePolicyChange -> PurgePolicyBody {
        change: Some(StateChange::Reviewable),
        responses: &[status(200, "The policy")],
        refusals: &[CHANGE, BODY, IN_PROJECT],
    }

    /// Read the secret policy
    ///
    /// The maximum age of secret values, and the values that are older. The list follows a change after about 20 seconds.
    GET "/api/v1/projects/{project}/secret-policy"
    get_secret_policy(InProject) -> SecretPolicyBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The policy")],
        refusals: &[READ, IN_PROJECT],
    }

    /// Set the secret policy
    ///
    /// A secret value past the maximum age opens an alert, and stays valid.
    PUT "/api/v1/projects/{project}/secret-policy"
    put_secret_policy(InProject) takes SecretPolicyChange -> SecretPolicyBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The policy")],
        refusals: &[CHANGE, BODY, IN_PROJECT],
    }
}
