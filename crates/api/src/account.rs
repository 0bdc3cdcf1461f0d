//! Bodies of users' own accounts.

use crate::{ApiKeyBody, Secret, UserBody};
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A granted role of the user, with its permissions and scope.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct GrantBody {
    /// The role name.
    pub role: String,
    /// The project; `null` for the platform and all projects.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub project: Option<String>,
    /// The environments; `null` for all.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub environments: Option<Vec<String>>,
    /// The prefixes of config keys; `null` for all.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub key_prefixes: Option<Vec<String>>,
    /// What the role allows.
    pub permissions: Vec<String>,
}

/// The caller, a user.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "user": {
        "id": "0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23", "email": "ann@example.org", "name": "Ann",
        "status": "active", "second_factor_required": false, "created_at": "2026-11-20T08:00:00.000Z",
        "updated_at": "2026-11-21T09:30:00.125Z"
    },
    "session": "0198c0df-11aa-7000-8000-000000000001", "second_factor": false, "recovery_codes_left": 0,
    "second_factor_enrolment_required": false,
    "grants": [{
        "role": "viewer", "project": "demo", "environments": null, "key_prefixes": null,
        "permissions": ["config:document:read"]
    }]
})))]
pub struct UserCallerBody {
    /// The account.
    pub user: UserBody,
    /// The current session's id.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub session: Option<String>,
    /// The grants of the user.
    pub grants: Vec<GrantBody>,
    /// Whether the user has a second factor.
    pub second_factor: bool,
    /// The number of unused recovery codes.
    pub recovery_codes_left: u32,
    /// Whether the user must set up a second factor first.
    pub second_factor_enrolment_required: bool,
    /// The CSRF token of the browser session, for `X-CSRF-Token`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub csrf_token: Option<Secret>,
}

/// The caller, an API key.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ApiKeyCallerBody {
    /// The API key.
    pub api_key: ApiKeyBody,
    /// When the presented secret stops working, due to rotation or key expiry; `null` for never.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub secret_expires_at: Option<String>,
}

/// The caller: a user or an API key.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(untagged)]
pub enum CallerBody {
    /// A user.
    User(Box<UserCallerBody>),
    /// An API key.
    Key(Box<ApiKeyCallerBody>),
}

/// A session of a user.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "id": "0198c0df-11aa-7000-8000-000000000001", "current": true, "address": "192.0.2.7",
    "user_agent": "curl/8.5", "device": "laptop", "method": "password", "created_at": "2026-11-20T08:00:00.000Z",
    "last_used_at": "2026-11-21T09:30:00.125Z", "idle_expires_at": "2026-11-28T09:30:00.125Z",
    "expires_at": "2026-12-20T08:00:00.000Z"
})))]
pub struct SessionBody {
    /// The session id.
    pub id: String,
    /// Whether this is the current session.
    pub current: bool,
    /// The client address at sign-in.
    pub address: String,
    /// The user agent at sign-in.
    pub user_agent: String,
    /// The name of the device.
    pub device: String,
    /// The sign-in method: `password`, `password+totp`, `oidc:<provider>`.
    pub method: String,
    /// When the session started.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// When the session was last refreshed.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub last_used_at: String,
    /// When the session expires without a refresh.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub idle_expires_at: String,
    /// When the session expires at the latest.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub expires_at: String,
}

/// A password change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "current_password": "seven quiet otters by the river", "new_password": "nine loud geese on the roof"
})))]
#[serde(deny_unknown_fields)]
pub struct PasswordBody {
    /// The current password.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 256, format = Password))]
    pub current_password: Secret,
    /// The new password.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 256, format = Password))]
    pub new_password: Secret,
}

/// A new password with a reset token.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"token": "gdn_rst_4hT8", "new_password": "nine loud geese on the roof"})))]
#[serde(deny_unknown_fields)]
pub struct PasswordResetBody {
    /// The reset token.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 2048))]
    pub token: Secret,
    /// The new password.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 256, format = Password))]
    pub new_password: Secret,
}

/// The number of revoked sessions.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"revoked": 2})))]
pub struct RevokedSessionsBody {
    /// The number of sessions.
    pub revoked: u64,
}

/// A lock that an administrator has put on a user.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"verified": true})))]
pub struct UserLockBody {
    /// Whether the id is known to be a user's. False if the identity database did not respond; the lock applies anyway.
    pub verified: bool,
}
