//! Bodies of groups and organisations.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The new state of a group.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({ "display_name": "On call", "parent": "engineering" })))]
#[serde(deny_unknown_fields)]
pub struct GroupPut {
    /// The display name.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 100, pattern = "text"))]
    pub display_name: String,
    /// The parent group. The users of this group also have the parent's roles.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub parent: Option<String>,
}

/// A group.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"name": "on-call", "display_name": "On call", "parent": "engineering", "created_at": "2026-11-20T08:00:00.000Z"})))]
pub struct GroupBody {
    /// The name in paths.
    pub name: String,
    /// The display name.
    pub display_name: String,
    /// The parent group.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub parent: Option<String>,
    /// When the group was created.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
}

/// A user of a group.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"user": "0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23"})))]
pub struct GroupMemberBody {
    /// The id of the user.
    pub user: String,
}

/// The new state of an organisation.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({ "display_name": "Acme", "second_factor_required": true })))]
#[serde(deny_unknown_fields)]
pub struct OrganisationPut {
    /// The display name.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 100, pattern = "text"))]
    pub display_name: String,
    /// Whether users with a role in the organisation need a second factor.
    #[serde(default)]
    pub second_factor_required: bool,
}

/// An organisation.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "name": "acme", "display_name": "Acme", "second_factor_required": true, "created_at": "2026-11-20T08:00:00.000Z"
})))]
pub struct OrganisationBody {
    /// The name in paths.
    pub name: String,
    /// The display name.
    pub display_name: String,
    /// Whether users with a role in the organisation need a second factor.
    pub second_factor_required: bool,
    /// When the organisation was created.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
}

/// A project of an organisation.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"project": "demo"})))]
pub struct OwnedProjectBody {
    /// The name of the project.
    pub project: String,
}
