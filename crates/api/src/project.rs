//! Bodies of projects and environments.

use crate::members::{object, present};
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A new project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"name": "demo", "display_name": "Demo"})))]
#[serde(deny_unknown_fields)]
pub struct NewProject {
    /// The name in paths; it cannot be changed.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub name: String,
    /// The display name, at most 200 bytes.
    #[cfg_attr(feature = "openapi", schema(max_length = 200, pattern = "text"))]
    pub display_name: Option<String>,
}

/// A change to a project; omitted fields do not change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(min_properties = 1, example = json!({"display_name": "Demo", "retention": {"versions": 100, "age_days": 90}})))]
#[serde(deny_unknown_fields)]
pub struct ProjectChange {
    /// The display name, at most 200 bytes.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = String, required = false, max_length = 200,
        pattern = "text"))]
    pub display_name: Option<String>,
    /// The quotas; omitted quotas are reset to the default. Needs the permission `platform:quota:write`.
    #[serde(default, deserialize_with = "object", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = QuotasChange, required = false))]
    pub quotas: Option<QuotasChange>,
    /// The retention of the history; an omitted limit is removed.
    #[serde(default, deserialize_with = "object", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = RetentionChange, required = false))]
    pub retention: Option<RetentionChange>,
}

/// The quotas of a project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct QuotasChange {
    /// Documents in all environments.
    #[cfg_attr(feature = "openapi", schema(maximum = 9_007_199_254_740_992_i64))]
    pub documents: Option<u64>,
    /// Bytes of documents.
    #[cfg_attr(feature = "openapi", schema(maximum = 9_007_199_254_740_992_i64))]
    pub bytes: Option<u64>,
    /// API keys.
    #[cfg_attr(feature = "openapi", schema(maximum = 9_007_199_254_740_992_i64))]
    pub api_keys: Option<u64>,
    /// Watchers per node.
    #[cfg_attr(feature = "openapi", schema(maximum = 9_007_199_254_740_992_i64))]
    pub watchers: Option<u64>,
    /// Bytes of history: all versions except the current ones, with 1024 bytes of overhead each.
    #[cfg_attr(feature = "openapi", schema(maximum = 9_007_199_254_740_992_i64))]
    pub history_bytes: Option<u64>,
    /// Versions in the history, without the current ones.
    #[cfg_attr(feature = "openapi", schema(maximum = 9_007_199_254_740_992_i64))]
    pub history_versions: Option<u64>,
    /// Versions of schemas.
    #[cfg_attr(feature = "openapi", schema(maximum = 9_007_199_254_740_992_i64))]
    pub schema_versions: Option<u64>,
    /// Bytes of all versions of schemas.
    #[cfg_attr(feature = "openapi", schema(maximum = 9_007_199_254_740_992_i64))]
    pub schema_bytes: Option<u64>,
    /// Effective documents: a config counts once for each environment that has or inherits it. Enforced only in
    /// environments that have a base or serve as one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 9_007_199_254_740_992_i64))]
    pub effective_documents: Option<u64>,
}

/// The retention of the history of each config. The newest version is always retained; a version beyond either limit is
/// pruned within a minute. By default, each config keeps 1000 versions, or fewer once 75 % of the history quota is
/// used.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(as = RetentionBody))]
#[serde(deny_unknown_fields)]
pub struct RetentionChange {
    /// The number of versions to keep.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1_000_000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub versions: Option<u64>,
    /// Keep versions that were current within this number of days. 36500 means unlimited.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 36_500))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub age_days: Option<u64>,
}

/// The current retention limits, as set by a [`RetentionChange`].
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct RetentionBody {
    /// The number of versions to keep.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub versions: Option<u64>,
    /// Keep versions that were current within this number of days. 36500 means unlimited.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub age_days: Option<u64>,
}

/// The quotas of a project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct QuotasBody {
    /// Documents in all environments.
    pub documents: u64,
    /// Bytes of documents.
    pub bytes: u64,
    /// API keys.
    pub api_keys: u64,
    /// Watchers per node. The default is half of `http.watchers_max` of the node that responds.
    pub watchers: u64,
    /// Bytes of history: all versions except the current ones, with 1024 bytes of overhead each.
    pub history_bytes: u64,
    /// Versions in the history, without the current ones.
    pub history_versions: u64,
    /// Versions of schemas.
    pub schema_versions: u64,
    /// Bytes of all versions of schemas.
    pub schema_bytes: u64,
    /// Effective documents; absent if the default applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effective_documents: Option<u64>,
}

/// The usage of a project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct UsageBody {
    /// Documents in all environments.
    pub documents: u64,
    /// Bytes of documents.
    pub bytes: u64,
    /// API keys.
    pub api_keys: u64,
    /// Bytes of history.
    pub history_bytes: u64,
    /// Versions in the history, without the current ones.
    pub history_versions: u64,
    /// Versions of schemas.
    pub schema_versions: u64,
    /// Bytes of all versions of schemas.
    pub schema_bytes: u64,
    /// Effective documents; only in a project whose environments have bases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effective_documents: Option<u64>,
}

/// A project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "name": "demo", "display_name": "Demo", "status": "active", "created_at": "2026-11-20T08:00:00.000Z", "updated_at": "2026-11-21T09:30:00.125Z",
    "revision": 12, "retention": {"versions": 100},
    "quotas": {
        "documents": 10000, "bytes": 1_073_741_824, "schema_versions": 1000, "schema_bytes": 268_435_456,
        "api_keys": 1000, "watchers": 10000, "history_versions": 1_000_000, "history_bytes": 4_294_967_296_u64
    }
})))]
pub struct ProjectBody {
    /// The name in paths.
    pub name: String,
    /// The display name.
    pub display_name: String,
    /// `active` or `suspended`; later releases may add states.
    pub status: String,
    /// When the project was created.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// When the project was last changed.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub updated_at: String,
    /// The revision that last changed the project.
    pub revision: u64,
    /// The quotas.
    pub quotas: QuotasBody,
    /// The retention of the history of each config; empty if the platform default applies.
    #[cfg_attr(feature = "openapi", schema(value_type = RetentionChange))]
    pub retention: RetentionBody,
    /// The usage; only when one project is read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub usage: Option<UsageBody>,
    /// Present while the project is suspended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suspension: Option<SuspensionBody>,
}

/// A request to suspend a project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"reason": "incident 4711"})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct SuspensionPut {
    /// Shown to all who may read the project. At most 1000 bytes.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 1000, pattern = "text"))]
    pub reason: String,
}

/// The suspension of a project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SuspensionBody {
    /// Why the project is suspended.
    pub reason: String,
    /// When the suspension began.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
}
