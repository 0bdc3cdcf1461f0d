//! Bodies that say who may do what.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The grants that reach a resource.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "items": [], "withheld": [], "includes_users": true
})))]
pub struct AccessReportBody {
    /// The grants that the caller may read, sorted by name. A principal may have several.
    pub items: Vec<AccessGrantBody>,
    /// The other grants. Unless this is empty, `items` is not the whole answer.
    pub withheld: Vec<WithheldAccessBody>,
    /// False if users are missing because the node has no identity database.
    pub includes_users: bool,
}

/// One grant of one principal.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "principal": "user:0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23", "kind": "user", "name": "ann@example.org",
    "role": "editor", "project": "demo", "permissions": ["config:document:write"], "through_bases": []
})))]
pub struct AccessGrantBody {
    /// `user:<id>` or `api-key:<id>`, as in the audit.
    pub principal: String,
    /// `user`, `api_key`, `join_token` or `trust_rule`.
    pub kind: String,
    /// The name of the key, or the email address of the user if the caller may see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The role of a user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// The group that has the role. The user is in it, or in a group within it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// The organisation in which the role was granted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub organisation: Option<String>,
    /// The project; absent for the platform with all projects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<String>,
    /// The environments of the grant; absent for all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environments: Option<Vec<String>>,
    /// The prefixes of config keys of the grant; absent for all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_prefixes: Option<Vec<String>>,
    /// What the grant allows on the resource, or on a part of it.
    pub permissions: Vec<String>,
    /// What it reaches only through inheritance.
    pub through_bases: Vec<BaseAccessBody>,
}

/// A permission that reaches the values that an environment has from a base.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "permission": "config:document:write", "environment": "prod", "base": "common"
})))]
pub struct BaseAccessBody {
    /// The permission.
    pub permission: String,
    /// An environment that the grant does not cover.
    pub environment: String,
    /// The nearest such base. It is `environment` itself if the principal reads an environment above it.
    pub base: String,
}

/// Grants that the caller may not read.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "source": "groups", "principals": 4, "needs": "platform:group:read on the platform"
})))]
pub struct WithheldAccessBody {
    /// The kind of the grants, as a phrase.
    pub source: String,
    /// The number of principals that have one.
    pub principals: u64,
    /// The permission that shows them, as a phrase.
    pub needs: String,
}
