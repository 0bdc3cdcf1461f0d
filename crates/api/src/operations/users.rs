//! The operations on users and invitations.

use super::parameters::{PAGE_QUERY, REVOKE_KEYS_QUERY, USER_ID_QUERY};
use super::refusals::{BODY, IDENTITY, LIST};
use crate::operation::response::{LOCATION, status};
use crate::operation::{InCluster, operations};
use crate::{
    Code, CreatedInvitationBody, InvitationBody, List, NewInvitationBody, NewUserBody, NoBody,
    OffboardingBody, OffboardingRequestBody, PasswordResetTokenBody, PersonalDataBody, RevokedSessionsBody,
    SessionBody, UpdatedUserBody, UserApiKeysBody, UserBody, UserChangeBody, UserIdBody, UserLockBody,
};

const PLANNED: &[Code] = &[Code::InvalidName, Code::UserNotFound, Code::BeyondOwnRights];

operations! {
    tag "users";

    /// List users
    ///
    /// Sorted by id.
    GET "/api/v1/users"
    list_users(InCluster) -> List<UserBody> {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "A page of users")],
        refusals: &[IDENTITY, LIST],
    }

    /// List locked users
    ///
    /// The active users whom an administrator has locked, or whose rights or sessions changed after the copy that the
    /// identity database was restored from. They cannot sign in until they are confirmed. Sorted by id.
    GET "/api/v1/locked-users"
    list_locked_users(InCluster) -> List<UserBody> {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "A page of users")],
        refusals: &[IDENTITY, LIST],
    }

    /// Lock a user
    ///
    /// Refuses the user's tokens and sign-ins until the user is confirmed, and withdraws the user's change requests and
    /// approvals. It works while the identity database is unavailable, and needs every permission.
    POST "/api/v1/users/{user}/lock"
    lock_user(InCluster, user: &str) -> UserLockBody {
        responses: &[status(200, "The user is locked")],
        refusals: &[
            IDENTITY, &[Code::InvalidBody, Code::InvalidName, Code::UserNotFound, Code::BeyondOwnRights],
        ],
    }

    /// Confirm a locked user
    ///
    /// Removes the lock: the status, roles and credentials that the identity database has for the user apply. Does nothing
    /// if the user is not locked. Removing an administrator's lock needs every permission, and ends the user's sessions.
    POST "/api/v1/users/{user}/confirm"
    confirm_user(InCluster, user: &str) -> NoBody {
        responses: &[status(204, "The user is not locked")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::UserNotFound, Code::BeyondOwnRights]],
    }

    /// Create a user
    POST "/api/v1/users"
    create_user(InCluster) takes NewUserBody -> UserBody {
        responses: &[status(201, "The user").headers(&[LOCATION])],
        refusals: &[IDENTITY, BODY, &[Code::Taken, Code::QuotaExceeded, Code::BeyondOwnRights]],
    }

    /// Read a user
    GET "/api/v1/users/{user}"
    get_user(InCluster, user: &str) -> UserBody {
        responses: &[status(200, "The user")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::UserNotFound]],
    }

    /// Update a user
    ///
    /// Deactivation takes effect immediately on every node. API keys, join tokens and trust rules that the user created
    /// stay valid unless `revoke_api_keys` is set; the response to a deactivation lists them.
    PATCH "/api/v1/users/{user}"
    update_user(InCluster, user: &str) takes UserChangeBody -> UpdatedUserBody {
        responses: &[status(200, "The user")],
        refusals: &[
            IDENTITY, BODY,
            &[
                Code::InvalidName, Code::UserNotFound, Code::Taken, Code::LastAdministrator,
                Code::BeyondOwnRights,
            ],
        ],
    }

    /// Deactivate a user
    ///
    /// The record stays, because the history refers to it. API keys, join tokens and trust rules that the user created
    /// stay valid unless `revoke_api_keys` is `true`; the response lists them.
    DELETE "/api/v1/users/{user}"
    deactivate_user(InCluster, user: &str) -> UpdatedUserBody {
        parameters: &[REVOKE_KEYS_QUERY],
        responses: &[status(200, "The user")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidBody, Code::InvalidName, Code::UserNotFound, Code::SessionNotFound,
                Code::SecondFactorNotFound, Code::LastAdministrator, Code::BeyondOwnRights,
            ],
        ],
    }

    /// List the API keys that a user created
    ///
    /// Covers all projects, and keys created through other keys. Deactivating the user does not revoke them. Only keys that
    /// the caller may read are listed; `more` counts the others.
    GET "/api/v1/users/{user}/api-keys"
    list_user_api_keys(InCluster, user: &str) -> UserApiKeysBody {
        responses: &[status(200, "The API keys")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::UserNotFound]],
    }

    /// List the sessions of a user
    ///
    /// Newest first.
    GET "/api/v1/users/{user}/sessions"
    list_sessions(InCluster, user: &str) -> List<SessionBody> {
        responses: &[status(200, "The sessions")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::UserNotFound]],
    }

    /// Revoke all sessions of a user
    ///
    /// Takes effect immediately on every node.
    DELETE "/api/v1/users/{user}/sessions"
    revoke_sessions(InCluster, user: &str) -> RevokedSessionsBody {
        responses: &[status(200, "The number of revoked sessions")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidBody, Code::InvalidName, Code::UserNotFound, Code::SessionNotFound,
                Code::SecondFactorNotFound, Code::LastAdministrator, Code::BeyondOwnRights,
            ],
        ],
    }

    /// Revoke one session of a user
    DELETE "/api/v1/users/{user}/sessions/{session}"
    revoke_session(InCluster, user: &str, session: &str) -> NoBody {
        responses: &[status(204, "The session is revoked")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidBody, Code::InvalidName, Code::UserNotFound, Code::SessionNotFound,
                Code::SecondFactorNotFound, Code::LastAdministrator, Code::BeyondOwnRights,
            ],
        ],
    }

    /// Create a password reset for a user
    ///
    /// Only this response contains the token, with which the user sets a new password.
    POST "/api/v1/users/{user}/password-reset"
    reset_user_password(InCluster, user: &str) -> PasswordResetTokenBody {
        responses: &[status(201, "The reset token")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidBody, Code::InvalidName, Code::UserNotFound, Code::SessionNotFound,
                Code::SecondFactorNotFound, Code::LastAdministrator, Code::BeyondOwnRights,
            ],
        ],
    }

    /// Remove the second factor of a user
    ///
    /// For a user who lost the device.
    DELETE "/api/v1/users/{user}/second-factor"
    remove_user_second_factor(InCluster, user: &str) -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidBody, Code::InvalidName, Code::UserNotFound, Code::SessionNotFound,
                Code::SecondFactorNotFound, Code::LastAdministrator, Code::BeyondOwnRights,
            ],
        ],
    }

    /// List open invitations
    ///
    /// Newest first, without tokens. A caller who may not read users gets those to the projects in which they may grant roles.
    GET "/api/v1/invitations"
    list_invitations(InCluster) -> List<InvitationBody> {
        responses: &[status(200, "The invitations")],
        refusals: &[IDENTITY],
    }

    /// Create an invitation
    ///
    /// It can grant a role in a project or an organisation. Only this response contains the token.
    POST "/api/v1/invitations"
    invite(InCluster) takes NewInvitationBody -> CreatedInvitationBody {
        responses: &[status(201, "The invitation with its token")],
        refusals: &[
            IDENTITY, BODY,
            &[
                Code::InvalidName, Code::RegistrationClosed, Code::Taken, Code::QuotaExceeded,
                Code::BeyondOwnRights, Code::RoleNotFound, Code::ProjectNotFound, Code::OrganisationNotFound,
                Code::ProjectSuspended,
            ],
        ],
    }

    /// Revoke an invitation
    DELETE "/api/v1/invitations/{invitation}"
    revoke_invitation(InCluster, invitation: &str) -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::InvitationNotFound]],
    }

    /// Preview the offboarding of a user
    ///
    /// Lists all that the user created, rotated or can still receive, and what would stop working. Changes nothing. The
    /// caller needs every permission.
    POST "/api/v1/users/{user}/offboarding/preview"
    preview_offboarding(InCluster, user: &str) takes OffboardingRequestBody -> OffboardingBody {
        responses: &[status(200, "The plan")],
        refusals: &[IDENTITY, BODY, PLANNED],
    }

    /// Offboard a user
    ///
    /// Deactivates the user, and revokes every item that is not handed over to the caller. An API key or a webhook that is
    /// handed over gets a new secret, which only this response contains. If `complete` is `false`, access remains: remove
    /// the obstacles, and repeat the request. The caller needs every permission.
    POST "/api/v1/users/{user}/offboarding"
    offboard_user(InCluster, user: &str) takes OffboardingRequestBody -> OffboardingBody {
        responses: &[status(200, "What was done, and what remains")],
        refusals: &[IDENTITY, BODY, PLANNED, &[Code::LastAdministrator]],
    }

    /// Export the caller's personal data
    ///
    /// Only `audit` differs between the pages.
    GET "/api/v1/auth/personal-data"
    export_own_data(InCluster) -> PersonalDataBody {
        tag: "auth",
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "The data")],
        refusals: &[IDENTITY, LIST, &[Code::SecondFactorRequired]],
    }

    /// Export the personal data of a user
    ///
    /// Needs the permissions to read users and the audit of the platform. Only `audit` differs between the pages.
    GET "/api/v1/users/{user}/personal-data"
    export_user_data(InCluster, user: &str) -> PersonalDataBody {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "The data")],
        refusals: &[IDENTITY, LIST, &[Code::InvalidName, Code::UserNotFound]],
    }

    /// Erase the personal data of a user
    ///
    /// Permanently removes the name, addresses, credentials and roles. The id stays, and the audit stays verifiable. API
    /// keys, join tokens and trust rules that the user created stay valid unless `revoke_api_keys` is `true`; the
    /// response lists them.
    DELETE "/api/v1/users/{user}/personal-data"
    erase_user(InCluster, user: &str) -> UpdatedUserBody {
        parameters: &[REVOKE_KEYS_QUERY],
        responses: &[status(200, "What is left of the user")],
        refusals: &[
            IDENTITY,
            &[
                Code::InvalidBody, Code::InvalidName, Code::UserNotFound, Code::Taken,
                Code::LastAdministrator, Code::BeyondOwnRights,
            ],
        ],
    }

    /// Find the id of a user
    ///
    /// Needs the permission to read users or members. A caller who may read and grant roles finds every user. For others,
    /// an address that they may not see is unknown.
    GET "/api/v1/user-ids"
    get_user_id(InCluster) -> UserIdBody {
        parameters: &[USER_ID_QUERY],
        responses: &[status(200, "The id")],
        refusals: &[IDENTITY, &[Code::UserNotFound]],
    }
}
