//! The operations on the API keys of projects and of the platform.

use super::parameters::{CREATED_BY_QUERY, OVERLAP_QUERY, PAGE_QUERY, READ_QUERY};
use super::refusals::{BODY, CHANGE, IN_PROJECT, LIST, READ};
use crate::operation::response::{LOCATION, status};
use crate::operation::{InCluster, InProject, StateChange, operations};
use crate::{
    ApiKeyBody, ApiKeyGrantBody, ApiKeyRequestBody, Code, CreatedApiKeyBody, KeyLeftoversBody, List, NoBody,
};

const OF_KEY: &[Code] = &[Code::InvalidName, Code::ApiKeyNotFound];

operations! {
    tag "api-keys";

    /// List API keys
    ///
    /// Sorted by id, without secrets. A caller who may not read API keys gets those of its own assistants, if it has any.
    GET "/api/v1/projects/{project}/api-keys"
    list_api_keys(InProject) -> List<ApiKeyBody> {
        parameters: &[CREATED_BY_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of API keys")],
        refusals: &[READ, LIST, IN_PROJECT],
    }

    /// Create an API key
    ///
    /// Only this response contains the secret, as `key`.
    POST "/api/v1/projects/{project}/api-keys"
    create_api_key(InProject) takes ApiKeyRequestBody -> CreatedApiKeyBody {
        change: Some(StateChange::Direct),
        responses: &[status(201, "The API key with its secret").headers(&[LOCATION])],
        refusals: &[
            CHANGE, BODY, IN_PROJECT,
            &[
                Code::GrantExceedsOwn, Code::QuotaExceeded, Code::ApiKeyExists, Code::SecretShownOnce,
                Code::EnvironmentNotFound,
            ],
        ],
    }

    /// Read an API key
    ///
    /// Without its secret.
    GET "/api/v1/projects/{project}/api-keys/{api_key}"
    get_api_key(InProject, api_key: &str) -> ApiKeyBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The API key")],
        refusals: &[READ, IN_PROJECT, &[Code::ApiKeyNotFound]],
    }

    /// Rotate the secret of an API key
    ///
    /// The previous secret stays valid for `overlap_seconds`, so that every program can switch in time. `0` revokes a
    /// leaked secret immediately, and ends the key's watches, change requests, invitations and assistants.
    /// Only this response contains the new secret, as `key`.
    /// A key may rotate itself. For another key, without the permission to read API keys, the response is reduced: see
    /// `withheld`.
    POST "/api/v1/projects/{project}/api-keys/{api_key}/rotate"
    rotate_api_key(InProject, api_key: &str) -> CreatedApiKeyBody {
        change: Some(StateChange::Direct),
        parameters: &[OVERLAP_QUERY],
        responses: &[status(200, "The API key with its secret")],
        refusals: &[
            CHANGE, IN_PROJECT, &[Code::ApiKeyNotFound, Code::GrantExceedsOwn, Code::SecretShownOnce],
        ],
    }

    /// Add permissions to an API key
    ///
    /// The key keeps its secret, its scope and its other permissions. The caller must have all permissions that the key
    /// will have, in the key's whole scope.
    POST "/api/v1/projects/{project}/api-keys/{api_key}/permissions"
    add_api_key_permissions(InProject, api_key: &str) takes ApiKeyGrantBody -> NoBody {
        change: Some(StateChange::Direct),
        responses: &[status(204, "The API key has the permissions")],
        refusals: &[CHANGE, BODY, IN_PROJECT, &[Code::ApiKeyNotFound, Code::GrantExceedsOwn]],
    }

    /// Revoke an API key
    ///
    /// Cannot be undone. It also revokes the keys of the key's assistants. Its other keys, join tokens, trust rules and
    /// webhooks stay valid, and the response lists them. An assistant's key can be revoked by its creator.
    DELETE "/api/v1/projects/{project}/api-keys/{api_key}"
    revoke_api_key(InProject, api_key: &str) -> KeyLeftoversBody {
        change: Some(StateChange::Direct),
        responses: &[
            status(204, "Revoked"),
            status(200, "Revoked, and what it has created stays valid. Or the effects of a dry run"),
        ],
        refusals: &[CHANGE, IN_PROJECT, &[Code::ApiKeyNotFound, Code::GrantExceedsOwn]],
    }

    /// List platform API keys
    ///
    /// Sorted by id, without secrets.
    GET "/api/v1/api-keys"
    list_platform_api_keys(InCluster) -> List<ApiKeyBody> {
        parameters: &[CREATED_BY_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of API keys")],
        refusals: &[READ, LIST],
    }

    /// Create a platform API key
    ///
    /// Its permissions apply to the platform and to every project. One that cannot apply with the given `environments` or
    /// `key_prefixes` is refused. Only this response contains the secret, as `key`.
    POST "/api/v1/api-keys"
    create_platform_api_key(InCluster) takes ApiKeyRequestBody -> CreatedApiKeyBody {
        change: Some(StateChange::Direct),
        responses: &[status(201, "The API key with its secret").headers(&[LOCATION])],
        refusals: &[
            CHANGE, BODY,
            &[
                Code::InvalidName, Code::GrantExceedsOwn, Code::QuotaExceeded, Code::ApiKeyExists,
                Code::SecretShownOnce,
            ],
        ],
    }

    /// Read a platform API key
    ///
    /// Without its secret. The first administrator key has the id `admin`.
    GET "/api/v1/api-keys/{platform_key}"
    get_platform_api_key(InCluster, platform_key: &str) -> ApiKeyBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The API key")],
        refusals: &[READ, OF_KEY],
    }

    /// Rotate the secret of a platform API key
    ///
    /// As for the API key of a project. After a leak, set `overlap_seconds` to 0.
    POST "/api/v1/api-keys/{platform_key}/rotate"
    rotate_platform_api_key(InCluster, platform_key: &str) -> CreatedApiKeyBody {
        change: Some(StateChange::Direct),
        parameters: &[OVERLAP_QUERY],
        responses: &[status(200, "The API key with its secret")],
        refusals: &[CHANGE, OF_KEY, &[Code::GrantExceedsOwn, Code::SecretShownOnce]],
    }

    /// Add permissions to a platform API key
    ///
    /// The caller must have all permissions that the key will have.
    POST "/api/v1/api-keys/{platform_key}/permissions"
    add_platform_api_key_permissions(InCluster, platform_key: &str) takes ApiKeyGrantBody -> NoBody {
        change: Some(StateChange::Direct),
        responses: &[status(204, "The API key has the permissions")],
        refusals: &[CHANGE, BODY, OF_KEY, &[Code::GrantExceedsOwn]],
    }

    /// Revoke a platform API key
    ///
    /// Cannot be undone. The last key that has every permission and no limit can only be rotated.
    DELETE "/api/v1/api-keys/{platform_key}"
    revoke_platform_api_key(InCluster, platform_key: &str) -> KeyLeftoversBody {
        change: Some(StateChange::Direct),
        responses: &[
            status(204, "Revoked"),
            status(200, "Revoked, and what it has created stays valid. Or the effects of a dry run"),
        ],
        refusals: &[CHANGE, OF_KEY, &[Code::GrantExceedsOwn, Code::LastAdministrator]],
    }
}
