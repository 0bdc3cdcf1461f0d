//! The deprecated forms of the API, which programs written for commit 2733500 use. They are never removed.
//!
//! The tables here feed both the behaviour (`rewrite`) and the `OpenAPI` document (`document`). An operation without an
//! entry pays nothing. `reduced` has the responses to callers that may change what they may not read.
//!
//! Some forms need a line where their input is parsed or their output is written: the alias of `label` in
//! `guardian-api`, versions with leading zeros in `extract`, the last column of the audit as CSV in `convert`, and the
//! `null` members of a version conflict in `problem`.

mod document;
mod reduced;
mod rewrite;
mod strict_clients;

pub(crate) use document::{add_operations, add_schema_members};
pub(crate) use reduced::{reduced_api_key, reduced_project};
pub(crate) use rewrite::{OldForms, audit_line};
pub(crate) use strict_clients::{has_strict_client, is_strict_client, serve_strict_client};

/// A deprecated name, and the name that replaces it.
type Renaming = (&'static str, &'static str);

/// The old route of the users of a group.
pub(crate) const GROUP_PEOPLE: &str = "/api/v1/groups/{group}/people";
/// The old route of one user of a group.
pub(crate) const GROUP_PERSON: &str = "/api/v1/groups/{group}/people/{user}";

/// Operations on old routes: the route, the id, and the id of the operation that replaces it.
const OPERATIONS: [(&str, Renaming); 3] = [
    (GROUP_PEOPLE, ("list_group_people", "list_group_members")),
    (GROUP_PERSON, ("add_group_person", "add_group_member")),
    (GROUP_PERSON, ("remove_group_person", "remove_group_member")),
];

/// Query parameters, by operation id.
const PARAMETERS: [(&str, &[Renaming]); 2] = [
    ("diff_config", &[("from", "from_version"), ("to", "to_version")]),
    ("revoke_own_sessions", &[("keep_present", "except_current")]),
];

/// Required members of requests, by schema. A request has either the old or the new name.
const REQUEST_MEMBERS: [(&str, Renaming); 2] =
    [("GroupPut", ("label", "display_name")), ("OrganisationPut", ("label", "display_name"))];

const AUDIT_RECORD: &[Renaming] = &[("at", "created_at")];
const INVITATION: &[Renaming] = &[("invited_by", "created_by")];

/// Members of responses, by schema. They are sent under both names, also in the items of lists.
const RESPONSE_MEMBERS: [(&str, &[Renaming]); 9] = [
    ("AuditRecord", AUDIT_RECORD),
    ("CreatedInvitation", INVITATION),
    ("Diff", &[("from", "from_version"), ("to", "to_version")]),
    ("Group", &[("label", "display_name")]),
    ("Invitation", INVITATION),
    ("Organisation", &[("label", "display_name")]),
    ("RevokedSessions", &[("ended", "revoked")]),
    ("RoleMember", &[("given_by", "created_by"), ("given_at", "created_at")]),
    ("Session", &[("present", "current"), ("used_at", "last_used_at")]),
];

/// The ids of the operations that respond whatever `Accept` says. New operations do not belong here.
const IGNORING_ACCEPT: &str = "\
    add_member begin_provider_sign_in bootstrap confirm_second_factor create_api_key create_environment \
    create_project create_schema create_user deactivate_user diff_config docs enrol_second_factor \
    export_environment export_project finish_provider_sign_in get_api_key get_cluster get_config \
    get_config_content get_config_version get_environment get_organisation_member get_platform_member \
    get_project get_project_member get_role get_schema get_schema_version get_user import_project invite \
    jwks list_api_keys list_config_history list_configs list_environments list_group_people list_groups \
    list_invitations list_members list_organisation_members list_organisation_projects list_organisations \
    list_own_sessions list_platform_members list_project_members list_projects list_providers list_roles \
    list_schema_failures list_schemas list_sessions list_users login me metrics openapi patch_config \
    put_config put_group put_organisation put_organisation_member put_platform_member put_project_member \
    put_role refresh register replace_recovery_codes reset_user_password revoke_own_sessions revoke_sessions \
    rollback_config rollback_environment rotate_api_key transact transfer_leadership update_project \
    update_schema update_user verify_audit verify_second_factor watch_configs";
