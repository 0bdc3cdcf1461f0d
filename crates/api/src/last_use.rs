//! Bodies of the last uses of configs.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The request header with which a tool says that its reads are no use of a config. Its value is [`MANAGEMENT`].
pub const PURPOSE_HEADER: &str = "guardian-purpose";
/// The value of [`PURPOSE_HEADER`].
pub const MANAGEMENT: &str = "management";
/// Maximum number of keys in the member `used` of a report.
pub const USED_KEYS_MAX: usize = 200;

/// Whether a config is in use. Days are dates in UTC.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
pub struct LastUseBody {
    /// `used` if a program has used it in the last 7 days, or else `unused` or `unknown`.
    pub state: String,
    /// The day of the last use that is stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = Date))]
    pub last_used_on: Option<String>,
    /// For `unused`: no program can have used it after this day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = Date))]
    pub unused_since: Option<String>,
    /// For `unknown`: `bulk` if a program has read the key without saying whether it uses it, `new_record` if uses have
    /// been recorded for less than 7 days, `segment` for a segment, `no_access` if the caller may not read an inheriting
    /// environment, or `no_database`. Later releases may add reasons.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unknown_reason: Option<String>,
}

/// The last use of a key in all listed environments together, and in each of them.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "key": "checkout.limits", "state": "used", "last_used_on": "2026-11-21",
    "environments": [{"environment": "prod", "state": "used", "last_used_on": "2026-11-21"}]
})))]
#[non_exhaustive]
pub struct KeyUseItem {
    /// The config key.
    pub key: String,
    #[serde(flatten)]
    pub last_use: LastUseBody,
    /// The selected environments that have the key, as far as the caller may read it.
    pub environments: Vec<EnvironmentUseBody>,
}

/// The last use of a key in an environment, or in one that inherits from it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
pub struct EnvironmentUseBody {
    /// The name of the environment.
    pub environment: String,
    #[serde(flatten)]
    pub last_use: LastUseBody,
}

impl LastUseBody {
    /// A body with only this state.
    pub fn new(state: impl Into<String>) -> Self {
        Self { state: state.into(), last_used_on: None, unused_since: None, unknown_reason: None }
    }
}

impl KeyUseItem {
    /// An item from all of its members.
    pub fn new(key: String, last_use: LastUseBody, environments: Vec<EnvironmentUseBody>) -> Self {
        Self { key, last_use, environments }
    }
}

impl EnvironmentUseBody {
    /// A body from all of its members.
    pub fn new(environment: String, last_use: LastUseBody) -> Self {
        Self { environment, last_use }
    }
}
