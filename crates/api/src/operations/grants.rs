//! The operations on groups, organisations, roles and their members.

use super::parameters::{
    ACCESS_QUERY, ACTIONS_QUERY, IF_NAME_FREE, KEEP_OF_GROUP, KEEP_OF_ORGANISATION, KEEP_OF_ROLE, PAGE_QUERY,
};
use super::refusals::{BODY, IDENTITY, IN_ENVIRONMENT, IN_PROJECT, LIST};
use crate::operation::response::status;
use crate::operation::{InCluster, InProject, operations};
use crate::{
    AccessReportBody, AccessRoleBody, AccessRolePut, Code, GroupBody, GroupMemberBody, GroupPut, List,
    MemberPut, NoBody, OrganisationBody, OrganisationPut, OwnedProjectBody, RoleMemberBody,
};

/// The refusals of changes to role grants.
const CHANGED: &[Code] = &[
    Code::UserNotFound,
    Code::GroupNotFound,
    Code::RoleNotFound,
    Code::OrganisationNotFound,
    Code::BeyondOwnRights,
    Code::LastAdministrator,
    Code::QuotaExceeded,
    Code::InvalidName,
    Code::MemberNotFound,
];

operations! {
    tag "users";

    /// List groups
    ///
    /// Sorted by name.
    GET "/api/v1/groups"
    list_groups(InCluster) -> List<GroupBody> {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "A page of groups")],
        refusals: &[IDENTITY, LIST, &[Code::InvalidName, Code::GroupNotFound]],
    }

    /// Create or update a group
    PUT "/api/v1/groups/{group}"
    put_group(InCluster, group: &str) takes GroupPut -> GroupBody {
        parameters: &[IF_NAME_FREE, KEEP_OF_GROUP],
        responses: &[status(200, "The group")],
        refusals: &[
            IDENTITY, BODY,
            &[
                Code::InvalidName, Code::GroupNotFound, Code::QuotaExceeded, Code::BeyondOwnRights,
                Code::AlreadyExists,
            ],
        ],
    }

    /// Delete a group
    ///
    /// Also revokes the roles of the group.
    DELETE "/api/v1/groups/{group}"
    delete_group(InCluster, group: &str) -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidName, Code::GroupNotFound, Code::UserNotFound, Code::BeyondOwnRights,
                Code::LastAdministrator,
            ],
        ],
    }

    /// List the users of a group
    ///
    /// Only users added directly to this group, sorted by id.
    GET "/api/v1/groups/{group}/members"
    list_group_members(InCluster, group: &str) -> List<GroupMemberBody> {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "A page of users")],
        refusals: &[IDENTITY, LIST, &[Code::InvalidName, Code::GroupNotFound]],
    }

    /// Add a user to a group
    PUT "/api/v1/groups/{group}/members/{user}"
    add_group_member(InCluster, group: &str, user: &str) -> NoBody {
        responses: &[status(204, "Added")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidName, Code::GroupNotFound, Code::UserNotFound, Code::BeyondOwnRights,
                Code::LastAdministrator,
            ],
        ],
    }

    /// Remove a user from a group
    DELETE "/api/v1/groups/{group}/members/{user}"
    remove_group_member(InCluster, group: &str, user: &str) -> NoBody {
        responses: &[status(204, "Removed")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidName, Code::GroupNotFound, Code::UserNotFound, Code::BeyondOwnRights,
                Code::LastAdministrator,
            ],
        ],
    }

    /// List organisations
    ///
    /// Sorted by name.
    GET "/api/v1/organisations"
    list_organisations(InCluster) -> List<OrganisationBody> {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "A page of organisations")],
        refusals: &[IDENTITY, LIST, &[Code::InvalidName, Code::OrganisationNotFound]],
    }

    /// Create or update an organisation
    PUT "/api/v1/organisations/{organisation}"
    put_organisation(InCluster, organisation: &str) takes OrganisationPut -> OrganisationBody {
        parameters: &[IF_NAME_FREE, KEEP_OF_ORGANISATION],
        responses: &[status(200, "The organisation")],
        refusals: &[
            IDENTITY, BODY,
            &[Code::InvalidName, Code::QuotaExceeded, Code::BeyondOwnRights, Code::AlreadyExists],
        ],
    }

    /// Delete an organisation
    ///
    /// Also revokes the roles in it. Its projects have no owner afterwards.
    DELETE "/api/v1/organisations/{organisation}"
    delete_organisation(InCluster, organisation: &str) -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidName, Code::OrganisationNotFound, Code::ProjectNotFound, Code::BeyondOwnRights,
                Code::Contended,
            ],
        ],
    }

    /// List the projects of an organisation
    ///
    /// Sorted by name.
    GET "/api/v1/organisations/{organisation}/projects"
    list_organisation_projects(InCluster, organisation: &str) -> List<OwnedProjectBody> {
        responses: &[status(200, "The projects")],
        refusals: &[IDENTITY, LIST, &[Code::InvalidName, Code::OrganisationNotFound]],
    }

    /// Assign a project to an organisation
    PUT "/api/v1/organisations/{organisation}/projects/{project}"
    add_organisation_project(InCluster, organisation: &str, project: &str) -> NoBody {
        responses: &[status(204, "Assigned")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidName, Code::OrganisationNotFound, Code::ProjectNotFound, Code::BeyondOwnRights,
                Code::Contended,
            ],
        ],
    }

    /// Remove a project from an organisation
    ///
    /// The project has no owner afterwards.
    DELETE "/api/v1/organisations/{organisation}/projects/{project}"
    remove_organisation_project(InCluster, organisation: &str, project: &str) -> NoBody {
        responses: &[status(204, "Removed")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidName, Code::OrganisationNotFound, Code::ProjectNotFound, Code::BeyondOwnRights,
                Code::Contended,
            ],
        ],
    }

    /// List roles
    ///
    /// The built-in roles from weakest to strongest, then the custom roles, sorted by name.
    GET "/api/v1/roles"
    list_roles(InCluster) -> List<AccessRoleBody> {
        responses: &[status(200, "The roles")],
        refusals: &[IDENTITY],
    }

    /// Read a role
    GET "/api/v1/roles/{role}"
    get_role(InCluster, role: &str) -> AccessRoleBody {
        responses: &[status(200, "The role")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::RoleNotFound]],
    }

    /// Create or update a role
    ///
    /// The new permissions apply immediately, on every node, to all users and groups with the role.
    PUT "/api/v1/roles/{role}"
    put_role(InCluster, role: &str) takes AccessRolePut -> AccessRoleBody {
        parameters: &[IF_NAME_FREE, KEEP_OF_ROLE],
        responses: &[status(200, "The role")],
        refusals: &[
            IDENTITY, BODY,
            &[
                Code::InvalidName, Code::Taken, Code::QuotaExceeded, Code::BeyondOwnRights,
                Code::AlreadyExists,
            ],
        ],
    }

    /// Delete a role
    ///
    /// Also revokes it from all users and groups.
    DELETE "/api/v1/roles/{role}"
    delete_role(InCluster, role: &str) -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[
            IDENTITY,
            &[Code::InvalidName, Code::RoleNotFound, Code::BeyondOwnRights, Code::LastAdministrator],
        ],
    }

    /// List the role grants in a project
    ///
    /// Grants in exactly this scope, sorted by subject.
    GET "/api/v1/projects/{project}/members"
    list_project_members(InProject) -> List<RoleMemberBody> {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "A page of role grants")],
        refusals: &[IDENTITY, LIST, IN_PROJECT],
    }

    /// Read the role of a subject in a project
    GET "/api/v1/projects/{project}/members/{subject}"
    get_project_member(InProject, subject: &str) -> RoleMemberBody {
        responses: &[status(200, "The role")],
        refusals: &[IDENTITY, IN_PROJECT, &[Code::MemberNotFound]],
    }

    /// Grant a role in a project
    ///
    /// Replaces the subject's previous role in this scope, and keeps those of its limits that the body does not name. Takes
    /// effect immediately on every node: older access tokens are refused, and a refresh issues a token with the new
    /// permissions.
    PUT "/api/v1/projects/{project}/members/{subject}"
    put_project_member(InProject, subject: &str) takes MemberPut -> RoleMemberBody {
        responses: &[status(200, "The role")],
        refusals: &[IDENTITY, BODY, IN_PROJECT, CHANGED, &[Code::ProjectSuspended]],
    }

    /// Revoke the role of a subject in a project
    ///
    /// Takes effect immediately on every node.
    DELETE "/api/v1/projects/{project}/members/{subject}"
    remove_project_member(InProject, subject: &str) -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[IDENTITY, IN_PROJECT, CHANGED],
    }

    /// List the role grants in an organisation
    ///
    /// Grants in exactly this scope, sorted by subject.
    GET "/api/v1/organisations/{organisation}/members"
    list_organisation_members(InCluster, organisation: &str) -> List<RoleMemberBody> {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "A page of role grants")],
        refusals: &[IDENTITY, LIST, &[Code::InvalidName, Code::OrganisationNotFound]],
    }

    /// Read the role of a subject in an organisation
    GET "/api/v1/organisations/{organisation}/members/{subject}"
    get_organisation_member(InCluster, organisation: &str, subject: &str) -> RoleMemberBody {
        responses: &[status(200, "The role")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::OrganisationNotFound, Code::MemberNotFound]],
    }

    /// Grant a role in an organisation
    ///
    /// Replaces the subject's previous role in this scope, and keeps those of its limits that the body does not name. Takes
    /// effect immediately on every node: older access tokens are refused, and a refresh issues a token with the new
    /// permissions.
    PUT "/api/v1/organisations/{organisation}/members/{subject}"
    put_organisation_member(InCluster, organisation: &str, subject: &str) takes MemberPut -> RoleMemberBody {
        responses: &[status(200, "The role")],
        refusals: &[IDENTITY, BODY, CHANGED],
    }

    /// Revoke the role of a subject in an organisation
    ///
    /// Takes effect immediately on every node.
    DELETE "/api/v1/organisations/{organisation}/members/{subject}"
    remove_organisation_member(InCluster, organisation: &str, subject: &str) -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[IDENTITY, CHANGED],
    }

    /// List the role grants on the platform
    ///
    /// Grants in exactly this scope, sorted by subject.
    GET "/api/v1/members"
    list_platform_members(InCluster) -> List<RoleMemberBody> {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "A page of role grants")],
        refusals: &[IDENTITY, LIST, &[Code::InvalidName, Code::OrganisationNotFound]],
    }

    /// Read the role of a subject on the platform
    GET "/api/v1/members/{subject}"
    get_platform_member(InCluster, subject: &str) -> RoleMemberBody {
        responses: &[status(200, "The role")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::OrganisationNotFound, Code::MemberNotFound]],
    }

    /// Grant a role on the platform
    ///
    /// Replaces the subject's previous role in this scope, and keeps those of its limits that the body does not name. Takes
    /// effect immediately on every node: older access tokens are refused, and a refresh issues a token with the new
    /// permissions.
    PUT "/api/v1/members/{subject}"
    put_platform_member(InCluster, subject: &str) takes MemberPut -> RoleMemberBody {
        responses: &[status(200, "The role")],
        refusals: &[IDENTITY, BODY, CHANGED],
    }

    /// Revoke the role of a subject on the platform
    ///
    /// Takes effect immediately on every node.
    DELETE "/api/v1/members/{subject}"
    remove_platform_member(InCluster, subject: &str) -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[IDENTITY, CHANGED],
    }

    /// List who may do what
    ///
    /// The grants of users, API keys, join tokens and trust rules that reach a project, an environment or a config, also
    /// through bases. Without `project`: the grants on the platform or, with `principal`, all its grants. Grants that the
    /// caller may not read are counted in `withheld`.
    GET "/api/v1/access"
    list_access(InCluster) -> AccessReportBody {
        parameters: &[ACTIONS_QUERY, ACCESS_QUERY],
        responses: &[status(200, "The grants")],
        refusals: &[IDENTITY, IN_ENVIRONMENT, &[Code::UserNotFound, Code::ApiKeyNotFound, Code::InvalidBody]],
    }
}
