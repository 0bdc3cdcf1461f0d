//! Bodies of built-in and custom roles.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The new state of a role.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "description": "May change documents, and nothing else",
    "permissions": ["config:document:read", "config:document:write"]
})))]
#[serde(deny_unknown_fields)]
pub struct AccessRolePut {
    /// The description, at most 1024 bytes without control characters.
    #[cfg_attr(feature = "openapi", schema(max_length = 1024, pattern = "^[^\\x00-\\x1f\\x7f-\\x9f]*$"))]
    #[serde(default)]
    pub description: String,
    /// The permissions.
    #[cfg_attr(feature = "openapi", schema(schema_with = crate::api_key::permission_list))]
    pub permissions: Vec<String>,
}

/// A role.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "name": "writer", "description": "May change documents, and nothing else",
    "permissions": ["config:document:read", "config:document:write"], "built_in": false, "updated_at": "2026-11-21T09:30:00.125Z"
})))]
pub struct AccessRoleBody {
    /// The name in paths.
    pub name: String,
    /// The description.
    pub description: String,
    /// The permissions.
    pub permissions: Vec<String>,
    /// Whether the role is built in and cannot be changed.
    pub built_in: bool,
    /// When the role was last changed; `null` for a built-in role.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub updated_at: Option<String>,
}
