//! The body that copies or moves a config to another key.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A copy or a move of a config, in all environments of its project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "from": "db", "to": "database", "move": true, "message": "a clearer name"
})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct CopyBody {
    /// The key of the config.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "config key"))]
    pub from: String,
    /// The new key. It must differ from `from`, and no environment may have it.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "config key"))]
    pub to: String,
    /// `true`: also delete the old key.
    #[serde(default, rename = "move")]
    #[cfg_attr(feature = "openapi", schema(required = false))]
    pub is_move: bool,
    /// `true`: move a flag although its percentages then select other users. The same as `allow=new_buckets`.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required = false))]
    pub allow_new_buckets: bool,
    /// The `Guardian-Revision` of a dry run. The request fails if the config has changed since then.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 0, maximum = 9_223_372_036_854_775_807_i64))]
    pub expected_revision: Option<u64>,
    /// The reason for the change, at most 1000 bytes. Default: a text that names both keys.
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub message: Option<String>,
}
