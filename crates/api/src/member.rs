//! Bodies of role grants.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A role to grant. It keeps the limits of the subject's present role, unless it has others or removes them.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({ "role": "editor" })))]
#[serde(deny_unknown_fields)]
pub struct MemberPut {
    /// `viewer`, `editor`, `admin`, `platform-admin` (platform only), or a custom role.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub role: String,
    /// The environments it covers.
    #[cfg_attr(feature = "openapi", schema(schema_with = crate::api_key::environment_list))]
    pub environments: Option<Vec<String>>,
    /// `true` removes the present limit to environments.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_environments: bool,
    /// The key prefixes it covers.
    #[cfg_attr(feature = "openapi", schema(schema_with = crate::api_key::prefix_list))]
    pub key_prefixes: Option<Vec<String>>,
    /// `true` removes the present limit to key prefixes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_key_prefixes: bool,
}

/// A granted role.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "subject": "0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23", "email": "ann@example.org", "name": "Ann", "role": "editor",
    "environments": null, "key_prefixes": null, "created_by": "system", "created_at": "2026-11-20T08:00:00.000Z"
})))]
pub struct RoleMemberBody {
    /// The subject: the id of a user, or `group:` and the name of a group.
    pub subject: String,
    /// The email address of the user; `null` for a group.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub email: Option<String>,
    /// The display name of the user; `null` for a group.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub name: Option<String>,
    /// The role.
    pub role: String,
    /// The environments; `null` for all.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub environments: Option<Vec<String>>,
    /// The prefixes of config keys; `null` for all.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub key_prefixes: Option<Vec<String>>,
    /// The actor that granted the role.
    pub created_by: String,
    /// When the role was granted.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
}
